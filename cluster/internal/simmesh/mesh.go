package simmesh

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// version is what relays and clients use, unless Mesh.Speak changes it. Announcements are only
// counted for this version.
const version = lite.V06

// Mesh is a set of relays connected by links. Only the test's goroutine may use it.
type Mesh struct {
	t       testing.TB
	net     *simlink.Network
	cert    tls.Certificate
	latency time.Duration
	speaks  protocol.Versions // one
	public  bool              // relays treat those that connect to them as clients
	relays  []*Relay          // in the order in which the links name them
	links   []*Link
	clients int

	shipped bool // relays have the limits, congestion control and stateless resets of the real program
	gossip  bool // relays announce themselves and dial each other
	api     bool // relays get their peers from connect_api
	trees   bool // their lists have planned trees, and come from a planAPI
	protect bool // all broadcasts are protected
	log     *slog.Logger

	mu      sync.Mutex         // guards what follows
	sockets map[string]*Link   // of outgoing sessions
	members map[string]*member // by address
	said    time.Time          // time of the last announcement
}

// New starts relays and waits until all links are up. A link is "a-b", or "a-b:10" for a price of
// 10 instead of 1: relay a connects to b. latency is that of each link. Call it first in a bubble.
func New(t testing.TB, latency time.Duration, links ...string) *Mesh {
	t.Helper()
	m := Prepare(t, latency, links...)
	m.Start()
	return m
}

// Prepare is like New without starting the relays, which Mesh.Start does.
func Prepare(t testing.TB, latency time.Duration, links ...string) *Mesh {
	t.Helper()
	t.Cleanup(func() { time.Sleep(20 * time.Second) }) // closed connections need time to end
	m := &Mesh{t: t, net: simlink.New(t, 1), latency: latency, sockets: make(map[string]*Link), members: make(map[string]*member)}
	m.speaks.Lite = []lite.Version{version}
	m.cert = testcert.NewCA(t, "ca").Server(t, "localhost").TLS
	m.log = slog.New(slog.DiscardHandler)
	for _, spec := range links {
		m.addLink(spec)
	}
	return m
}

func (m *Mesh) addLink(spec string) *Link {
	m.t.Helper()
	l, err := parseLink(spec)
	m.check(err)
	l.m, l.from, l.to = m, m.join(l.names[0]), m.join(l.names[1])
	l.set(simlink.Line{Delay: m.latency})
	m.links = append(m.links, l)
	return l
}

// check ends the test after an error of the harness.
func (m *Mesh) check(err error) {
	if err != nil {
		m.t.Helper()
		m.t.Fatal(err)
	}
}

// join returns the relay with that name, and creates it if necessary.
func (m *Mesh) join(name string) *Relay {
	for _, r := range m.relays {
		if r.name == name {
			return r
		}
	}
	r := &Relay{m: m, name: name, number: len(m.relays) + 1}
	r.renew(uint64(r.number))
	m.relays = append(m.relays, r)
	m.t.Cleanup(r.Stop)
	return r
}

// Speak makes relays and clients use a draft of MoQ Transport. Call it before Start.
func (m *Mesh) Speak(v moqt.Version) { m.speaks = protocol.Versions{Moqt: []moqt.Version{v}} }

// SpeakLite makes relays and clients use another version of moq-lite. Call it before Start.
func (m *Mesh) SpeakLite(v lite.Version) { m.speaks = protocol.Versions{Lite: []lite.Version{v}} }

// Public removes the relays' credentials, so that they treat each other as clients. Call it before
// Start.
func (m *Mesh) Public() { m.public = true }

// counted reports whether announcements are counted.
func (m *Mesh) counted() bool { return !m.shipped && slices.Contains(m.speaks.Lite, version) }

// Start starts all relays at once and waits until every link is up.
func (m *Mesh) Start() {
	m.t.Helper()
	for _, r := range m.relays {
		r.start()
	}
	m.AwaitLinks(30 * time.Second)
}

// AwaitLinks waits until every link is up.
func (m *Mesh) AwaitLinks(most time.Duration) time.Duration {
	m.t.Helper()
	return m.Until(most, func() bool {
		up := 0
		for _, r := range m.relays {
			up += r.dialled()
		}
		return up == len(m.links)
	})
}

// Relay returns the relay with this name.
func (m *Mesh) Relay(name string) *Relay {
	m.t.Helper()
	for _, r := range m.relays {
		if r.name == name {
			return r
		}
	}
	m.t.Fatalf("no relay %q", name)
	return nil
}

// Relays returns all relays.
func (m *Mesh) Relays() []*Relay { return m.relays }

// Link returns the link with this name, such as "a-b".
func (m *Mesh) Link(name string) *Link {
	m.t.Helper()
	for _, l := range m.links {
		if l.String() == name {
			return l
		}
	}
	m.t.Fatalf("no link %q", name)
	return nil
}

// Links returns all links.
func (m *Mesh) Links() []*Link { return m.links }

// Cut loses all packets of these links from now on, without notifying anybody.
func (m *Mesh) Cut(links ...string) {
	m.t.Helper()
	for _, name := range links {
		m.Link(name).set(simlink.Line{Loss: 1})
	}
}

// Heal undoes Cut and Partition, for all links if none is given.
func (m *Mesh) Heal(links ...string) {
	m.t.Helper()
	if len(links) == 0 {
		for _, l := range m.links {
			l.set(simlink.Line{Delay: m.latency})
		}
	}
	for _, name := range links {
		m.Link(name).set(simlink.Line{Delay: m.latency})
	}
}

// Partition cuts every link between these relays and all others.
func (m *Mesh) Partition(side ...string) {
	m.t.Helper()
	in := make(map[*Relay]bool)
	for _, name := range side {
		in[m.Relay(name)] = true
	}
	for _, l := range m.links {
		if in[l.from] != in[l.to] {
			l.set(simlink.Line{Loss: 1})
		}
	}
}

// pace is the resolution of Until.
const pace = 10 * time.Millisecond

// Until waits until holds returns true, and returns how long that took. The test fails if it takes
// longer than most.
func (m *Mesh) Until(most time.Duration, holds func() bool) time.Duration {
	m.t.Helper()
	for start := time.Now(); ; time.Sleep(pace) {
		synctest.Wait()
		took := time.Since(start)
		if holds() {
			return took
		}
		if took >= most {
			m.t.Fatalf("after %v not all is as it should be: %v", took, m)
		}
	}
}

// silence is how long nothing must be announced for the mesh to count as quiet. It is longer than
// all delays of announcements and changes of routes.
const silence = 5 * time.Second

// Quiet waits until nothing is announced any more, and returns how long that took, without the
// silence.
func (m *Mesh) Quiet(most time.Duration) time.Duration {
	m.t.Helper()
	start := time.Now()
	m.Until(most+silence, func() bool {
		last := m.lastAnnouncement()
		return time.Since(start) >= silence && time.Since(last) >= silence
	})
	return max(m.lastAnnouncement().Sub(start), 0)
}

func (m *Mesh) lastAnnouncement() time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.said
}

// Listing returns the relays that serve a path.
func (m *Mesh) Listing(path string) (names []string) {
	for _, r := range m.relays {
		if r.Lists(path) {
			names = append(names, r.name)
		}
	}
	return names
}

// Messages returns the announcements sent over all links so far.
func (m *Mesh) Messages() (n Messages) {
	for _, l := range m.links {
		n = n.plus(l.Messages())
	}
	return n
}

// String lists the links that are up.
func (m *Mesh) String() string {
	var b strings.Builder
	for _, r := range m.relays {
		fmt.Fprintf(&b, "%s lists %d paths and has %d of its links; ", r.name, r.origin.Len(), r.dialled())
	}
	return strings.TrimSuffix(b.String(), "; ")
}

// claim records whose socket an address is.
func (m *Mesh) claim(at string, l *Link) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sockets[at] = l
}

// linkOf returns the link of an address, or nil for a client.
func (m *Mesh) linkOf(at net.Addr) *Link {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.sockets[at.String()]
}

// admit records the address of a client.
func (m *Mesh) admit(at string, c *member) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.members[at] = c
}

// memberAt returns the client with an address.
func (m *Mesh) memberAt(at net.Addr) *member {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.members[at.String()]
}
