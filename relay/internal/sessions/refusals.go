package sessions

import (
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/auth"
)

// Reasons for refusals, beside the codes of package auth.
const (
	refusedSessions  = "limit_sessions"
	refusedAddress   = "limit_sessions_per_address"
	RefusedFlood     = "limit_handshakes" // before its TLS handshake, for want of time
	RefusedPending   = "limit_greeting"   // too many sessions or requests are not authorised yet
	refusedFetches   = "limit_fetches"    // too many requests wait for a group
	RefusedSetup     = "setup"            // it failed before or during SETUP
	RefusedAllowList = "unix_allow"       // listen.unix.allow does not list the process
	refusedFull      = "full"             // a viewer, by a relay that is too busy or cordoned
	refusedCrowd     = "crowd"            // a viewer: too many come at once
	refusedOther     = "other"
)

// Those by package auth are logged at most every refusalEvery, after an initial burst. One client can cause
// 20,000 a second.
const refusalEvery, refusalBurst = 100 * time.Millisecond, 100

// Refusals counts refused sessions and requests by reason.
type Refusals struct {
	byReason map[string]*atomic.Uint64
	lines    throttle.Lines
}

func newRefusals() *Refusals {
	r := &Refusals{byReason: make(map[string]*atomic.Uint64), lines: throttle.Lines{Every: refusalEvery, Burst: refusalBurst}}
	for _, reason := range append(auth.Codes(), refusedSessions, refusedAddress, RefusedFlood, RefusedPending, refusedFetches, RefusedSetup,
		RefusedAllowList, refusedFull, refusedCrowd, refusedOther) {
		r.byReason[reason] = new(atomic.Uint64)
	}
	return r
}

// Add counts a refusal. Reasons that are not known count as "other".
func (r *Refusals) Add(reason string) {
	c := r.byReason[reason]
	if c == nil {
		c = r.byReason[refusedOther]
	}
	c.Add(1)
}

// Log logs a refusal, at a limited rate.
func (r *Refusals) Log(log *slog.Logger, msg string, no *auth.Refusal) {
	if skipped, ok := r.lines.Allow(time.Now(), "", ""); ok {
		log.Info(msg, "status", no.Status, "code", no.Code, "err", no.Err, "repeats", skipped)
	}
}

// Each calls f for every reason.
func (r *Refusals) Each(f func(reason string, n uint64)) {
	for reason, n := range r.byReason {
		f(reason, n.Load())
	}
}

// Deny closes a session that could not be authorised, with a code for its client.
func (s *Session) Deny(e session.Engine, err error) {
	var refusal *auth.Refusal
	if !errors.As(err, &refusal) {
		s.table.Refusals.Add(RefusedSetup)
		e.Close(session.CodeInternal, "")
		return
	}
	s.table.Refusals.Log(s.Log, "session refused", refusal)
	code := session.CodeUnauthorized
	if refusal.Status != 401 && refusal.Status != 403 {
		code = httpCode(refusal.Status)
	}
	e.Close(code, refusal.Code)
}

// httpCode carries an HTTP status in a session close: application codes are
// offset by 64.
func httpCode(status int) session.SessionCode { return session.SessionCode(64 + status) }
