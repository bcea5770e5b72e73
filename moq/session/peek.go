package session

import (
	"bytes"
	"context"
	"io"
	"slices"
	"sync"

	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// peek reads a client's SETUP, which both protocols encode alike, to see whether draft 14 is the
// first of its versions that we speak. The connection that it returns delivers the SETUP again, or
// the error.
func peek(ctx context.Context, conn Conn, cfg Config) (_ Conn, wants14 bool) {
	if peering.Ready(ctx, conn) != nil {
		return conn, false
	}
	stream, err := conn.AcceptStream(ctx)
	if err != nil {
		return conn, false
	}
	stop := context.AfterFunc(ctx, func() { stream.Stop(StreamCancelled) })
	defer stop()
	var read bytes.Buffer
	t, body, err := moqt.ReadMessage(wire.Unbuffered(io.TeeReader(stream, &read)), moqt.Draft14, nil)
	if err == nil {
		m, _ := moqt.Decode(t, body, moqt.Dialect{Version: moqt.Draft14})
		setup, _ := m.(moqt.Setup)
		for _, code := range setup.Versions {
			if code == moqt.Draft14.Code() {
				wants14 = true
				break
			}
			if slices.ContainsFunc(cfg.Legacy, func(v lite.Version) bool { return v.Code() == code }) {
				break
			}
		}
	}
	return &peeked{Conn: conn, first: &reread{stream, io.MultiReader(&read, stream)}}, wants14
}

// peeked is a connection whose first stream has already been accepted.
type peeked struct {
	Conn
	once  sync.Once
	first Stream
}

// AcceptStream returns the first stream again.
func (c *peeked) AcceptStream(ctx context.Context) (s Stream, err error) {
	c.once.Do(func() { s = c.first })
	if s != nil {
		return s, nil
	}
	return c.Conn.AcceptStream(ctx)
}

// reread is a stream that begins with what has already been read from it.
type reread struct {
	Stream
	all io.Reader
}

func (s *reread) Read(p []byte) (int, error) { return s.all.Read(p) }
