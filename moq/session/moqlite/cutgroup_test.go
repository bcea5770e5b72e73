package moqlite_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/moqlite"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// lateConn reports its end on request streams first, and on group streams a second later.
type lateConn struct{ *fakeConn }

func (c lateConn) AcceptUniStream(ctx context.Context) (core.ReceiveStream, error) {
	s, err := c.fakeConn.AcceptUniStream(ctx)
	if err != nil {
		return nil, err
	}
	return &lateStream{s, c, make(chan core.StreamCode, 1)}, nil
}

type lateStream struct {
	core.ReceiveStream
	c     lateConn
	stopc chan core.StreamCode
}

func (s *lateStream) Read(p []byte) (int, error) {
	n, err := s.ReceiveStream.Read(p)
	if err == nil || s.c.Context().Err() == nil {
		return n, err
	}
	select {
	case code := <-s.stopc:
		return n, &core.StreamError{Code: code, Coded: true}
	case <-time.After(time.Second):
		return n, err
	}
}

func (s *lateStream) Stop(code core.StreamCode) {
	select {
	case s.stopc <- code:
	default:
	}
	s.ReceiveStream.Stop(code)
}

// TestGroupsGoOnOverAnotherSession: when a session breaks, unfinished groups continue over another
// session with the same publisher, whichever stream reports the end first. The publisher does not
// see them as cancelled.
func TestGroupsGoOnOverAnotherSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &mesh{publisher: newSide(1), relay: newSide(3)}
		m.relay.keep(t)
		join(t, lite.V06, m.publisher, m.relay)
		m.b = moq.NewBroadcast(m.publisher.origin.Cache(), nil)
		m.publisher.origin.Publish(camera, m.b)
		w := m.create(t)
		synctest.Wait()
		there, here := newFakeConns()
		conf := m.relay.conf
		conf.Server, conf.Version = true, lite.V06
		go func() {
			if s, err := moqlite.Handshake(t.Context(), lateConn{here}, conf); err == nil {
				s.Run(context.Background(), m.relay.access)
			}
		}()
		m.publisher.run(t, there, lite.V06, false) // the newest one serves
		synctest.Wait()
		s := m.relay.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second})
		g, err := w.Group(0)
		if err != nil {
			t.Fatal(err)
		}
		g.WriteFrame(moq.Frame{Payload: []byte("a")})
		synctest.Wait()
		r, ok := s.Next()
		if !ok {
			t.Fatal("no group")
		}
		there.Close(core.CodeInternal, "")
		time.Sleep(2 * time.Second)
		g.WriteFrame(moq.Frame{Payload: []byte("b")})
		g.Close()
		synctest.Wait()
		if got := text(&r); got != "ab" || r.Err() != nil {
			t.Errorf("read %q, %v, want the whole group", got, r.Err())
		}
	})
}
