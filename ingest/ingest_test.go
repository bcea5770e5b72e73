package ingest

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/bluenviron/gortmplib/pkg/message"
	srt "github.com/datarhei/gosrt"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/relay"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// newServer is an ingest without listeners, at a relay where everybody may publish.
func newServer(t *testing.T) *Server {
	t.Helper()
	s, err := New(t.Context(), Config{Connect: startRelay(t.Context(), t), TLS: TLS{Insecure: true}}, new(testlog.Log).Logger())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// startRelay runs such a relay until ctx ends, and returns its URL.
func startRelay(ctx context.Context, t *testing.T) string {
	t.Helper()
	return startRelayWith(ctx, t, "--auth-public **")
}

func startRelayWith(ctx context.Context, t *testing.T, flags string) string {
	t.Helper()
	args := strings.Fields("--listen 127.0.0.1:0 --listen-tls-generate 127.0.0.1 --admission=false " + flags)
	cfg, _, err := conf.Load(args, func(string) (string, bool) { return "", false }, os.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	r, err := relay.New(cfg, relay.Options{})
	if err == nil {
		err = r.Listen(ctx)
	}
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { _ = r.Run(ctx, ctx) })
	t.Cleanup(running.Wait)
	return "moqt://" + r.Addrs()["quic"].String()
}

func host(last byte) net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, last), Port: 1} }

// TestTakeover: an encoder replaces itself. A stranger does not, even where no token is needed.
func TestTakeover(t *testing.T) {
	s := newServer(t)
	replaced := false
	first, err := s.open(t.Context(), "cam", "", 0, host(1), func() { replaced = true })
	if err != nil {
		t.Fatal(err)
	}
	for token, from := range map[string]net.Addr{"": host(2), "another": host(1)} {
		if _, err := s.open(t.Context(), "cam", token, 0, from, func() {}); !errors.Is(err, errTaken) || replaced {
			t.Errorf("token %q from %v: %v, want %v", token, from, err, errTaken)
		}
	}
	second, err := s.open(t.Context(), "cam", "", 0, host(1), func() {})
	if err != nil || !replaced || second.b != first.b {
		t.Fatalf("reconnect: %v, replaced: %v, want the same broadcast", err, replaced)
	}
	s.finish(second)
}

// TestRefusedAttemptHoldsNoName: an encoder that keeps trying a wrong token does not lock out the owner.
func TestRefusedAttemptHoldsNoName(t *testing.T) {
	s := newServer(t)
	stranger := s.claim(&broadcast{at: s.cfg.Connect + "/cam", credential: "wrong", ready: make(chan struct{}), err: errKey})
	go close(stranger.ready)
	e, err := s.open(t.Context(), "cam", "", 0, host(1), func() {})
	if err != nil {
		t.Fatal(err)
	}
	s.finish(e)
}

// TestSecretIsNoName: what was pasted in place of the name is not published, which would show it to viewers and in logs.
func TestSecretIsNoName(t *testing.T) {
	s := newServer(t)
	const jwt = "eyJhbGciOiJIUzI1NiJ9.eyJyb290IjoiIn0.c2lnbmF0dXJlLW9mLXRoaXMtdG9rZW4"
	for _, name := range []string{jwt, "cam/" + jwt, "cam.hang&token=" + jwt, "live/sk_abcdefghijklmnopqrstuvwxyz"} {
		if _, err := s.open(t.Context(), name, "", 0, host(1), func() {}); !errors.Is(err, errSecretName) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestFaultEndsOneSession: a false chunk size and a panic end their sessions, and another encoder's frames still arrive.
func TestFaultEndsOneSession(t *testing.T) {
	s := newServer(t)
	defer s.endAll()
	ctx, cancel := context.WithCancel(t.Context())
	var good, bad sync.WaitGroup
	defer good.Wait()
	defer cancel()
	connect := func(conns *sync.WaitGroup, name string) net.Conn {
		ours, theirs := net.Pipe()
		s.serve(ctx, conns, "rtmp", host(1), func(ctx context.Context, admitted func()) error { return s.takeRTMP(ctx, theirs, admitted) })
		conns.Go(func() { io.Copy(io.Discard, ours) })
		ours.Write(slices.Concat(handshake, prelude(name), video(0, videoConfig), video(0, videoFrame+idr(1))))
		return ours
	}
	encoder := connect(&good, "good")
	_, _ = connect(&bad, "bad").Write(chunks(message.TypeSetChunkSize, 0, word(0)))
	s.serve(ctx, &bad, "srt", host(2), func(context.Context, func()) error { panic("a bug in a parser") })
	bad.Wait()
	if _, err := encoder.Write(video(40, videoFrame+idr(1))); err != nil {
		t.Fatal(err)
	}
	b := s.claim(&broadcast{at: s.cfg.Connect + "/good"}).up.b
	for f, err := range client.Frames(ctx, b, moq.TrackKey{Name: "video"}, moq.SubscribeOptions{}) {
		if err != nil {
			t.Fatal(err)
		}
		if f.Group == 2 {
			return
		}
	}
	t.Error("the broadcast has ended")
}

// fakeSRT is a connection whose receive buffer only grows.
type fakeSRT struct{ srt.Conn }

func (fakeSRT) Stats(s *srt.Statistics) { s.Instantaneous.PktRecvBuf += 1000 }

func TestSRTBufferLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if err := watchSRT(t.Context(), fakeSRT{}, nil); !errors.Is(err, errSRTBuffer) {
			t.Errorf("%v, want %v", err, errSRTBuffer)
		}
	})
}

// The grant reaches below the name, so the relay takes the session, and would drop its announcement.
func TestNameThatOnlyBeginsTheGrant(t *testing.T) {
	s, err := New(t.Context(), Config{Connect: startRelayWith(t.Context(), t, "--auth-public cam/*"), TLS: TLS{Insecure: true}}, new(testlog.Log).Logger())
	if err != nil {
		t.Fatal(err)
	}
	defer s.endAll()
	_, err = s.open(t.Context(), "cam", "", 0, host(1), func() {})
	if status, _ := refusal(err); status != http.StatusForbidden {
		t.Errorf("%v, want a refusal of the name", err)
	}
}
