package peering

import (
	"errors"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/transport/qmux"
	"github.com/moqmesh/moqmesh/moq/transport/socket"
)

// scarce is a session whose peer allows two streams.
type scarce struct {
	*Peer
	t   *testing.T
	far *qmux.Conn
	log strings.Builder
}

func newScarce(t *testing.T) *scarce {
	a, b := net.Pipe()
	near := socket.New(a, qmux.Config{Client: true})
	s := &scarce{Peer: new(Peer), t: t, far: socket.New(b, qmux.Config{MaxStreams: 2})}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = near.Run(t.Context()) })
	running.Go(func() { _ = s.far.Run(t.Context()) })
	if err := near.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Init(near, near, core.Config{Log: slog.New(slog.NewTextHandler(&s.log, nil))})
	return s
}

// open makes a request, and returns its stream at both ends.
func (s *scarce) open(span Span) (near, far core.Stream) {
	near, err := s.OpenRequest(s.t.Context(), span)
	if err == nil {
		_, err = near.Write([]byte{0})
	}
	if err == nil {
		far, err = s.far.AcceptStream(s.t.Context())
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return near, far
}

// refusedAfter returns how long it takes until a subscription is refused.
func (s *scarce) refusedAfter() time.Duration {
	began := time.Now()
	if _, err := s.OpenRequest(s.t.Context(), Lasting); !errors.Is(err, ErrNoStream) {
		s.t.Errorf("request without a stream: %v", err)
	}
	return time.Since(began)
}

func abandon(s core.Stream) {
	s.Reset(core.StreamCancelled)
	s.Stop(core.StreamCancelled)
}

// When subscriptions take all streams, requests are refused without a wait. Each is counted, and the first is logged.
func TestRequestIsRefusedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScarce(t)
		s.open(Lasting)
		s.open(Lasting)
		if waited := s.refusedAfter() + s.refusedAfter(); waited > 0 {
			t.Errorf("refused after %v", waited)
		}
		if n := s.Counters().Limited.Of(limitPeerStreams); n != 2 || strings.Count(s.log.String(), "\n") != 1 {
			t.Errorf("%d refusals counted, with this log: %s", n, &s.log)
		}
	})
}

// One subscription waits for the stream of a slow answer, and the next is refused meanwhile.
func TestRequestWaitsForABriefOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScarce(t)
		s.open(Lasting)
		near, far := s.open(Brief)
		time.AfterFunc(3*time.Second, func() {
			if waited := s.refusedAfter(); waited > 0 {
				t.Errorf("refused after %v", waited)
			}
			abandon(near)
			abandon(far)
		})
		s.open(Lasting)
	})
}

// The stream of a subscription that has ended is waited for, but not for long if the peer keeps it.
func TestRequestWaitsBrieflyForCredit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScarce(t)
		kept, _ := s.open(Lasting)
		near, far := s.open(Lasting)
		abandon(near)
		time.AfterFunc(returnTime/2, func() { abandon(far) })
		synctest.Wait()
		s.open(Lasting)
		abandon(kept)
		synctest.Wait()
		if waited := s.refusedAfter(); waited > 2*returnTime {
			t.Errorf("refused after %v", waited)
		}
	})
}
