// Package sessions is a relay's admission control and its table of open sessions.
//
// Every session takes the same steps. [Table.Admit] checks the limits on connections before
// SETUP is read. [Session.Seat] finds a place for the session once its grant is known.
// [Session.End] gives back what both took. HTTP requests that read without a session ask
// [Table.AdmitFetch]. Package admission has the rules: when a relay is too busy for more
// viewers, and who may come in nevertheless.
package sessions

import (
	"cmp"
	"log/slog"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/token"
)

// Table knows the open sessions and holds new ones to the limits. Make it with New.
type Table struct {
	Tiers         *Tiers
	Arrivals      *Arrivals
	Refusals      *Refusals
	Renewals      *Renewals
	Subscriptions session.Slots // of all clients together

	Setups   *Pending // sessions whose SETUP or authorisation is under way
	Requests *Pending // HTTP requests that are being authorised
	Fetches  *Pending // requests of /fetch for a group that is not there yet

	// Overlap is how long two sessions may share a place. Set it before the first session.
	Overlap time.Duration

	cfg       func() *conf.Relay
	log       *slog.Logger
	admitter  admitter
	storms    throttle.Lines // about refused handshakes
	seats     seatRule
	aliases   aliases
	responses responses
	run       string // random prefix of the ids of this run's session records
	lastID    atomic.Uint64

	mu     sync.Mutex // guards what follows
	all    map[uint64]*Session
	byAddr map[netip.Addr]int // of all but peers
	empty  gate.Gate          // opens when the last session leaves

	peers, clients int // authorised sessions; the limits are for clients
	clientsByAddr  map[netip.Addr]int
}

// New makes the table of a relay. cfg returns the configuration in force.
func New(cfg func() *conf.Relay, log *slog.Logger) *Table {
	t := &Table{
		Tiers: newTiers(), Arrivals: newArrivals(cfg()), Refusals: newRefusals(), Renewals: newRenewals(),
		Setups: newPending(), Requests: newPending(), Fetches: newPending(),
		Overlap: admission.Overlap,
		storms:  throttle.Lines{Every: time.Minute},
		cfg:     cfg, log: log, run: strconv.FormatUint(rand.Uint64(), 36),
		all: make(map[uint64]*Session), byAddr: make(map[netip.Addr]int), clientsByAddr: make(map[netip.Addr]int),
	}
	t.Configure()
	return t
}

// Configure applies the limits that all clients share. Call it after each reload.
func (t *Table) Configure() {
	c := t.cfg()
	t.admitter.configure(c.Admission)
	t.Subscriptions.SetMost(int64(min(cmp.Or(c.Limits.Subscriptions, math.MaxInt64), math.MaxInt64)))
}

// NextID numbers a session, accepted or dialled.
func (t *Table) NextID() uint64 { return t.lastID.Add(1) }

// Admit adds a connection to the table, or closes it if a limit leaves no room. Before SETUP
// nobody knows whether it is a client, a peer or a probe of the path, so connections that are
// not authorised yet have limits of their own, as high as those of clients.
func (t *Table) Admit(a Arrival) (s *Session, ok bool) {
	id, now := t.NextID(), time.Now()
	s = &Session{ID: id, Conn: a.Conn, Request: a.Request, Started: now, Log: t.log.With("conn", id), table: t}
	s.status.Store(new(Status))
	t.Arrivals.record(now, Ingress{a.Listener, a.Request.Transport})
	reason := t.add(s)
	if reason == "" {
		if s.ready, ok = t.Setups.Begin(a.Request.Remote.Addr()); ok {
			return s, true
		}
		t.remove(s)
		reason = RefusedPending
	}
	t.Refusals.Add(reason)
	s.Log.Debug("session refused", "reason", reason)
	a.Conn.Close(httpCode(503), reason)
	return nil, false
}

// Empty returns a channel that is closed once no session is open.
func (t *Table) Empty() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.empty.Next()
	if len(t.all) == 0 {
		t.empty.Open()
	}
	return c
}

// List returns the open sessions by id.
func (t *Table) List() []*Session {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := make([]*Session, 0, len(t.all))
	for _, s := range t.all {
		list = append(list, s)
	}
	slices.SortFunc(list, func(a, b *Session) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// find returns the open sessions among these ids.
func (t *Table) find(ids ...uint64) (found []*Session) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, id := range ids {
		if s := t.all[id]; s != nil {
			found = append(found, s)
		}
	}
	return found
}

// OverUDP reports whether any open session runs over UDP.
func (t *Table) OverUDP() bool {
	return slices.ContainsFunc(t.List(), func(s *Session) bool {
		return s.Request.Transport == "quic" || s.Request.Transport == "webtransport"
	})
}

// CloseTokens ends the sessions and responses whose token closed reports as closed. It returns the number of sessions.
func (t *Table) CloseTokens(closed func(auth.Grant) bool) (n int) {
	t.responses.end(closed)
	for _, s := range t.List() {
		if st := s.Status(); st.Engine != nil && closed(st.Grant) {
			st.Engine.Close(session.CodeUnauthorized, string(token.Closed))
			n++
		}
	}
	return n
}

// CloseAll closes all sessions and returns how many there were.
func (t *Table) CloseAll(code session.SessionCode, reason string) int {
	list := t.List()
	for _, s := range list {
		s.Conn.Close(code, reason)
	}
	return len(list)
}
