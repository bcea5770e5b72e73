package moq

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"time"
)

// Unlimited is a MaxAge with which groups never expire.
const Unlimited = time.Duration(1<<63 - 1)

// Limit is an optional upper bound, included.
type Limit struct {
	Set bool
	V   uint64
}

func (l Limit) widen(o Limit) Limit {
	if !l.Set || !o.Set {
		return Limit{}
	}
	return Limit{Set: true, V: max(l.V, o.V)}
}

// SubscribeOptions are the options of a subscription. The zero value starts at the newest group.
type SubscribeOptions struct {
	// Priority ranks the track among others of the same reader; higher is more urgent.
	Priority uint8
	// MaxAge is how far behind the newest group, in media time, a group can be before it expires.
	// Zero: only the newest. The track's own limit applies as well.
	MaxAge time.Duration
	// Start is where to begin.
	Start Start
	// End pauses the subscription after this group. It can be raised later.
	End Limit
	// EndFrame is the last frame wanted in End.
	EndFrame Limit
	// Relayed: the reader is another relay, not a viewer. Update does not change it.
	Relayed bool
	// Objects: of a group that arrives as objects, Next returns each subgroup and NextDatagram each datagram, in place of the
	// merged frames. Start.Frame and EndFrame are then object ids. Update does not change it.
	Objects bool
	// ReportGroups: NextMissed also returns groups of frames. Update does not change it.
	ReportGroups bool
	// Relay is set by another relay that wants only the publishers at one relay of a shared namespace, to that hop id.
	// It may get the objects of others too.
	Relay uint64
	// Since: the reader gets only groups that are known to have begun at or after this time, so it may have to wait for the next one.
	// That needs [Cache.Advance]. Zero: it gets all. Update does not change it.
	Since time.Time
}

// Subscription is a reader's cursor in a track. Only one goroutine can use it at a time.
type Subscription struct {
	t       *Track
	wake    func()
	viewer  bool // it is not relayed
	objects bool // see SubscribeOptions
	batch   *batch

	reportsGroups bool // see SubscribeOptions

	// The newest frame when the reader subscribed; valid if met.
	group uint64
	frame int
	met   bool

	// mu guards what follows, and is taken after t.mu. Methods that end in Locked need both.
	mu              sync.Mutex
	opts            SubscribeOptions
	next            uint64     // next arrival to look at
	passed          uint64     // whole groups among the arrivals before that
	floor           uint64     // lowest group wanted; see floorLocked
	sinceFloor      uint64     // lowest group that Since allows; MaxUint64 = not known yet
	first           bool       // it is a viewer who begins where the source does
	lowest          uint64     // lowest group served; MaxUint64 before the first
	above           uint64     // one past the highest group served
	joined          uint64     // arrival number of the first group that came
	inTime          bool       // see NextInTime
	since           time.Time  // when the first group after that arrived; see earlyLocked
	promised        []*Group   // see notePromisedLocked
	parked          []*Group   // above End or below an earlier floor, in order of arrival
	recall          bool       // some of them may be wanted now
	sweep           int        // length at which removed groups are dropped from parked
	datagramsSeen   uint64     // datagrams already seen
	datagramsMissed uint64     // see MissedDatagrams
	missed          []omission // see NextMissed
	lastMissed      Limit      // the group that it has returned last
	closed          bool
	skipped         Amount    // groups that expired, or were removed before their turn
	below           time.Time // when the live edge was first seen below the start; see aheadLocked
	err             error     // why it ended while the track continues

	timeout func(first *Object) time.Duration // see SetTimeout; usually nil
}

// lock takes the track's mutex and the subscription's.
func (s *Subscription) lock() {
	s.t.mu.Lock()
	s.mu.Lock()
}

func (s *Subscription) unlock() {
	s.mu.Unlock()
	s.t.mu.Unlock()
}

// subscribeLocked adds a reader.
func (t *Track) subscribeLocked(opts SubscribeOptions, wake func()) *Subscription {
	opts.Since = t.b.Restriction(opts.Since)
	opts = t.confineLocked(opts)
	s := &Subscription{t: t, wake: wake, viewer: !opts.Relayed, objects: opts.Objects, opts: opts, datagramsSeen: t.datagrams.count, lowest: math.MaxUint64, joined: t.arrived}
	if !opts.Since.IsZero() {
		s.sinceFloor = math.MaxUint64
	}
	s.reportsGroups = opts.ReportGroups
	if s.reportsGroups {
		t.reporters++
	}
	s.seekLocked()
	if edge := t.edgeLocked(); edge != nil && !t.unread {
		s.group, s.frame, s.met = edge.Sequence, edge.largestLocked(s.objects), true
	}
	if t.unread { // as if it had subscribed earlier
		s.joined = 0
	}
	if t.unread && s.objects && len(t.groups) > 0 && opts.Since.IsZero() { // a publisher may begin with datagrams as soon as it is asked
		s.datagramsSeen -= uint64(len(t.datagrams.ring))
	}
	t.unread = false
	t.audienceOf(s).add(s)
	t.countOptionsLocked(opts, 1)
	t.holders++
	t.updateDemandLocked()
	return s
}

// Update replaces all options. Groups that were already served are not served again. Earlier ones
// that are wanted now are, if they are available.
func (s *Subscription) Update(opts SubscribeOptions) {
	t := s.t
	s.lock()
	defer s.unlock()
	old, floor := s.opts, s.floor
	opts.Since = old.Since
	opts = t.confineLocked(opts)
	s.opts, s.recall = opts, true
	if opts.MaxAge > old.MaxAge {
		s.returnPromisedLocked()
	}
	if opts.Start != old.Start {
		s.below = time.Time{}
		s.moveFloorLocked()
		if opts.MaxAge > old.MaxAge { // the groups from the former floor on may have been too old
			floor = s.lowest
		}
		s.returnLocked(min(floor, s.lowest))
	} else if opts.MaxAge > old.MaxAge && opts.Start.Kind == StartFresh {
		s.moveFloorLocked()
		s.returnLocked(s.lowest)
	}
	t.countOptionsLocked(old, -1)
	t.countOptionsLocked(opts, 1)
	t.updateDemandLocked()
	t.changed.Open()
	s.batch.wakeOne(s)
}

// returnLocked parks groups below upTo that the cursor has passed and that are wanted now.
func (s *Subscription) returnLocked(upTo uint64) {
	parked := make(map[*Group]bool, len(s.parked))
	for _, g := range s.parked {
		parked[g] = true
	}
	for _, g := range s.t.arrivals {
		if g.arrival < s.next && s.reads(g) && g.Sequence >= s.floor && g.Sequence < upTo && !parked[g] && !s.staleLocked(g) {
			s.parked = append(s.parked, g)
		}
	}
}

// Close ends the subscription.
func (s *Subscription) Close() {
	if s.detach() {
		s.t.b.carried.add(-1, s.viewer)
	}
}

// detach removes the reader from the track. It returns false if that was done before.
func (s *Subscription) detach() bool {
	t := s.t
	s.lock()
	defer s.unlock()
	if s.closed {
		return false
	}
	s.closed = true
	t.audienceOf(s).remove(s)
	t.countOptionsLocked(s.opts, -1)
	if s.reportsGroups {
		t.reporters--
	}
	s.parked = nil
	t.holders--
	t.updateDemandLocked()
	return true
}

// Track returns the track.
func (s *Subscription) Track() *Track { return s.t }

// Skipped returns how much was skipped because it had expired. For groups that were removed before
// their turn only the number is known.
func (s *Subscription) Skipped() Amount {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.skipped
}

// Next returns a cursor in the next group, in order of arrival. ok is false if there is none yet.
func (s *Subscription) Next() (r GroupReader, ok bool) { return s.nextGroup(false) }

// NextInTime is like Next, for a reader that has kept up. Groups that arrived after it subscribed
// do not expire just because others followed before it looked, so a reader that waits for a
// publisher gets everything, however fast it writes.
func (s *Subscription) NextInTime() (r GroupReader, ok bool) { return s.nextGroup(true) }

func (s *Subscription) nextGroup(inTime bool) (r GroupReader, ok bool) {
	s.mu.Lock()
	r, ok, known := s.nextPublished(inTime)
	s.mu.Unlock()
	if known {
		return r, ok
	}
	s.lock()
	defer s.unlock()
	s.inTime = inTime
	r, ok = s.nextLocked()
	s.inTime = false
	return r, ok
}

func (s *Subscription) nextLocked() (r GroupReader, ok bool) {
	if s.awaitsDateLocked() {
		return r, false
	}
	if r, ok = s.unparkLocked(); ok {
		return r, true
	}
	for s.next < s.t.arrived {
		i := s.t.arrivalOf(s.next)
		if i == len(s.t.arrivals) {
			s.passLocked(s.t.arrived)
			break
		}
		g := s.t.arrivals[i]
		s.passLocked(g.arrival)
		s.advance(g)
		if !s.reads(g) {
			continue
		}
		if s.aboveLocked(g) {
			s.parkLocked(g)
		} else if r, ok = s.serveLocked(g); ok {
			return r, true
		}
	}
	return r, false
}

// passLocked skips to arrival n. The groups in between have been removed.
func (s *Subscription) passLocked(n uint64) {
	if n > s.next {
		s.missRemovedLocked(n)
		passed := s.t.ordinalOf(n)
		s.skipped.Groups += passed - s.passed
		s.next, s.passed = n, passed
	}
}

// advance moves the cursor past g.
func (s *Subscription) advance(g *Group) {
	if s.next, s.passed = g.arrival+1, g.ordinal; g.sub == nil {
		s.passed++
	}
}

// inOrder reports whether no later group than g has been served.
func (s *Subscription) inOrder(g *Group) bool {
	return g.Sequence >= s.above || g.sub != nil && g.Sequence+1 == s.above
}

func (s *Subscription) aboveLocked(g *Group) bool {
	return s.opts.End.Set && g.Sequence > s.opts.End.V
}

// parkLocked keeps g for when End is raised. From time to time it drops removed groups.
func (s *Subscription) parkLocked(g *Group) {
	if len(s.parked) >= s.sweep {
		s.parked = slices.DeleteFunc(s.parked, func(p *Group) bool { return p.err != nil })
		s.sweep = 2*len(s.parked) + 16
	}
	s.parked = append(s.parked, g)
}

// unparkLocked serves the first parked group that is wanted now.
func (s *Subscription) unparkLocked() (r GroupReader, ok bool) {
	for i := 0; s.recall && i < len(s.parked); {
		g := s.parked[i]
		if g.err != nil || s.aboveLocked(g) {
			i++
			continue
		}
		s.parked = slices.Delete(s.parked, i, i+1)
		if r, ok = s.serveLocked(g); ok {
			return r, true
		}
	}
	s.recall = false
	return r, false
}

// serveLocked decides whether to serve g. It skips groups that are below the floor, have expired or
// lack their start.
func (s *Subscription) serveLocked(g *Group) (r GroupReader, ok bool) {
	if g.Sequence < s.floorLocked() {
		s.aheadLocked(g)
		return r, false
	}
	if prompt := s.inTime && g.arrival >= s.joined && s.inOrder(g); !prompt && s.staleLocked(g) {
		s.skipped.add(g)
		s.notePromisedLocked(g)
		s.missExpiredLocked(g)
		return r, false
	}
	start := 0
	if s.opts.Start.Kind == StartAt && g.Sequence == s.opts.Start.Group {
		start = int(min(s.opts.Start.Frame, MaxFrames))
	}
	if g.sub != nil {
		r, ok = s.subgroupReaderLocked(g)
	} else {
		r, ok = newGroupReaderLocked(g, start)
	}
	if !ok {
		return r, false
	}
	if !g.readableLocked() {
		s.skipped.add(g)
		s.missExpiredLocked(g)
		return r, false
	}
	s.lowest, s.above = min(s.lowest, g.Sequence), max(s.above, g.Sequence+1)
	s.t.cache.touch(g)
	return r, true
}

// aheadLocked ends a subscription whose start is above all groups of the publisher, as g shows.
// Browsers number the groups from 0 for each of our subscriptions, so a reader that comes from
// another relay can request a number of an earlier subscription.
func (s *Subscription) aheadLocked(g *Group) {
	switch {
	case s.opts.Start.Kind != StartAt || s.floor > s.t.reached || s.t.lastLocked() == nil || g.Sequence != s.t.lastLocked().Sequence || g.arrivedAt.IsZero():
	case s.below.IsZero():
		s.below = g.arrivedAt
	case g.arrivedAt.Sub(s.below) >= overlap: // not just a late group
		s.err = ErrCancelled
	}
}

// End reports the end of the track for this reader. known: the publisher has announced it; end is
// one past the last group. complete: Next has returned everything. err: the track ended early.
func (s *Subscription) End() (end uint64, known, complete bool, err error) {
	t := s.t
	s.mu.Lock()
	failed := s.err != nil
	s.mu.Unlock()
	if at := t.published.Load(); !at.over && !failed {
		return at.end, at.ended, false, nil
	}
	s.lock()
	defer s.unlock()
	if err := cmp.Or(t.err, s.err); err != nil {
		return 0, false, false, err
	}
	complete = t.complete && !s.hasUnreadLocked() &&
		!slices.ContainsFunc(s.parked, func(g *Group) bool { return g.err == nil })
	if complete {
		s.nextLocked() // it finds no group, but collects the losses since the last Next
	}
	return t.end, t.ended, complete, nil
}

// hasUnreadLocked reports whether Next has arrivals left to look at.
func (s *Subscription) hasUnreadLocked() bool {
	return slices.ContainsFunc(s.t.arrivals[s.t.arrivalOf(s.next):], s.reads)
}

// NextGroup waits for the next group. ok is false, without an error, at the end of the track.
func (s *Subscription) NextGroup(ctx context.Context) (r GroupReader, ok bool, err error) {
	over := false
	err = s.t.wait(ctx, func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		if r, ok = s.nextLocked(); ok {
			return true
		}
		over = s.t.complete
		return over || s.t.err != nil || s.err != nil || s.closed
	})
	if err == nil && !ok && !over {
		err = s.endErr()
	}
	return r, ok, err
}

func (s *Subscription) endErr() error {
	s.lock()
	defer s.unlock()
	return cmp.Or(s.t.err, s.err, ErrCancelled)
}
