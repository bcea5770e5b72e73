package sessions

import (
	"net"
	"net/netip"
	"slices"
	"time"
)

// queueTimeout is how long a client waits for its handshake at most. The pacer lets it wait only if it expects much less,
// and quic-go's clients give up after five seconds without an answer.
const queueTimeout = 4 * time.Second

// waiter is a QUIC client whose handshake begins when the relay has time for it.
type waiter struct {
	from  netip.Addr
	since time.Time
	turn  chan bool // gets one value: whether the client may go on
}

// Queue decides about a QUIC client before its handshake. Either the client may begin at once, or it waits for a value from
// turn, or it is refused and should return after retry.
func (t *Table) Queue(client net.Addr) (turn <-chan bool, retry time.Duration) {
	least := min(t.cfg().Admission.RetryMS, uint64(time.Hour/time.Millisecond))
	turn, retry = t.admitter.queue(time.Now(), AddrPort(client).Addr(), time.Duration(least)*time.Millisecond)
	if retry > 0 {
		t.refusedHandshake()
	}
	return turn, retry
}

// queue lets a client wait if it would fit a moment later. Otherwise a client for which there is no time is told when to
// return: by its place among the refused, and at a full relay not before least.
func (g *admitter) queue(now time.Time, from netip.Addr, least time.Duration) (turn <-chan bool, retry time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.floodedLocked(now, from) {
		return nil, 0
	}
	*g.postponed.slot(from) = postponement{from, now}
	if g.fullLocked() {
		return nil, max(g.pace.Wait(now), least)
	}
	if !g.pace.Queue(len(g.waiters)) {
		return nil, g.pace.Wait(now)
	}
	w := waiter{from: from, since: now, turn: make(chan bool, 1)}
	g.waiters = append(g.waiters, w)
	return w.turn, 0
}

// serveQueueLocked lets as many clients begin as there is time for, and returns how many have waited too long.
func (g *admitter) serveQueueLocked(now time.Time) (expired int) {
	g.waiters = slices.DeleteFunc(g.waiters, func(w waiter) bool {
		*g.postponed.slot(w.from) = postponement{w.from, now} // or a browser would get in over a WebSocket meanwhile
		switch {
		case now.Sub(w.since) >= queueTimeout:
			expired++
			w.turn <- false
		case g.pace.Turn():
			w.turn <- true
		default:
			return false
		}
		return true
	})
	return expired
}
