package sessions

import (
	"errors"
	"log/slog"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// Session is a connection that was admitted. Its exported fields do not change.
type Session struct {
	Counters atomic.Pointer[session.Counters] // of its tier; set once it is seated

	ID      uint64
	Conn    session.Conn
	Request auth.Request // as known before SETUP
	Started time.Time
	Log     *slog.Logger

	table  *Table
	ready  func()           // ends its count among Table.Setups
	viewer admission.Viewer // who asks for a place; set by Seat

	alias *alias // of viewer, for the current token; nil = none; guarded by table.aliases

	status atomic.Pointer[Status]
	used   usedPaths
}

// Status is what is known of a session by now. It is not changed.
type Status struct {
	Kind   sessionlog.Kind // what it counts as; "" until it is authorised
	Engine session.Engine  // nil until it has a place, as all that follows
	Grant  auth.Grant
	Role   lite.Role // as the client declared it
}

// Status returns what is known now.
func (s *Session) Status() *Status { return s.status.Load() }

// is sets what the session counts as.
func (s *Session) is(kind sessionlog.Kind) {
	s.change(func(st *Status) { st.Kind = kind })
}

// change replaces the status by an edited copy, and returns the one before.
func (s *Session) change(edit func(*Status)) (before *Status) {
	for {
		before = s.status.Load()
		next := *before
		edit(&next)
		if s.status.CompareAndSwap(before, &next) {
			return before
		}
	}
}

// From returns the remote address, or the transport of a Unix socket.
func (s *Session) From() string {
	if !s.Request.Remote.IsValid() { // over a Unix socket
		return s.Request.Transport
	}
	return s.Request.Remote.String()
}

// End removes the session and gives back its place.
func (s *Session) End() {
	s.table.admitter.leave(time.Now(), s.viewer, s.ID)
	s.table.aliases.retire(s)
	s.ready()
	s.table.remove(s)
}

// Usage returns the log record of a session that has a place, as of now, and how many packets it has received.
func (s *Session) Usage(now time.Time) (rec sessionlog.Record, packets uint64) {
	st, stats := s.Status(), s.Conn.Stats()
	rec = sessionlog.Record{
		ID: s.table.run + "-" + strconv.FormatUint(s.ID, 10), At: now.UTC(), Started: s.Started.UTC(),
		DurationSeconds: now.Sub(s.Started).Seconds(), // the monotonic clock's: At less Started may be off
		Scope:           ScopeOf(st.Grant), TokenID: st.Grant.TokenID, Subject: st.Grant.Holder, Kind: st.Kind,
		Transport: s.Request.Transport, Proto: st.Engine.Protocol(),
		SentBytes: stats.BytesSent, ReceivedBytes: stats.BytesReceived,
	}
	if remote := s.Request.Remote; s.table.cfg().SessionLog.Addresses && remote.IsValid() {
		rec.Address = remote.Addr().String()
	}
	return rec, stats.PacketsReceived
}

// ScopeOf returns the account of a grant: that of the scope file, or else the first segment
// of the path.
func ScopeOf(g auth.Grant) string {
	if g.Scope != "" {
		return g.Scope
	}
	first, _, _ := strings.Cut(g.Root, "/")
	return first
}

// ReasonOf names the cause of an end. A reason that the peer wrote is left out: it is free text.
func ReasonOf(cause error) string {
	if closed, ok := errors.AsType[*session.CloseError](cause); ok && !closed.Remote && closed.Reason != "" {
		return closed.Reason
	}
	return session.EndNames[session.EndOf(cause)]
}
