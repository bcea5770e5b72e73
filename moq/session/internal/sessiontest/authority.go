package sessiontest

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/renewal"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// These are the tokens that an [Authority] accepts. It refuses all others as expired.
const (
	Longer   = "longer"    // the session lasts for another SecondLife
	NoRights = "no-rights" // the session may do nothing from then on
)

// FirstLife is how long a session lasts at first, and SecondLife how long after the token Longer.
const FirstLife, SecondLife = 100 * time.Second, 1000 * time.Second

// Authority is a [renewal.Authority] for one session.
type Authority struct {
	expires atomic.Pointer[time.Time]
	denied  atomic.Bool
}

// NewAuthority returns one that allows everything for FirstLife.
func NewAuthority() *Authority {
	a := new(Authority)
	a.expires.Store(new(time.Now().Add(FirstLife)))
	return a
}

// Govern makes a the authority of a server's session.
func (a *Authority) Govern(cfg *core.Config, access *core.Access) {
	allowed := func(string) bool { return !a.denied.Load() }
	cfg.Authority, access.Publish, access.Subscribe = a, allowed, allowed
}

// Present implements [renewal.Authority].
func (a *Authority) Present(_ context.Context, p renewal.Presentation) (replaced bool, err error) {
	switch p.Tokens[0] {
	case Longer:
		a.expires.Store(new(time.Now().Add(SecondLife)))
	case NoRights:
		a.denied.Store(true)
	default:
		return false, &renewal.Refusal{Code: "token-expired"}
	}
	return true, nil
}

// Expires implements [renewal.Authority].
func (a *Authority) Expires() time.Time { return *a.expires.Load() }

// Patterns implements [renewal.Authority].
func (a *Authority) Patterns() (publish, subscribe []string) {
	if a.denied.Load() {
		return nil, nil
	}
	return []string{Camera}, []string{"room/*", "lobby/a*/**"}
}
