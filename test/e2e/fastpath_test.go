//go:build e2e

package e2e

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// fastPathIsOverridden: the environment decides whether connections use the fast path, see build/quic/README.md.
var fastPathIsOverridden = os.Getenv("QUIC_GO_FAST_PATH") != ""

// checkMostlyFast fails unless most acknowledgements were plain.
func checkMostlyFast(t *testing.T, counts map[string]uint64) {
	t.Helper()
	t.Log(counts)
	if counts["acknowledged"] <= counts["gap"]+counts["recovery"] {
		t.Errorf("the fast path counts %v", counts)
	}
}

// TestFastPathSetting: our player in Chromium stays on the fast path of a relay. With quic.fast_path = false it plays as well,
// and the fast path does nothing.
func TestFastPathSetting(t *testing.T) {
	t.Parallel()
	if fastPathIsOverridden {
		t.Skip("QUIC_GO_FAST_PATH overrides the setting")
	}
	checkMostlyFast(t, watchAndCount(t, true))
	counts := watchAndCount(t, false)
	if sent, listed := counts["sent"]; !listed || sent > 0 || counts["received"] > 0 {
		t.Errorf("turned off, the fast path counts %v", counts)
	}
}

var fastPathSeries = regexp.MustCompile(`(?m)^moqmesh_relay_fast_path_\w+\{\w+="(\w+)"\} (\S+)$`)

// watchAndCount plays a clip, and returns what the relay's fast path has counted, by label.
func watchAndCount(t *testing.T, fastPath bool) map[string]uint64 {
	t.Helper()
	b, internal := testbrowser.Shared(t), &testrelay.Relay{Addr: testproc.FreeAddr(t)}
	r := testrelay.Start(t, testrelay.Config{More: fmt.Sprintf("[internal]\nlisten = %q\n[quic]\nfast_path = %v\n", internal.Addr, fastPath)})
	// On a busy machine a WebSocket could win against WebTransport, and leave nothing to count.
	p := b.Open(t, "film", map[string]string{"src": r.URL("https") + publishClip(t, r), "certificate": r.Fingerprint, "without": "WebSocket"})
	p.Wait(t, "window.film && window.film().frames > 100", nil)

	metrics, err := internal.Get("/metrics")
	if err != nil {
		t.Fatal(err)
	}
	counts := make(map[string]uint64)
	for _, match := range fastPathSeries.FindAllStringSubmatch(metrics, -1) {
		n, err := strconv.ParseFloat(match[2], 64)
		if err != nil {
			t.Fatal(err)
		}
		counts[match[1]] = uint64(n)
	}
	return counts
}

// TestBrowsersOnTheFastPath: Chromium and Firefox get every byte over WebTransport, also with loss, and on a good path they
// mostly stay on the fast path. The counts are those of this process, so the test runs alone.
func TestBrowsersOnTheFastPath(t *testing.T) {
	for name, b := range map[string]*testbrowser.Browser{"Chromium": testbrowser.Shared(t), "Firefox": testbrowser.Firefox(t)} {
		for _, loss := range []float64{0, 0.03} {
			t.Run(fmt.Sprint(name, "/loss=", loss), func(t *testing.T) {
				before := fastPathCounts()
				addr, fingerprint := serveStreams(t)
				path := netpath.Shape{Delay: 10 * time.Millisecond, Loss: loss}
				proxy := testrelay.StartProxy(t, udpproxy.Config{Server: addr, Up: path, Down: path})
				p := b.Open(t, "streams", map[string]string{"url": "https://" + proxy.Addr(), "hash": fingerprint, "count": fmt.Sprint(sentStreams)})
				p.Wait(t, "window.result", nil)
				expect(t, p, "window.result", "all bytes are right")

				counts := fastPathCounts()
				for name := range counts {
					counts[name] -= before[name]
				}
				if loss == 0 && !fastPathIsOverridden {
					checkMostlyFast(t, counts)
				}
			})
		}
	}
}

func fastPathCounts() map[string]uint64 {
	counts, exits := transport.FastPathCounts()
	for reason, n := range exits {
		counts[reason] = n
	}
	return counts
}

const sentStreams = 150

// streamBytes returns what pages/streams.js expects of a stream: small ones like audio, and every third like video.
func streamBytes(n int) []byte {
	b := make([]byte, 200+n)
	if n%3 == 0 {
		b = make([]byte, 200*n+200)
	}
	for i := range b {
		b[i] = byte(n + 7*i + i>>8)
	}
	return b
}

// serveStreams starts a WebTransport server that sends each session the same streams, at the pace of media.
func serveStreams(t *testing.T) (addr, fingerprint string) {
	t.Helper()
	certPEM, keyPEM, err := certs.SelfSigned([]string{"localhost"}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	cert, certErr := tls.X509KeyPair(certPEM, keyPEM)
	pc, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err := errors.Join(certErr, err); err != nil {
		t.Fatal(err)
	}
	l, err := transport.Listen(pc, transport.ListenConfig{TLS: &tls.Config{Certificates: []tls.Certificate{cert}}})
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	t.Cleanup(serving.Wait)
	serving.Go(func() {
		_ = l.Serve(t.Context(), func(ctx context.Context, in *transport.Incoming) { // it fails only by ending
			defer in.Conn.Close(core.CodeNoError, "")
			pace := time.NewTicker(15 * time.Millisecond)
			defer pace.Stop()
			for n := 0; n < sentStreams && ctx.Err() == nil; <-pace.C {
				switch err := sendStream(in.Conn, streamBytes(n)); {
				case err == nil:
					n++
				case !errors.Is(err, core.ErrNoCredit):
					t.Errorf("stream %d: %v", n, err)
					return
				}
			}
			<-ctx.Done()
		})
	})
	return pc.LocalAddr().String(), certs.Fingerprint(cert.Certificate[0])
}

// sendStream sends a stream with the calls that a relay's sender makes.
func sendStream(conn core.Conn, data []byte) error {
	fast := conn.(interface {
		Hold()
		Flush()
		TrySendStream(head, body []byte, urgency int8) bool
	})
	fast.Hold()
	if fast.TrySendStream(nil, data, 3) {
		fast.Flush()
		return nil
	}
	s, err := conn.OpenUniStream()
	shared := err == nil && s.(interface{ TryWriteShared([]byte, func()) bool }).TryWriteShared(data, func() {})
	fast.Flush()
	if err == nil && !shared {
		_, err = s.Write(data)
	}
	if err != nil {
		return err
	}
	return s.Close()
}
