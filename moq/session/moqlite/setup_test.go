package moqlite_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/moqlite"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestSlowSetup: a peer that never completes its SETUP times out. That is not a protocol violation:
// the session is closed with the code for timeouts and counted as one.
func TestSlowSetup(t *testing.T) {
	for _, tt := range []struct {
		name   string
		server bool // the end under test
		v      lite.Version
		begin  func(t *testing.T, peer *fakeConn)
	}{
		{"client on 01", true, lite.V01, func(t *testing.T, peer *fakeConn) { ask(t, peer, []byte{0x20, 0}) }},
		{"client on 06", true, lite.V06, beginSetup},
		{"server on 06", false, lite.V06, beginSetup},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				peer, conn := newFakeConns()
				s := newSide(3)
				r := s.run(t, conn, tt.v, tt.server)
				tt.begin(t, peer)
				start := time.Now()
				<-r.ended
				if took := time.Since(start); took != 10*time.Second {
					t.Errorf("the session ended after %v, want 10s", took)
				}
				var closed *core.CloseError
				if err := context.Cause(peer.ctx); !errors.As(err, &closed) || closed.Code != core.CodeControlTimeout {
					t.Errorf("the peer is told %v, want %v", err, core.CodeControlTimeout)
				}
				if v, n := s.counters.Violations.Load(), s.counters.TimedOut.Load(); v != 0 || n != 1 {
					t.Errorf("counted %d violations and %d timeouts, want one timeout", v, n)
				}
			})
		})
	}
}

// beginSetup sends only the length of a SETUP.
func beginSetup(t *testing.T, peer *fakeConn) {
	t.Helper()
	s, err := peer.OpenUniStream()
	if err != nil {
		t.Fatal(err)
	}
	s.Write([]byte{1, 9})
}

// TestSetupIsNotTaken: a peer that grants no credit times out as well, whichever side has to send
// first.
func TestSetupIsNotTaken(t *testing.T) {
	for _, v := range []lite.Version{lite.V01, lite.V06} {
		synctest.Test(t, func(t *testing.T) {
			_, conn := newFakeConns()
			conn.window = 0
			r := newSide(3).run(t, conn, v, false)
			time.Sleep(11 * time.Second)
			select {
			case err := <-r.ended:
				if !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("%v: the handshake ended with %v", v, err)
				}
			default:
				t.Errorf("%v: the handshake goes on", v)
			}
		})
	}
}

// hastyPeer is a connection whose peer stops each stream as soon as it has read one message, before the FIN is written.
// moq-net does so with SETUP.
type hastyPeer struct{ *fakeConn }

func (c hastyPeer) OpenUniStream() (core.SendStream, error) {
	s, err := c.fakeConn.OpenUniStream()
	return stoppedBeforeFIN{s}, err
}

func (c hastyPeer) OpenStream(ctx context.Context) (core.Stream, error) {
	s, err := c.fakeConn.OpenStream(ctx)
	return bidiStoppedBeforeFIN{s}, err
}

var errStopped = errors.New("close called for canceled stream")

type stoppedBeforeFIN struct{ core.SendStream }

func (stoppedBeforeFIN) Close() error { return errStopped }

type bidiStoppedBeforeFIN struct{ core.Stream }

func (bidiStoppedBeforeFIN) Close() error { return errStopped }

func TestPeerStopsStreamAfterItsMessage(t *testing.T) {
	conn, _ := newFakeConns()
	s, err := moqlite.Handshake(t.Context(), hastyPeer{conn}, core.Config{Version: lite.V06})
	if err != nil {
		t.Fatalf("SETUP: %v", err)
	}
	defer s.Close(core.CodeNoError, "")
	if err := s.Goaway(t.Context(), ""); err != nil {
		t.Errorf("GOAWAY: %v", err)
	}
}
