package relay

import (
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/relay/auth"
)

// CloseSessions closes the sessions whose grant matches, as unauthorized, and returns how many there were. It also ends
// their HTTP responses. Make [Options.Authorize] refuse the client first, or it can connect again.
//
// match is called concurrently, and also after CloseSessions has returned, for sessions that were still being set up.
func (r *Relay) CloseSessions(match func(auth.Grant) bool) int {
	r.closings.add(time.Now(), match)
	return r.sessions.CloseTokens(match)
}

// A call of CloseSessions is remembered for closingMemory, unless maxClosings others follow before.
const (
	closingMemory = time.Minute
	maxClosings   = 4096
)

// closings are the recent calls of CloseSessions. A session that was authorised just before one has no grant yet by
// which the call could find it.
type closings struct {
	mu     sync.Mutex // guards recent, whose elements never change
	recent []closing
}

type closing struct {
	at    time.Time
	match func(auth.Grant) bool
}

func (c *closings) add(now time.Time, match func(auth.Grant) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.recent) >= maxClosings || len(c.recent) > 0 && now.Sub(c.recent[0].at) > closingMemory {
		c.recent = c.recent[1:]
	}
	c.recent = append(c.recent, closing{now, match})
}

// missed reports whether a call since the start of a session has matched its grant.
func (c *closings) missed(started time.Time, g auth.Grant) bool {
	c.mu.Lock()
	recent := c.recent
	c.mu.Unlock()
	return slices.ContainsFunc(recent, func(call closing) bool { return !call.at.Before(started) && call.match(g) })
}
