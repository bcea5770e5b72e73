package sessions

import (
	"math"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/joins"
)

// admitter keeps new viewers out while the relay is too busy or cordoned. It is the lock around the
// rules of package admission. The zero value admits everybody.
type admitter struct {
	mu         sync.Mutex    // guards what follows
	handshakes *rate.Limiter // bounds handshakes while the relay is saturated; nil = no limit
	verdict    admission.Gate
	busy       float64 // the last reading
	pace       joins.Pacer
	feeders    feeders
	places     admission.Places
	cordoned   bool
	postponed  postponements
	waiters    []waiter // oldest first

	saturations, kept, retries uint64 // see State
	refused                    uint64 // viewers, since it last became saturated
}

// configure sets the limit on handshakes.
func (g *admitter) configure(c conf.Admission) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.handshakes = nil; c.Handshakes > 0 {
		g.handshakes = rate.NewLimiter(rate.Limit(c.Handshakes), int(min(c.Handshakes, 1<<30)))
	}
}

// observe takes a reading of busy and reports whether it changes the verdict.
func (g *admitter) observe(now time.Time, busy float64, cause admission.Cause, rule admission.Rule) (changed bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.busy = math.Round(1000*busy) / 1000
	changed = g.verdict.Observe(now, g.pace.Lasting(busy, cause), rule)
	if changed && g.verdict.Saturated() {
		g.saturations++
		g.refused = 0
	}
	return changed
}

// paceBy sets the pace of joins by a reading, to which it adds the verdict and the viewers. It returns how many clients
// have waited for their handshake in vain.
func (g *admitter) paceBy(r joins.Reading) (expired int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	r.Saturated, r.Viewers = g.verdict.Saturated(), g.places.Taken()
	g.pace.Observe(r)
	return g.serveQueueLocked(r.Usage.At)
}

// reset resets the verdict, while admission.enabled is off.
func (g *admitter) reset() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.verdict, g.busy, g.pace = admission.Gate{}, 0, joins.Pacer{}
	g.serveQueueLocked(time.Now()) // without a pace all may begin
}

func (g *admitter) fullLocked() bool { return g.cordoned || g.verdict.Saturated() }

// full reports whether new viewers are refused.
func (g *admitter) full() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.fullLocked()
}

// enter asks for a place for a viewer's session. reason is why there is none; "" = it has one. A guest
// shares the place of another session. over is the limit that is reached, if any: then there are
// only guests.
func (g *admitter) enter(now time.Time, v admission.Viewer, session uint64, over string) (reason string, guest bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if over != "" {
		if !g.places.Renew(v, session) {
			return over, false
		}
		g.kept++
		return "", true
	}
	switch {
	case g.fullLocked():
		reason = refusedFull
	case !g.pace.Seat(now, g.places.Taken()):
		reason = refusedCrowd
	}
	in, guest := g.places.Enter(now, v, session, reason != "")
	if !in {
		g.refused++
		return reason, false
	}
	if reason != "" {
		g.kept++
	}
	return "", guest
}

// admits reports whether a viewer may read without a session: there is room, or it has a place.
func (g *admitter) admits(now time.Time, v admission.Viewer) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return !g.fullLocked() || g.places.Known(now, v)
}

// settle returns the session that has to go when a guest's time is over; 0 = none. over reports
// that there are more sessions than the limits allow.
func (g *admitter) settle(v admission.Viewer, guest uint64, over bool, silent []uint64) (goes uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.places.Settle(v, guest, over || g.fullLocked(), silent)
}

// seated returns the sessions that hold the places of a viewer.
func (g *admitter) seated(v admission.Viewer) []uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.places.Seated(v)
}

// leave gives back the place of a session, if it had one.
func (g *admitter) leave(now time.Time, v admission.Viewer, session uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.places.Leave(now, v, session)
}

// State is the state of admission control, for operators.
type State struct {
	admin.Admission
	Saturations uint64 // times that the relay became too busy
	Kept        uint64 // viewers admitted to a full relay because they had a place
	Retries     uint64 // clients that had to prove their address
	Places      int    // taken now

	refused uint64
}

// State returns the state now.
func (t *Table) State() State {
	s := t.admitter.state(time.Now())
	c := t.cfg().Admission
	s.Enabled, s.MaxSendMbps = c.Enabled, c.MaxSendMbps
	return s
}

func (g *admitter) state(now time.Time) State {
	g.mu.Lock()
	defer g.mu.Unlock()
	s := State{
		Admission:   admin.Admission{Saturated: g.verdict.Saturated(), Busy: g.busy, Cordoned: g.cordoned},
		Saturations: g.saturations, Kept: g.kept, Retries: g.retries, refused: g.refused, Places: g.places.Taken(),
	}
	if since := g.verdict.Since(); !since.IsZero() {
		s.SinceS = now.Sub(since).Seconds()
	}
	return s
}

// Cordon refuses new viewers while it is on.
func (t *Table) Cordon(on bool) {
	t.admitter.mu.Lock()
	changed := t.admitter.cordoned != on
	t.admitter.cordoned = on
	t.admitter.mu.Unlock()
	if changed {
		t.log.Info("cordon", "on", on)
	}
}
