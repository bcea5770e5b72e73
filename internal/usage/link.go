package usage

import (
	"math/bits"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
	"github.com/moqmesh/moqmesh/moq/session"
)

// Bounds of the totals of links, which stay for the whole run. Beyond them, bytes count for no account.
const (
	maxLinkTotals = 20_000
	maxScope      = 64 // bytes; names of accounts are shorter
)

// links has what the links that this relay dialled have carried. The other end does not meter them again.
type links struct {
	open   map[*Link]struct{}
	totals map[linkKey]*linkTotal
}

// linkKey is a peer, and the account whose broadcasts were pulled from it; "" = the link's own traffic.
type linkKey struct{ peer, scope string }

type linkTotal struct {
	record  usagerecord.Record // At is when it last changed
	history history
}

// Link is a session with a peer that is being metered.
type Link struct {
	meter          *Meter
	peer           string
	stats          func() session.Stats
	sent, received uint64 // as last read

	mu      sync.Mutex
	payload map[string]uint64 // received since the last reading, by account
}

// Link prepares to meter a session with the peer at a URL, which must not contain a token.
func (m *Meter) Link(peer string) *Link {
	if m == nil {
		return nil
	}
	return &Link{meter: m, peer: peer, payload: make(map[string]uint64)}
}

// Received counts payload of a broadcast, whose account is the first segment of its path.
func (l *Link) Received(broadcast string, n int) {
	if l == nil || n == 0 {
		return
	}
	scope, _, _ := strings.Cut(broadcast, "/")
	if len(scope) > maxScope {
		scope = ""
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.payload[scope] += uint64(n)
}

// Begin meters the session, which has been opened, until end is called.
func (l *Link) Begin(stats func() session.Stats) (end func()) {
	if l == nil {
		return func() {}
	}
	m := l.meter
	m.mu.Lock()
	defer m.mu.Unlock()
	l.stats = stats
	m.links.open[l] = struct{}{}
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.readLinkLocked(time.Now(), l)
		delete(m.links.open, l)
	}
}

// readLinkLocked adds what a link has carried since the last reading to the totals. The bytes that it received on the
// wire are divided among the accounts in proportion to their payload.
func (m *Meter) readLinkLocked(now time.Time, l *Link) {
	l.mu.Lock()
	payload := l.payload
	l.payload = make(map[string]uint64, len(payload))
	l.mu.Unlock()
	stats := l.stats()
	sent, received := stats.BytesSent-l.sent, stats.BytesReceived-l.received
	l.sent, l.received = stats.BytesSent, stats.BytesReceived

	var all uint64
	for _, n := range payload {
		all += n
	}
	rest := received
	for scope, n := range payload {
		hi, lo := bits.Mul64(received, n)
		share, _ := bits.Div64(hi, lo, all) // n <= all, so the quotient fits
		m.addLinkLocked(now, linkKey{l.peer, scope}, 0, share)
		rest -= share
	}
	m.addLinkLocked(now, linkKey{peer: l.peer}, sent, rest)
}

func (m *Meter) addLinkLocked(now time.Time, key linkKey, sent, received uint64) {
	if sent == 0 && received == 0 {
		return
	}
	if m.links.totals[key] == nil && len(m.links.totals) >= maxLinkTotals {
		key.scope = ""
	}
	if m.links.totals[key] == nil && len(m.links.totals) >= 2*maxLinkTotals {
		key.peer = ""
	}
	t := m.links.totals[key]
	if t == nil {
		t = &linkTotal{record: usagerecord.Record{
			ID: m.newIDLocked(), Started: now.UTC(), Scope: strings.Clone(key.scope), Kind: usagerecord.Link, Metered: &usagerecord.Metered{Peer: key.peer},
		}}
		key.scope = t.record.Scope // not a part of a long path
		m.links.totals[key] = t
	}
	t.record.At = now.UTC()
	t.record.SentBytes += sent
	t.record.ReceivedBytes += received
}
