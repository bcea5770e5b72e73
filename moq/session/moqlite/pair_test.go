package moqlite_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/session/moqlite"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// side is one end of a session: an origin and what the peer may do there.
type side struct {
	origin   *moq.Origin
	access   core.Access
	conf     core.Config
	counters *core.Counters
}

func newSide(id uint64) *side {
	s := &side{origin: moq.NewOrigin(id, moq.NewCache(0)), counters: new(core.Counters)}
	s.access.Origin = s.origin
	s.conf.Setup.Hop = id
	return s
}

// running is a running session.
type running struct {
	*moqlite.Session
	conn  *fakeConn
	ended chan error
}

// run starts one end.
func (s *side) run(t *testing.T, c *fakeConn, v lite.Version, server bool) *running {
	r := &running{conn: c, ended: make(chan error, 1)}
	conf := s.conf
	conf.Version, conf.Server, conf.Counters = v, server, s.counters
	if !v.HasSetup() && v < lite.V03 {
		conf.Version, conf.Legacy = 0, []lite.Version{v}
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		var err error
		r.Session, err = moqlite.Handshake(ctx, c, conf)
		cancel()
		if err != nil {
			r.ended <- err
			return
		}
		r.ended <- r.Run(context.Background(), s.access)
	}()
	t.Cleanup(func() { c.Close(core.CodeNoError, "") })
	return r
}

// keep runs session.Keep for the side until the test ends.
func (s *side) keep(t *testing.T) {
	ctx, stop := context.WithCancel(context.Background())
	t.Cleanup(stop)
	go session.Keep(ctx, s.origin)
}

// join connects two sides.
func join(t *testing.T, v lite.Version, client, server *side) (c, s *running) {
	t.Helper()
	cc, sc := newFakeConns()
	s = server.run(t, sc, v, true)
	c = client.run(t, cc, v, false)
	synctest.Wait()
	if c.Session == nil || s.Session == nil {
		t.Fatalf("no session on %v", v)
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

func newMesh(t *testing.T, v lite.Version) *mesh {
	t.Helper()
	m := &mesh{publisher: newSide(1), relay: newSide(3), viewer: newSide(2)}
	m.up, _ = join(t, v, m.publisher, m.relay)
	m.down, _ = join(t, v, m.viewer, m.relay)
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

// remote returns the publisher's broadcast as a side sees it.
func (s *side) remote(t *testing.T) *moq.Broadcast {
	t.Helper()
	return sessiontest.Find(t, s.origin)
}

func (s *side) subscribe(t *testing.T, o moq.SubscribeOptions) *moq.Subscription {
	t.Helper()
	return sessiontest.Subscribe(t, s.origin, o)
}

var write, groups, text = sessiontest.Write, sessiontest.Groups, sessiontest.Text

// sorted sorts groups, which can arrive in any order.
func sorted(list []string) []string {
	slices.Sort(list)
	return list
}

// eachVersion runs f in a bubble for every version from the given one on.
func eachVersion(t *testing.T, from lite.Version, f func(*testing.T, lite.Version)) {
	t.Helper()
	versionsUpTo(t, from, lite.V07, f)
}

// eachVersionTo06 is eachVersion for a test that speaks the messages of those versions itself.
func eachVersionTo06(t *testing.T, from lite.Version, f func(*testing.T, lite.Version)) {
	t.Helper()
	versionsUpTo(t, from, lite.V06, f)
}

func versionsUpTo(t *testing.T, from, to lite.Version, f func(*testing.T, lite.Version)) {
	t.Helper()
	for v := from; v <= to; v++ {
		t.Run(v.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { f(t, v) })
		})
	}
}
