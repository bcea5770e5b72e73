package ietf_test

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// chain is a row of relays on a simulated network with real QUIC. Clients write and parse objects by hand.
type chain struct {
	t         *testing.T
	net       *simlink.Network
	cert      tls.Certificate
	hosts     []*simlink.Host // the dialling end of each connection
	relays    []*side
	histories []*history // the publishers that answer FETCH
	scheme    string     // of new connections
	setup     moqt.Setup // of new clients
	log       transcript // of all relays
}

var (
	defaultLink = lite.V06.ALPN()
	shortLine   = simlink.Line{Delay: 5 * time.Millisecond}
)

// pass lets simulated time pass.
func pass(d time.Duration) {
	passes.Add(1)
	synctest.Sleep(d)
}

// newChain starts a relay, and one more for each link's ALPN.
func newChain(t *testing.T, seed uint64, links ...string) *chain {
	t.Cleanup(func() { time.Sleep(20 * time.Second) }) // closed connections need time to end
	c := &chain{t: t, scheme: "moqt", net: simlink.New(t, seed), cert: testcert.NewCA(t, "ca").Server(t, "localhost").TLS}
	c.addRelay()
	for _, alpn := range links {
		from := c.last()
		c.link(c.addRelay(), from, alpn)
	}
	return c
}

func (c *chain) addRelay() *side {
	s := newSide(c.t, uint64(10+len(c.relays)))
	s.conf.Setup.Metrics, s.conf.Setup.Objects = true, true
	s.conf.Tracks, s.conf.Ranges = true, true
	s.conf.Log = slog.New(slog.NewTextHandler(&c.log, nil))
	c.relays = append(c.relays, s)
	return s
}

func (c *chain) last() *side { return c.relays[len(c.relays)-1] }

// link returns the client's end.
func (c *chain) link(client, server *side, alpn string) core.Conn {
	near, far := c.connect(alpn)
	server.run(c.t, far, alpn, true)
	client.run(c.t, near, alpn, false)
	pass(100 * time.Millisecond)
	return near
}

func (c *chain) connect(alpn string) (client, server core.Conn) {
	at := fmt.Sprintf("10.0.0.%d:443", len(c.hosts)+1)
	l, err := transport.Listen(c.net.Host(at, simlink.Line{}), transport.ListenConfig{
		ALPNs: []string{alpn}, TLS: &tls.Config{Certificates: []tls.Certificate{c.cert}}, Congestion: transport.CongestionDelay,
	})
	check(c.t, err)
	accepted := make(chan core.Conn)
	var serving sync.WaitGroup
	serving.Go(func() {
		_ = l.Serve(c.t.Context(), func(ctx context.Context, in *transport.Incoming) { // it ends with the test
			accepted <- in.Conn
			<-ctx.Done()
		})
	})
	h := c.net.Host(fmt.Sprintf("10.0.1.%d:1", len(c.hosts)+1), shortLine)
	c.hosts = append(c.hosts, h)
	d, err := transport.Dial(c.t.Context(), c.scheme+"://"+at, transport.DialConfig{
		ALPNs: []string{alpn}, WebSocketDelay: -1, Congestion: transport.CongestionDelay,
		TLS:    &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}},
		Listen: func(string) (net.PacketConn, error) { return h, nil },
	})
	check(c.t, err)
	c.t.Cleanup(func() { d.Conn.Close(core.CodeNoError, ""); serving.Wait() })
	return d.Conn, <-accepted
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (c *chain) speak(at *side, v moqt.Version) *speaker {
	client, server := c.connect(v.ALPN())
	s, _ := speakOver(c.t, client, server, v, at, c.setup)
	pass(50 * time.Millisecond)
	return s
}

// publish offers a track to the first relay.
func (c *chain) publish(v moqt.Version, ps moqt.Properties) *sender {
	s := c.speak(c.relays[0], v)
	s.ask(func(id uint64) moqt.Message {
		return moqt.Publish{RequestID: id, Track: cameraTrack, Alias: 7, Properties: ps, Params: moqt.Params{Forward: moqt.Some(true)}}
	})
	pass(time.Second)
	return &sender{speaker: s, open: make(map[[2]uint64]*subgroup)}
}

// view subscribes at the last relay.
func (c *chain) view(v moqt.Version, p moqt.Params) *receiver {
	r := &receiver{speaker: c.speak(c.last(), v)}
	go r.receiveDatagrams()
	r.ask(func(id uint64) moqt.Message { return moqt.Subscribe{RequestID: id, Track: cameraTrack, Params: p} })
	pass(3 * time.Second)
	for _, m := range r.answers() {
		if ok, is := m.(moqt.SubscribeOK); is {
			r.ok = ok
			return r
		}
	}
	c.t.Fatalf("the subscription is answered with %+v", r.answers())
	return nil
}

// viewFrames subscribes there over moq-lite.
func (c *chain) viewFrames() *moq.Subscription {
	viewer := newSide(c.t, 99)
	c.link(viewer, c.last(), defaultLink)
	sub := viewer.subscribe(c.t, moq.SubscribeOptions{MaxAge: time.Minute})
	pass(200 * time.Millisecond)
	return sub
}

// fetch returns the objects of a group from a relay, and whether the stream ended with FIN.
func (c *chain) fetch(at *side, v moqt.Version, group, first uint64) (list []item, fin bool) {
	only := between(group, group)
	only.Start.Object = first
	return c.fetchRange(at, v, only, moqt.Params{}).fetchedObjects(moqt.Ascending)
}

// item is an object with all that a relay must preserve.
type item struct {
	group, subgroup, id uint64
	priority            uint8
	status              moqt.Status
	datagram, endsGroup bool   // the latter is the flag of its stream or datagram
	properties          string // as draft 22 encodes them
	payload             string
}

func (o item) String() string {
	return fmt.Sprintf("{%d/%d/%d priority %d status %d datagram %t end %t properties %.24x payload %.8q}",
		o.group, o.subgroup, o.id, o.priority, o.status, o.datagram, o.endsGroup, o.properties, o.payload)
}

func encoded(ps ...moqt.Property) string {
	return string(moqt.Properties(ps).Append(nil, moqt.Draft22))
}

func (s *speaker) recode(block []byte, from, to moqt.Version) []byte {
	var ps moqt.Properties
	r := moqt.ReadProperties(block, from)
	for p, ok := r.Next(); ok; p, ok = r.Next() {
		ps = append(ps, p)
	}
	check(s.t, r.Err())
	return ps.Append(nil, to)
}

func (s *speaker) canonical(block []byte) string { return string(s.recode(block, s.v, moqt.Draft22)) }

// sender is a publisher.
type sender struct {
	*speaker
	open   map[[2]uint64]*subgroup
	opened uint64
}

// send sends an object in a datagram, or on the stream of its subgroup.
func (s *sender) send(o item) { s.sendPart(o, len(o.payload)) }

// sendPart leaves out the payload after n bytes.
func (s *sender) sendPart(o item, n int) {
	block := s.recode([]byte(o.properties), moqt.Draft22, s.v)
	priority := moqt.Optional[uint8]{V: o.priority, OK: o.priority != moqt.DefaultPriority}
	if o.datagram {
		check(s.t, s.conn.SendDatagram(moqt.Datagram{
			Alias: 7, Group: o.group, Object: o.id, Priority: priority, EndOfGroup: o.endsGroup,
			Properties: block, Status: o.status, Payload: []byte(o.payload),
		}.Append(nil, s.v)))
		return
	}
	var b []byte
	g := s.streamOf(o)
	if g == nil {
		stream, err := s.conn.OpenUniStream()
		check(s.t, err)
		g = &subgroup{stream: stream}
		s.open[[2]uint64{o.group, o.subgroup}] = g
		s.opened++
		h := moqt.SubgroupHeader{Alias: 7, Group: o.group, Priority: priority, Properties: true, EndOfGroup: o.endsGroup, FirstObject: true}
		switch o.subgroup {
		case 0:
		case o.id:
			h.SubgroupID = moqt.SubgroupOfObject
		default:
			h.SubgroupID, h.Subgroup = moqt.SubgroupExplicit, o.subgroup
		}
		b = h.Append(b, s.v)
	}
	b = moqt.Object{Delta: o.id - g.next, Properties: block, Size: uint64(len(o.payload)), Status: o.status}.Append(b, s.v, true)
	g.next = o.id + 1
	check(s.t, g.stream.TryWrite(append(b, o.payload[:n]...)))
}

func (s *sender) streamOf(o item) *subgroup { return s.open[[2]uint64{o.group, o.subgroup}] }

// sendLast also ends the stream.
func (s *sender) sendLast(o item) {
	if s.send(o); !o.datagram {
		check(s.t, s.streamOf(o).stream.Close())
	}
}

// receiver is a viewer.
type receiver struct {
	*speaker
	ok moqt.SubscribeOK

	mu        sync.Mutex
	datagrams [][]byte
}

func (r *receiver) receiveDatagrams() {
	for {
		b, err := r.conn.ReceiveDatagram(r.t.Context())
		if err != nil {
			return
		}
		r.mu.Lock()
		r.datagrams = append(r.datagrams, b)
		r.mu.Unlock()
	}
}

// objects returns the whole objects so far, by group and id.
func (r *receiver) objects() (list []item) {
	for _, s := range r.subgroups() {
		list = append(list, s.objects...)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, b := range r.datagrams {
		m, err := moqt.DecodeDatagram(b, r.v)
		check(r.t, err)
		list = append(list, item{
			group: m.Group, id: m.Object, priority: m.Priority.V, status: m.Status, datagram: true, endsGroup: m.EndOfGroup,
			properties: r.canonical(m.Properties), payload: string(m.Payload),
		})
	}
	return inOrder(list)
}

func inOrder(list []item) []item {
	return slices.SortedFunc(slices.Values(list), func(a, b item) int { return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.id, b.id)) })
}

// received is a subgroup stream.
type received struct {
	moqt.SubgroupHeader
	objects   []item
	fin, over bool
}

func (s *speaker) subgroups() (list []received) {
	synctest.Wait()
	for _, stream := range s.unis {
		b := stream.said.Bytes()
		h, n, err := moqt.ParseSubgroupHeader(b, s.v)
		if err != nil || n == 0 {
			continue // the setup or a fetch
		}
		got := received{SubgroupHeader: h, fin: stream.fin.Load(), over: stream.over.Load()}
		for next, b := uint64(0), b[n:]; ; {
			o, n, err := moqt.ParseObject(b, s.v, h.Properties)
			check(s.t, err)
			if n == 0 || uint64(len(b)-n) < o.Size {
				break
			}
			got.objects = append(got.objects, item{
				group: h.Group, subgroup: h.Subgroup, id: next + o.Delta, priority: h.Priority.V, status: o.Status,
				endsGroup: h.EndOfGroup, properties: s.canonical(o.Properties), payload: string(b[n : n+int(o.Size)]),
			})
			next, b = next+o.Delta+1, b[n+int(o.Size):]
		}
		list = append(list, got)
	}
	return list
}

func sameObjects(t *testing.T, who string, got, want []item) {
	t.Helper()
	for i := range max(len(got), len(want)) {
		if i >= min(len(got), len(want)) || got[i] != want[i] {
			t.Errorf("%s gets %d objects, want %d; the first difference is\n%v, want\n%v",
				who, len(got), len(want), got[i:min(i+1, len(got))], want[i:min(i+1, len(want))])
			return
		}
	}
}
