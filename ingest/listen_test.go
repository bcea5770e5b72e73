package ingest

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	srt "github.com/datarhei/gosrt"

	"github.com/moqmesh/moqmesh/internal/media/rtmpchunk"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestRTMPRefusal: the reason comes on the stream of the publish command, and the encoder has time to close first.
func TestRTMPRefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		go func() { _ = new(Server).takeRTMP(t.Context(), theirs, nil) }()
		go func() { _, _ = ours.Write(slices.Concat(handshake, prelude("cam"))) }()
		began := time.Now()
		got, _ := io.ReadAll(ours)
		if !bytes.Contains(got, []byte("\x14\x01\x00\x00\x00\x02\x00\x08onStatus")) || time.Since(began) != lingerTime {
			t.Errorf("closed after %v, want %v and onStatus on stream 1 in %q", time.Since(began), lingerTime, got[rtmpchunk.Handshake:])
		}
	})
}

// TestRTMPWrongScheme: an encoder at the port of the other scheme is told which one this port takes.
func TestRTMPWrongScheme(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(server net.Conn, want string) {
			if err := new(Server).takeRTMP(t.Context(), server, nil); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %q", err, want)
			}
		}
		plain, server := net.Pipe()
		go func() { _, _ = plain.Write(handshake) }()
		check(tls.Server(server, new(tls.Config)), "use rtmps://")
		secure, server := net.Pipe()
		go func() { _ = tls.Client(secure, &tls.Config{ServerName: "localhost"}).Handshake() }()
		check(server, "use rtmp://")
	})
}

// srtRequest is a caller that is never accepted.
type srtRequest struct {
	srt.ConnRequest
	id string
}

func (r srtRequest) StreamId() string         { return r.id } //nolint:staticcheck // the library names it so
func (srtRequest) IsEncrypted() bool          { return false }
func (srtRequest) RemoteAddr() net.Addr       { return host(1) }
func (srtRequest) Reject(srt.RejectionReason) {}

// TestOddStreamID: the refusal says what to do without a stream id, and about a long one. The setting stands in for none.
func TestOddStreamID(t *testing.T) {
	for _, tc := range [][3]string{{"", "", "set srt_stream_id"}, {"", "sk_1", errNoAPI.Error()}, {strings.Repeat("a", 512), "sk_1", "512 bytes"}} {
		s := &Server{cfg: Config{SRTStreamID: tc[1]}}
		if err := s.takeSRT(t.Context(), srtRequest{id: tc[0]}, nil); err == nil || !strings.Contains(err.Error(), tc[2]) {
			t.Errorf("%q: %v", tc, err)
		}
	}
}

// start runs an ingest until the test ends.
func start(t *testing.T, cfg Config) (*Server, *testlog.Log) {
	t.Helper()
	log := new(testlog.Log)
	s, err := New(t.Context(), cfg, log.Logger())
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := s.Run(ctx); err != nil || ctx.Err() == nil {
			t.Errorf("the ingest has ended with %v", err)
		}
	})
	t.Cleanup(running.Wait)
	t.Cleanup(stop)
	return s, log
}

func awaitLog(t *testing.T, log *testlog.Log, text string) {
	t.Helper()
	testproc.Eventually(t, "the log has "+text, func() error {
		if log.Count(text) == 0 {
			return testproc.ErrNotYet
		}
		return nil
	})
}

// TestRelayIsTried: a relay whose certificate is not trusted is named at the start, and the ingest stays.
func TestRelayIsTried(t *testing.T) {
	_, log := start(t, Config{Connect: startRelay(t.Context(), t) + "/?jwt=secret", RTMP: "127.0.0.1:0"})
	awaitLog(t, log, "relay cannot be used now")
	if log.Count("secret") > 0 {
		t.Errorf("the token is in the log:\n%s", log)
	}
}
