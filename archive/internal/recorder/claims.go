package recorder

import (
	"cmp"
	"maps"
	"math"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
)

// Twins agree on who records a broadcast by announcing claims at the relays. Whatever hides a twin's claims also hides that twin's
// publishers, so the agreement needs neither the bucket nor the control API. It is no consensus: where two archives record the same
// for a while, one gives way and deletes its duplicate.
//
//	.rewind/TAG                 the archive is there
//	.rewind/TAG.STANDING/NAME   its claim to a broadcast
//
// Only members of the cluster can announce below .rewind.

// standing orders the claims to a broadcast; the lowest wins. A claim that is getting frames has the time since when it has without
// a pause, in milliseconds since 1970.
type standing int64

const (
	// quiet is the standing of an archive that records a publisher who sends nothing.
	quiet standing = math.MaxInt64 - 1
	// resting is that of one which has recorded the broadcast until recently, and would continue its timeline.
	resting standing = math.MaxInt64
)

// restTime is how long a claim outlasts its recording: until no run can continue the timeline, and twins have read its end.
const restTime = timeline.MaxBreak + 15*time.Second

// staleTime outlasts the stale claims of a machine that has woken from a pause: its relay ends a dead session after 10 s. A resting
// claim stays at least that long, so that it overrules a stale one of the same archive.
const staleTime = 15 * time.Second

func (s standing) String() string {
	switch s {
	case quiet:
		return "quiet"
	case resting:
		return "resting"
	}
	return strconv.FormatInt(int64(s), 10)
}

func parseStanding(text string) standing {
	if since, err := strconv.ParseInt(text, 10, 64); err == nil {
		return standing(since)
	}
	if text == resting.String() {
		return resting
	}
	return quiet
}

// claim is that of one archive to one broadcast.
type claim struct {
	tag      string
	standing standing
}

func (c claim) beats(other claim) bool {
	return cmp.Or(cmp.Compare(c.standing, other.standing), cmp.Compare(c.tag, other.tag)) < 0
}

func (c claim) path(broadcast string) string {
	return strings.TrimSuffix(replay.Segment+"/"+c.tag+"."+c.standing.String()+"/"+broadcast, "/")
}

// ownClaim is one that this archive announces.
type ownClaim struct {
	claim
	since    time.Time
	withdraw func()
}

// claims knows those of this archive and of its twins. It is safe for concurrent use.
type claims struct {
	origin *moq.Origin
	tag    string

	mu      sync.Mutex                // guards what follows
	present map[string]time.Time      // by the tag of each twin: since when it is there; zero = it is not
	theirs  map[string]map[claim]bool // by broadcast
	ours    map[string]ownClaim       // by broadcast
	left    map[string]time.Time      // by broadcast: when a twin stopped recording it, within timeline.MaxBreak
	changed gate.Gate
}

func newClaims(origin *moq.Origin, tag string, twins []string) *claims {
	c := &claims{
		origin: origin, tag: tag, present: make(map[string]time.Time), theirs: make(map[string]map[claim]bool),
		ours: make(map[string]ownClaim), left: make(map[string]time.Time),
	}
	for _, twin := range twins {
		c.present[twin] = time.Time{}
	}
	return c
}

// announce announces a broadcast without tracks.
func (c *claims) announce(path string) (withdraw func()) {
	b := moq.NewBroadcast(c.origin.Cache(), nil)
	a := c.origin.Publish(path, b)
	return func() {
		a.Withdraw()
		b.Close(moq.ErrClosed)
	}
}

// note takes an announcement below .rewind.
func (c *claims) note(path string, announced bool) {
	first, broadcast, _ := strings.Cut(strings.TrimPrefix(path, replay.Segment+"/"), "/")
	tag, text, isClaim := strings.Cut(first, ".")
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, twin := c.present[tag]; !twin {
		return
	}
	defer c.changed.Open()
	switch theirs := (claim{tag, parseStanding(text)}); {
	case !isClaim && announced:
		c.present[tag] = cmp.Or(c.present[tag], time.Now())
	case !isClaim:
		c.present[tag] = time.Time{}
	case announced && c.theirs[broadcast] == nil:
		c.theirs[broadcast] = map[claim]bool{theirs: true}
	case announced:
		c.theirs[broadcast][theirs] = true
	default:
		if theirs.standing != resting {
			c.left[broadcast] = time.Now()
		}
		if delete(c.theirs[broadcast], theirs); len(c.theirs[broadcast]) == 0 {
			delete(c.theirs, broadcast)
		}
	}
}

// contest is what the claims say about a broadcast.
type contest struct {
	rival   claim // the best of the twins'; the zero value = they have none
	own     bool  // this archive has one
	recent  bool  // a twin has recorded the broadcast within timeline.MaxBreak, and this archive has not since
	company bool  // a twin is there
	seniors int   // twins that are there, and come before this archive
}

// recorded reports whether a twin records the broadcast.
func (c contest) recorded() bool { return c.rival.tag != "" && c.rival.standing != resting }

// about returns the contest for a broadcast, and a channel that is closed when any twin's claims change.
func (c *claims) about(broadcast string) (about contest, changed <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	about.rival = c.rivalLocked(broadcast)
	_, about.own = c.ours[broadcast]
	_, about.recent = c.left[broadcast]
	for tag, since := range c.present {
		present := !since.IsZero()
		about.company = about.company || present
		if present && tag < c.tag {
			about.seniors++
		}
	}
	return about, c.changed.Next()
}

// rivalLocked returns the best of the twins' claims. Each twin has one, but a relay may still announce an earlier one of a session
// that is dead. So a twin's worst claim counts.
func (c *claims) rivalLocked(broadcast string) (best claim) {
	worst := make(map[string]standing)
	for theirs := range c.theirs[broadcast] {
		worst[theirs.tag] = max(worst[theirs.tag], theirs.standing)
	}
	for tag, s := range worst {
		if theirs := (claim{tag, s}); best.tag == "" || theirs.beats(best) {
			best = theirs
		}
	}
	return best
}

// settled reports whether a twin has been there for staleTime.
func (c *claims) settled(twin string, now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	since := c.present[twin]
	return !since.IsZero() && now.Sub(since) >= staleTime
}

// stake announces this archive's claim, or changes its standing.
func (c *claims) stake(broadcast string, s standing) {
	c.mu.Lock()
	defer c.mu.Unlock()
	before, had := c.ours[broadcast]
	if had && before.standing == s {
		return
	}
	if s != resting {
		delete(c.left, broadcast)
	}
	next := claim{c.tag, s}
	c.ours[broadcast] = ownClaim{next, time.Now(), c.announce(next.path(broadcast))}
	if had {
		before.withdraw()
	}
}

// beatenBy returns the twin that has a better claim than this archive; "" = none has.
func (c *claims) beatenBy(broadcast string) (twin string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.beatenByLocked(broadcast)
}

func (c *claims) beatenByLocked(broadcast string) (twin string) {
	if rival := c.rivalLocked(broadcast); rival.beats(c.ours[broadcast].claim) {
		return rival.tag
	}
	return ""
}

// expire withdraws the resting claims that are old at a time, or beaten and no longer new.
func (c *claims) expire(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.left, func(_ string, at time.Time) bool { return now.Sub(at) > timeline.MaxBreak })
	for broadcast, own := range c.ours {
		age := now.Sub(own.since)
		if own.standing == resting && (age >= restTime || age >= staleTime && c.beatenByLocked(broadcast) != "") {
			own.withdraw()
			delete(c.ours, broadcast)
		}
	}
}
