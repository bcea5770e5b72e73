// Package audience knows who watches at an HLS server of a fleet, and which streams need no token there.
//
// HLS has no sessions, so a viewer is a token, or else a client, that has made a request lately. The package reads no clock.
package audience

import (
	"errors"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

const (
	// presence is how long a viewer counts after a request: three of the longest segments.
	presence = 30 * time.Second
	// seatPresence is how long a token is reported as in use. Players of recordings load far ahead, and then pause.
	seatPresence = time.Minute
	// listPeriod is the interval between reports with tokens.
	listPeriod = 10 * time.Second
	// rulesLife is how long public streams stay open without the control API: as long as its tokens do by default.
	rulesLife = 10 * time.Minute
	// rulesLag is how much older than their arrival rules can be, and covers that tokens have whole seconds.
	rulesLag = 3 * time.Second
)

// Errors of Admit.
var (
	ErrFull      = errors.New("the account is at its limit on viewers or traffic")
	ErrUncounted = errors.New("too many viewers to count")
)

// Viewer is one viewer of a stream.
type Viewer struct {
	Scope, Stream string
	Token         string // its id; "" = it has none
	Client        uint64 // tells those without a token apart
}

// Audience is safe for concurrent use. The zero value is ready for use.
type Audience struct {
	mu        sync.Mutex // guards what follows
	rules     apitypes.PublicRules
	confirmed time.Time // when the API last sent them
	// The last request of each viewer. Anybody can pose as many without a token, so those have a table of their own.
	seated, seatless table
	listed           time.Time
}

type table struct {
	last      map[Viewer]time.Time
	byAccount map[string]int
}

// note reports whether there is room for a viewer. An account gets no more places than are still free.
func (t *table) note(now time.Time, v Viewer) bool {
	if t.last == nil {
		t.last, t.byAccount = make(map[Viewer]time.Time), make(map[string]int)
	}
	if _, known := t.last[v]; !known {
		if t.byAccount[v.Scope] >= apitypes.MaxServiceViewers-len(t.last) {
			return false
		}
		t.byAccount[v.Scope]++
	}
	t.last[v] = now
	return true
}

func (t *table) expire(before time.Time) {
	for v, at := range t.last {
		if at.Before(before) {
			delete(t.last, v)
			if t.byAccount[v.Scope]--; t.byAccount[v.Scope] == 0 {
				delete(t.byAccount, v.Scope)
			}
		}
	}
}

// Follow takes the rules of the control API.
func (a *Audience) Follow(now time.Time, rules apitypes.PublicRules) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.rules, a.confirmed = rules, now
}

// Public returns the id of the public stream at a path, "" = there is none; and since when its media is public, zero = always.
func (a *Audience) Public(now time.Time, path string) (stream string, since time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if now.Sub(a.confirmed) >= rulesLife {
		return "", since
	}
	return a.rules.Streams[path], a.rules.Since[path]
}

// Refuses reports whether the stream of a token gets no HLS. If the token is newer than the rules, its own mark counts too.
func (a *Audience) Refuses(tokenID string, issued time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.rules.NoHLS[tokenid.Stream(tokenID)] || tokenid.LacksHLS(tokenID) && a.confirmed.Before(issued.Add(rulesLag))
}

// CutsOff reports whether an account serves nobody without a token any more.
func (a *Audience) CutsOff(scope string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.rules.Full[scope]
}

// Admit notes a request. After ErrUncounted it may still be served.
func (a *Audience) Admit(now time.Time, v Viewer) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	t := &a.seated
	if v.Token == "" {
		t = &a.seatless
		if cutOff, full := a.rules.Full[v.Scope]; cutOff || full && t.last[v].IsZero() {
			return ErrFull
		}
	}
	if !t.note(now, v) {
		return ErrUncounted
	}
	return nil
}

// Describe adds the viewers to a report, and forgets those who have left.
func (a *Audience) Describe(now time.Time, r *apitypes.ServiceReport) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.seated.expire(now.Add(-seatPresence))
	a.seatless.expire(now.Add(-presence))
	r.RulesRev, r.Viewers, r.Seatless = new(a.rules.Rev), make(map[string]int64), make(map[string]int64)
	if now.Sub(a.listed) >= listPeriod {
		a.listed, r.Tokens = now, make([]string, 0, len(a.seated.last))
	}
	for v, at := range a.seated.last {
		if now.Sub(at) <= presence {
			r.Viewers[v.Stream]++
		}
		if r.Tokens != nil {
			r.Tokens = append(r.Tokens, v.Token)
		}
	}
	for v := range a.seatless.last {
		r.Viewers[v.Stream]++
		r.Seatless[v.Scope]++
	}
}
