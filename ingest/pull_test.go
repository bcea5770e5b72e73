package ingest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluenviron/gortmplib"
	"github.com/bluenviron/gortmplib/pkg/codecs"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts"
	tscodecs "github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts/codecs"
	srt "github.com/datarhei/gosrt"

	"github.com/moqmesh/moqmesh/internal/media/rtmpchunk"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/timing"
)

func TestParseSource(t *testing.T) {
	for entry, want := range map[string]string{
		"door=rtsp://u:secret@cam/a?b=c":             "door  0 cam:554",
		"door?token=abc&cost=5=rtsps://[::1]/a":      "door abc 5 [::1]:322",
		"door=srt://cam:9?streamid=#!::r=a":          "door  0 cam:9",
		"rtsp://u:secret@cam/a?b=c":                  "want NAME=URL",
		"door=http://u:secret@cam/":                  "want NAME=URL",
		"rtsp://u:secret@proxy/a?to=rtsp://cam/":     "want NAME=URL",
		"/=rtsp://u:secret@cam/":                     "want the name",
		"door=rtsp://secret:12/34@cam/":              "%2F",
		"door=rtsp://u:a@secret#b@cam/":              "%23",
		"door=rtsp://u:secret%@cam/":                 "%25",
		"door=srt://cam?passphrase=secret-and-long":  "want srt://HOST:PORT",
		"door=srt://cam:9?passphrase=secret":         "10 to 80",
		"door?cost=a=rtmp://cam/live/a?token=secret": "cost",
	} {
		src, err := parseSource(entry)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%s %s %d %s", src.name, src.token, src.cost, src)
		}
		if !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("%s: %s, want %s", entry, got, want)
		}
	}
	twice := Config{Connect: "https://relay.example/", Pull: []string{"a=rtsp://cam/"}, PullOnDemand: []string{"b=rtsp://cam/", "a=rtsp://cam/"}}
	if got := twice.Validate(); len(got) != 1 || !strings.HasPrefix(got.Error(), "pull_on_demand: entry 2: an earlier") {
		t.Errorf("a name twice: %v", got)
	}
}

func TestRedact(t *testing.T) {
	src, err := parseSource("a=rtmp://u:p%40w@cam/1/key-in-path?pass=in%2Bquery")
	if err != nil {
		t.Fatal(err)
	}
	got := src.redact(errors.New("401 rtmp://u:other@cam/ p@w p%40w key-in-path in+query in%2Bquery")).Error()
	if want := "401 (URL) … … … … …"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestAwaitUnwatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		err := awaitUnwatched(t.Context(), func() bool { return time.Since(began) == 9*time.Second })
		if took := time.Since(began); !errors.Is(err, errUnwatched) || took != 9*time.Second+viewerGrace {
			t.Errorf("%v after %v", err, took)
		}
	})
}

func TestAwaitIdle(t *testing.T) {
	for heard, want := range map[time.Duration]time.Duration{-time.Hour: idleTimeout, 7 * time.Second: idleTimeout + 7*time.Second} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			e := &encoder{b: new(broadcast), heard: began.Add(heard)}
			if err := e.awaitIdle(t.Context()); !errors.Is(err, errIdle) || time.Since(began) != want {
				t.Errorf("last frame at %v: %v after %v, want %v", heard, err, time.Since(began), want)
			}
		})
	}
}

// awaitMedia waits until an ingest has media from a source of a kind, which has connected after a time.
func awaitMedia(t *testing.T, s *Server, kind string, after time.Time) (got encoderStatus) {
	t.Helper()
	testproc.Eventually(t, "media comes by "+kind, func() error {
		for _, got = range s.encoders(time.Now()) {
			if got.Kind == kind && got.KeyInterval > 0 && got.Since.After(after) {
				return nil
			}
		}
		return testproc.ErrNotYet
	})
	return got
}

// keyFrame is an access unit of H.264.
func keyFrame() [][]byte { return [][]byte{[]byte(testSPS), []byte(testPPS), {0x65, 0x88, 0x84, 1}} }

// sendFrames calls write with the time of each frame, until that fails or ctx ends.
func sendFrames(ctx context.Context, write func(time.Duration) error) {
	const step = 20 * time.Millisecond
	for d := step; timing.Sleep(ctx, step) == nil && write(d) == nil; d += step {
	}
}

// TestPullStreams: a stream of an RTMP server and one of an SRT listener are published.
func TestPullStreams(t *testing.T) {
	t.Parallel()
	var serving sync.WaitGroup
	t.Cleanup(serving.Wait)
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer tcp.Close()
	serving.Go(func() {
		for conn, err := tcp.Accept(); err == nil; conn, err = tcp.Accept() {
			c, track := &gortmplib.ServerConn{RW: conn}, &gortmplib.Track{Codec: &codecs.H264{SPS: []byte(testSPS), PPS: []byte(testPPS)}}
			w := &gortmplib.Writer{Conn: c, Tracks: []*gortmplib.Track{track}}
			if c.Initialize() == nil && c.AcceptConn() == nil && c.URL.Path == "/live/a" && c.AcceptAction() == nil && w.Initialize() == nil {
				serving.Go(func() { _, _ = io.Copy(io.Discard, conn) })
				sendFrames(t.Context(), func(d time.Duration) error { return w.WriteH264(track, d, d, keyFrame()) })
			}
			_ = conn.Close()
		}
	})
	udp, err := listenSRT("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer udp.Close()
	serving.Go(func() {
		for req, err := udp.Accept2(); err == nil; req, err = udp.Accept2() {
			if req.StreamId() != "#!::r=b" || req.SetPassphrase("ten-letters") != nil {
				req.Reject(srt.REJ_PEER)
			} else if conn, err := req.Accept(); err == nil {
				track := &mpegts.Track{Codec: new(tscodecs.H264)}
				if w := (&mpegts.Writer{W: conn, Tracks: []*mpegts.Track{track}}); w.Initialize() == nil {
					sendFrames(t.Context(), func(d time.Duration) error { return w.WriteH264(track, at(d), at(d), keyFrame()) })
				}
				_ = conn.Close()
			}
		}
	})
	s, _ := start(t, Config{Connect: startRelay(t.Context(), t), TLS: TLS{Insecure: true}, Pull: []string{
		"a=rtmp://" + tcp.Addr().String() + "/live/a", "b=srt://" + udp.Addr().String() + "?passphrase=ten-letters&streamid=#!::r=b",
	}})
	awaitMedia(t, s, "rtmp", time.Time{})
	awaitMedia(t, s, "srt", time.Time{})
}

// TestPullAbsentStream: nothing is announced for a server that agrees and hangs up.
func TestPullAbsentStream(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	defer serving.Wait()
	defer l.Close()
	serving.Go(func() {
		if conn, err := l.Accept(); err == nil {
			if c, err := acceptRTMP(conn, conn); err == nil {
				_ = c.AcceptAction()
			}
			_ = conn.Close()
		}
	})
	src, _ := parseSource("a=rtmp://" + l.Addr().String() + "/live/a")
	_ = new(Server).pullRTMP(t.Context(), src, func() (*encoder, error) {
		t.Error("it is announced")
		return nil, io.EOF
	})
}

// TestRedactLeavesNoPart: of a secret that holds another, of a key in the place of the user, or by the gaps in our own words.
func TestRedactLeavesNoPart(t *testing.T) {
	for _, tc := range []struct {
		url  string
		err  error
		want string
	}{
		{"rtmp://cam/live/live_abcdef", errors.New("no stream live_abcdef"), "no stream …"},
		{"rtmp://key-as-user@cam/a", errors.New("unknown key-as-user"), "unknown …"},
		{"rtsp://u:password@cam/", errPassword, errPassword.Error()},
		{"rtmp://cam/a", errors.New(strings.Repeat("x", rtmpchunk.MaxCommand)), strings.Repeat("x", maxReason) + "…"},
	} {
		src, err := parseSource("a=" + tc.url)
		if err != nil {
			t.Fatal(err)
		}
		if got := src.redact(tc.err).Error(); got != tc.want {
			t.Errorf("%s: %.60q, want %.60q", tc.url, got, tc.want)
		}
	}
}
