package simmesh

import (
	"bytes"
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// fetchLog has the groups that relays have fetched from a publisher since the last sample, while they knew the track to have
// unused numbers. It leaves out MoQ Transport, where a fetch is a range that may well include such numbers.
type fetchLog struct {
	mu      sync.Mutex
	fetches []groupFetch
}

type groupFetch struct {
	trackID
	number uint64
	by     *Relay
	at     time.Time
}

// inspectFetches demands that no relay asks a publisher for a number that it has declared unused. A hole of one number is exempt:
// if its declaration is lost with a route, it looks like a single missing group.
func (j *judge) inspectFetches(p *scriptPublisher) {
	p.fetched.mu.Lock()
	fetches := p.fetched.fetches
	p.fetched.fetches = nil
	p.fetched.mu.Unlock()
	for _, f := range fetches {
		w := p.writers[f.trackID]
		next, used := w.numbers.Index(f.number)
		if !used && w.numbers.Unused(next) > 1 && p.sentAt(f.trackID, int(next)*w.groupSize) < f.at.Sub(j.zero) {
			j.fail(UnusedFetch, "%s asks P%d for %d of %s/%s, an unused number before group %d", f.by.name, p.index, f.number, f.path, f.name, next)
		}
	}
}

// tap returns a relay's end of a connection that adds its fetches to the log.
func (l *fetchLog) tap(r *Relay, c session.Conn, alpn string) session.Conn {
	for v := lite.V05; v <= lite.V06; v++ {
		if v.ALPN() == alpn {
			return tappedConn{c, c.(holder), l, r, v}
		}
	}
	return c
}

type tappedConn struct {
	session.Conn
	holder
	log   *fetchLog
	relay *Relay
	v     lite.Version
}

// Ping implements [core.Pinger].
func (c tappedConn) Ping() bool { return core.Ping(c.Conn) }

// OpenStream opens a stream for a request.
func (c tappedConn) OpenStream(ctx context.Context) (session.Stream, error) {
	s, err := c.Conn.OpenStream(ctx)
	if err != nil {
		return nil, err
	}
	return &tappedStream{Stream: s, c: c}, nil
}

func (c tappedConn) note(request []byte) {
	id, number, ok := decodeFetch(request, c.v)
	if !ok {
		return
	}
	b, _, err := c.relay.origin.Find(id.path, moq.Reader{})
	if err != nil {
		return
	}
	t, err := b.Hold(moq.TrackKey{Name: id.name}) // the fetch holds it already
	if err != nil {
		return
	}
	defer t.Drop()
	if t.HasUnused() {
		c.log.mu.Lock()
		defer c.log.mu.Unlock()
		c.log.fetches = append(c.log.fetches, groupFetch{id, number, c.relay, time.Now()})
	}
}

// fetchNeighbours is the stream type of a FETCH that also asks for the unused numbers around its group.
const fetchNeighbours = 0x2d75

// decodeFetch returns the group that a request fetches, if it is a FETCH.
func decodeFetch(request []byte, v lite.Version) (id trackID, number uint64, ok bool) {
	r := bytes.NewReader(request)
	kind, _ := v.Encoding().ReadVarint(r) // ReadBody fails, too
	body, err := lite.ReadBody(r, v, nil)
	if err != nil || lite.BidiStream(kind) != lite.StreamFetch && kind != fetchNeighbours {
		return id, 0, false
	}
	m, err := lite.DecodeFetch(body, v)
	return trackID{m.Broadcast, m.Track}, m.Group, err == nil
}

type tappedStream struct {
	session.Stream
	c     tappedConn
	begun bool
}

// Write looks at the request, which is written first and in one piece.
func (s *tappedStream) Write(p []byte) (int, error) {
	if !s.begun {
		s.begun = true
		s.c.note(p)
	}
	return s.Stream.Write(p)
}
