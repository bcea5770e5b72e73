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

// linkKey is a peer, and the account whose broadcasts crossed the link; "" = the link's own traffic.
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
	payload map[string]traffic // since the last reading, by account
}

// traffic is bytes in both directions.
type traffic struct{ sent, received uint64 }

// Link prepares to meter a session with the peer at a URL, which must not contain a token.
func (m *Meter) Link(peer string) *Link {
	if m == nil {
		return nil
	}
	return &Link{meter: m, peer: peer, payload: make(map[string]traffic)}
}

// Received counts payload of a broadcast, whose account is the first segment of its path.
func (l *Link) Received(broadcast string, n int) { l.count(broadcast, traffic{received: uint64(n)}) }

// Sent is [Link.Received] for what the peer pulls.
func (l *Link) Sent(broadcast string, n int) { l.count(broadcast, traffic{sent: uint64(n)}) }

func (l *Link) count(broadcast string, n traffic) {
	if l == nil || n == (traffic{}) {
		return
	}
	scope, _, _ := strings.Cut(broadcast, "/")
	if len(scope) > maxScope {
		scope = ""
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	had := l.payload[scope]
	l.payload[scope] = traffic{had.sent + n.sent, had.received + n.received}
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

// readLinkLocked adds what a link has carried since the last reading to the totals. In each direction, the bytes on the
// wire are divided among the accounts in proportion to their payload.
func (m *Meter) readLinkLocked(now time.Time, l *Link) {
	l.mu.Lock()
	payload := l.payload
	l.payload = make(map[string]traffic, len(payload))
	l.mu.Unlock()
	stats := l.stats()
	sent, received := stats.BytesSent-l.sent, stats.BytesReceived-l.received
	l.sent, l.received = stats.BytesSent, stats.BytesReceived

	var all traffic
	for _, n := range payload {
		all = traffic{all.sent + n.sent, all.received + n.received}
	}
	all = traffic{withAcks(sent, all.sent, all.received), withAcks(received, all.received, all.sent)}
	rest := traffic{sent, received}
	for scope, n := range payload {
		own := traffic{share(sent, n.sent, all.sent), share(received, n.received, all.received)}
		m.addLinkLocked(now, linkKey{l.peer, scope}, own.sent, own.received)
		rest = traffic{rest.sent - own.sent, rest.received - own.received}
	}
	m.addLinkLocked(now, linkKey{peer: l.peer}, rest.sent, rest.received)
}

// payloadPerAck estimates the bytes of payload for each byte that acknowledges them: QUIC answers every second packet
// (RFC 9000, 13.2.2) with some 40 bytes. These are the link's own traffic. Otherwise a small broadcast would be charged
// with the acknowledgements of all that flows the other way.
const payloadPerAck = 64

// withAcks adds the acknowledgements of the opposite direction to a payload, as far as the bytes on the wire leave room for
// them. Packets that arrive in a burst share one, so there can be far fewer than estimated.
func withAcks(wire, payload, opposite uint64) uint64 {
	return min(payload+opposite/payloadPerAck, max(wire, payload))
}

// share returns wire * part / all, where part <= all.
func share(wire, part, all uint64) uint64 {
	hi, lo := bits.Mul64(wire, part)
	n, _ := bits.Div64(hi, lo, max(all, 1))
	return n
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
