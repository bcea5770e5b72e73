package recorder

import (
	"maps"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxRemembered bounds the broadcasts that are remembered after they have vanished.
	maxRemembered = 100_000
	// takeoverGap is the longest that a name is off the air when a standby takes over. Some protocols say that in two messages.
	takeoverGap = time.Second
)

// Rule says whether a broadcast is recorded, and for whom.
type Rule struct {
	Record bool
	Owner  store.Owner // of new runs; a run is never continued for another
	// Since is when recording was switched on, or the name got its owner; zero = long ago. What was sent before is not stored.
	Since time.Time
	// Opened is when the stream was made public; zero = it is private, or has always been public.
	Opened time.Time
	// HandedOver: the name has just got its owner, because a stream was created or deleted.
	HandedOver bool
	// Pending: a broadcast that was on the air at Since may be that of the former owner, and is not recorded yet.
	Pending bool
}

// lineup knows what is on the air and since when, and offers followers what they are to record. One goroutine owns it.
type lineup struct {
	*Recorder
	offer func(name string, s source) (refused []string)

	onAir    map[string]source
	vanished map[string]airing // for Patience, because a publisher that returns brings what it has sent before
	wanted   map[string]bool   // of those on the air: true = it has a place
	informed int               // ticks in a row at which we would have heard of a broadcast
}

// airing is the time for which a publisher had a name.
type airing struct {
	publisher    uint64
	since, until time.Time
}

func newLineup(r *Recorder, offer func(string, source) []string) *lineup {
	return &lineup{Recorder: r, offer: offer, onAir: make(map[string]source), vanished: make(map[string]airing), wanted: make(map[string]bool)}
}

// note takes an announcement. A standby may have been running for as long as the publisher that it replaces.
func (l *lineup) note(now time.Time, ev moq.Event) {
	before, s := l.onAir[ev.Path], sourceOf(ev)
	switch gone, known := l.vanished[ev.Path]; {
	case ev.Change == moq.Updated, ev.Change == moq.Replaced:
		s.since, s.rule = before.since, before.rule
	case known && (s.publisher != 0 && gone.publisher == s.publisher || now.Sub(gone.until) < takeoverGap):
		s.since = gone.since
	case l.informed > 1: // else it may be among the announcements with which a session begins
		s.since = now
	}
	if l.onAir[ev.Path] = s; ev.Change == moq.Ended {
		delete(l.onAir, ev.Path)
		if len(l.vanished) < maxRemembered {
			l.vanished[ev.Path] = airing{before.publisher, before.since, now}
		}
	}
	l.review(ev.Path)
}

// review starts or ends the recording of a name.
func (l *lineup) review(name string) {
	s, why := l.onAir[name], halt(0)
	if s.broadcast != nil {
		rule := l.nextRule(name, s.rule)
		s.rule, why = rule, switchedOff
		l.onAir[name] = s
		if rule.Record && rule.Pending && !s.since.After(rule.Since) {
			if _, ok := l.repeats.Allow(time.Now(), name, ""); ok {
				l.cfg.Log.Info("not recording yet: the name is being handed over to another stream", "broadcast", name)
			}
		} else if rule.Record && l.fits(name) {
			l.record(name, s)
			return
		}
	}
	if l.wanted[name] {
		l.offer(name, source{halt: why})
	}
	delete(l.wanted, name)
}

// nextRule returns the rule for a broadcast that has been on the air under another.
func (l *lineup) nextRule(name string, before Rule) Rule {
	rule := l.cfg.Rule(name)
	if before.Since.After(rule.Since) { // the rules forget a handover once it is complete
		rule.Since = before.Since
	}
	account, was := share.Account(name), before.Owner.ID
	if was == "" || was == account || was == rule.Owner.ID || rule.HandedOver {
		return rule
	}
	// Its stream has vanished without being deleted, so nobody sends its publisher away. It stays that stream's.
	if rule.Owner.ID != account && rule.Record {
		rule.Record = false
		if _, ok := l.repeats.Allow(time.Now(), name, ""); ok {
			l.cfg.Log.Warn("not recording: the control API no longer knows the stream of this broadcast", "broadcast", name,
				"cure", "check the API's store; after a restore, create the stream again")
		}
	}
	rule.Owner = before.Owner
	return rule
}

func (l *lineup) record(name string, s source) {
	l.wanted[name] = true
	for _, refused := range l.offer(name, s) {
		if _, onAir := l.wanted[refused]; !onAir {
			continue
		}
		l.wanted[refused] = false
		l.cfg.Shortages.Note(time.Now(), "broadcasts", share.Account(refused))
		if _, ok := l.repeats.Allow(time.Now(), "", ""); ok {
			l.cfg.Log.Warn("too many broadcasts to record", "broadcast", refused, "cure", "raise record.max_broadcasts, or share the names among several archives")
		}
	}
}

// advance does what is due once a second.
func (l *lineup) advance(now time.Time) {
	if l.informed++; !l.cfg.Informed() {
		l.informed = 0
	}
	maps.DeleteFunc(l.vanished, func(_ string, a airing) bool { return now.Sub(a.until) > Patience })
	refused := 0
	for name, placed := range l.wanted {
		if !placed {
			l.review(name)
			refused++
		}
	}
	l.refused.Store(int64(refused))
}
