package ietf_test

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/transport/qmux"
	"github.com/moqmesh/moqmesh/moq/transport/socket"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// side is one end of a session: an origin and what the peer may do there.
type side struct {
	origin   *moq.Origin
	access   core.Access
	conf     core.Config
	counters *core.Counters
}

func newSide(t *testing.T, id uint64) *side {
	s := &side{origin: moq.NewOrigin(id, moq.NewCache(0)), counters: new(core.Counters)}
	s.access.Origin, s.conf.Setup.Hop = s.origin, id
	ctx, stop := context.WithCancel(context.Background())
	t.Cleanup(stop)
	go session.Keep(ctx, s.origin)
	return s
}

// pipe returns both ends of a connection in memory.
func pipe(t *testing.T) (client, server *qmux.Conn) {
	client, server, _ = cuttable(t)
	return client, server
}

// cuttable returns one that can break without notice.
func cuttable(t *testing.T) (client, server *qmux.Conn, cut func() error) {
	a, b := net.Pipe()
	client, server = socket.New(a, qmux.Config{Client: true}), socket.New(b, qmux.Config{})
	for _, c := range []*qmux.Conn{client, server} {
		done := make(chan struct{})
		go func() { defer close(done); c.Run(context.Background()) }()
		t.Cleanup(func() { c.Close(core.CodeNoError, ""); <-done })
	}
	return client, server, a.Close
}

// running is a running session.
type running struct {
	session.Engine
	ended chan error
}

// run starts one end, with the protocol of an ALPN.
func (s *side) run(t *testing.T, c core.Conn, alpn string, server bool) *running {
	r := &running{ended: make(chan error, 1)}
	conf := s.conf
	conf.Server, conf.Counters = server, s.counters
	offered := protocol.Versions{}
	if v, err := lite.ParseVersion(alpn); err == nil && v <= lite.V02 {
		alpn, offered.Lite = "", []lite.Version{v} // negotiated by SETUP
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		var err error
		r.Engine, err = session.Open(ctx, c, alpn, offered, conf)
		if err == nil {
			err = r.Run(context.Background(), s.access)
		}
		r.ended <- err
	}()
	return r
}

// join connects two sides.
func join(t *testing.T, alpn string, client, server *side) (c, s *running) {
	t.Helper()
	cc, sc := pipe(t)
	s = server.run(t, sc, alpn, true)
	c = client.run(t, cc, alpn, false)
	synctest.Wait()
	if c.Engine == nil || s.Engine == nil {
		t.Fatalf("no session of %s", alpn)
	}
	return c, s
}

// mesh is a publisher and a viewer with a relay between them.
type mesh struct {
	publisher, relay, viewer *side
	up, down                 *running // the clients' ends
	b                        *moq.Broadcast
	handle                   *moq.Announcement
}

const camera = sessiontest.Camera

// newMesh connects the publisher with one protocol and the viewer with another.
func newMesh(t *testing.T, up, down string) *mesh {
	t.Helper()
	m := &mesh{publisher: newSide(t, 1), relay: newSide(t, 3), viewer: newSide(t, 2)}
	m.up, _ = join(t, up, m.publisher, m.relay)
	m.down, _ = join(t, down, m.viewer, m.relay)
	m.b = moq.NewBroadcast(m.publisher.origin.Cache(), nil)
	m.handle = m.publisher.origin.Publish(camera, m.b)
	synctest.Wait()
	return m
}

// create adds the track "v" to the publisher's broadcast.
func (m *mesh) create(t *testing.T) *moq.TrackWriter {
	t.Helper()
	return sessiontest.Create(t, m.b)
}

// subscribe reads the track "v" of the camera.
func (s *side) subscribe(t *testing.T, o moq.SubscribeOptions) *moq.Subscription {
	t.Helper()
	return sessiontest.Subscribe(t, s.origin, o)
}

var write, groups = sessiontest.Write, sessiontest.Groups

// drafts has all supported drafts.
var drafts = protocol.Finished.Moqt

// eachDraft runs f in a bubble for every draft.
func eachDraft(t *testing.T, f func(t *testing.T, v moqt.Version)) {
	t.Helper()
	for _, v := range drafts {
		t.Run(v.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { f(t, v) })
		})
	}
}

var liteALPN = lite.V05.ALPN()
