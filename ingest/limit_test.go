package ingest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluenviron/gortmplib/pkg/message"
	srt "github.com/datarhei/gosrt"
	"github.com/pion/webrtc/v4"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/service/memberconf"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testsend"
	"github.com/moqmesh/moqmesh/token"
)

// site is an ingest with all listeners. Its relay lets anybody publish for the accounts noisy, calm and third.
type site struct {
	*Server
	t   *testing.T
	out *testlog.Log
}

func startSite(t *testing.T, budget int64, change func(*Config)) site {
	t.Helper()
	key, err := token.GenerateKey("HS256", "k", nil)
	must(t, err)
	keyFile := filepath.Join(t.TempDir(), "key")
	must(t, os.WriteFile(keyFile, key.JSON(), 0o600))
	relay := startRelayWith(t.Context(), t, "--auth-key "+keyFile+" --auth-public noisy/**,calm/**,third/**")
	cfg := Config{Connect: relay, TLS: TLS{Insecure: true}, RTMP: "127.0.0.1:0", SRT: "127.0.0.1:0", WHIP: "127.0.0.1:0", WHIPUDP: "127.0.0.1:0"}
	if change != nil {
		change(&cfg)
	}
	out := new(testlog.Log)
	s, err := newWithin(t.Context(), cfg, budget, out.Logger())
	must(t, err)
	run, err := s.start(t.Context())
	must(t, err)
	var running sync.WaitGroup
	running.Go(func() { _ = run(t.Context()) })
	t.Cleanup(running.Wait)
	return site{s, t, out}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// budgetFor returns the budget of an ingest with so many slots.
func budgetFor(slots int64) int64 { return slots * 4 * broadcastMemory }

// rtmpEncoder is an RTMP connection that keeps what the ingest has said.
type rtmpEncoder struct {
	net.Conn
	t *testing.T

	mu    sync.Mutex
	heard []byte
}

// rtmp connects an encoder, and waits until the ingest has answered with a text.
func (s site) rtmp(key, answer string) *rtmpEncoder {
	s.t.Helper()
	conn, err := net.Dial("tcp", addrOf(s.t, s.out, "rtmp"))
	must(s.t, err)
	e := &rtmpEncoder{Conn: conn, t: s.t}
	var reading sync.WaitGroup
	reading.Go(func() { _, _ = io.Copy(heardBy{e}, conn) })
	s.t.Cleanup(func() { _ = conn.Close(); reading.Wait() })
	e.send(handshake, prelude(key))
	e.await(answer)
	return e
}

const accepted = "NetStream.Publish.Start"

type heardBy struct{ *rtmpEncoder }

func (h heardBy) Write(p []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.heard = append(h.heard, p...)
	return len(p), nil
}

// send ignores errors: the ingest may have closed the connection.
func (e *rtmpEncoder) send(messages ...[]byte) { _, _ = e.Write(slices.Concat(messages...)) }

func (e *rtmpEncoder) await(text string) {
	e.t.Helper()
	testproc.Eventually(e.t, "the encoder is told "+text, func() error {
		e.mu.Lock()
		defer e.mu.Unlock()
		if !bytes.Contains(e.heard, []byte(text)) {
			return fmt.Errorf("it has heard %q", e.heard[max(len(e.heard)-300, 0):])
		}
		return nil
	})
}

// play sends key frames of a size, a second apart on the encoder's clock.
func (e *rtmpEncoder) play(frames, size int) {
	e.send(video(0, videoConfig))
	for n := range frames {
		e.send(video(1000*n, videoFrame+idr(size)))
	}
}

// awaitEncoders waits until exactly these broadcasts have an encoder. A name ends in "+" if media has arrived.
func (s site) awaitEncoders(want ...string) {
	s.t.Helper()
	testproc.Eventually(s.t, fmt.Sprint("the encoders are ", want), func() error {
		var got []string
		for _, e := range s.encoders(time.Now()) {
			got = append(got, e.Broadcast+strings.Repeat("+", int(min(e.Bytes, 1))))
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("they are %v", got)
		}
		return nil
	})
}

// expectRefusal checks that new SRT and WHIP encoders of an account are refused.
func (s site) expectRefusal(account string, why *limitError) {
	s.t.Helper()
	_, err := testsend.Post(s.t, "http://"+addrOf(s.t, s.out, "whip")+"/whip/"+account+"/whip-cam")(offer(s.t, webrtc.MimeTypeH264))
	if want := fmt.Sprintf("%d %s: %s\n", why.status, http.StatusText(why.status), why.text); err == nil || err.Error() != want {
		s.t.Errorf("WHIP: %v, want %s", err, want)
	}
	cfg := srt.DefaultConfig()
	cfg.StreamId, cfg.ConnectionTimeout = account+"/srt-cam", 30*time.Second
	conn, err := srt.Dial("srt", addrOf(s.t, s.out, "srt"), cfg)
	if err == nil {
		_ = conn.Close()
	}
	if err == nil || !strings.Contains(err.Error(), "rejected") {
		s.t.Errorf("SRT: %v, want a rejection", err)
	}
	if got := srtReason(why); got != srt.REJX_OVERLOAD {
		s.t.Errorf("SRT's reason is %d, want %d", got, srt.REJX_OVERLOAD)
	}
}

func (s site) expectCount(why *limitError, want int) {
	s.t.Helper()
	line := fmt.Sprintf("moqmesh_ingest_limited_total{limit=%q} %d\n", why.limit, want)
	testproc.Eventually(s.t, line, func() error {
		if !strings.Contains(page(s.t, s.Server, "/metrics"), line) {
			return fmt.Errorf("it is %d", s.counter(why).Load())
		}
		return nil
	})
}

func (s site) expectShortages(want ...apitypes.Shortage) {
	s.t.Helper()
	var report apitypes.ServiceReport
	s.describe(&report)
	if !slices.Equal(report.Shortages, want) {
		s.t.Errorf("it reports the shortages %v, want %v", report.Shortages, want)
	}
}

func TestAccountsShareTheSlots(t *testing.T) {
	t.Parallel()
	s := startSite(t, budgetFor(3), nil)
	first := s.rtmp("noisy/1", accepted)
	idle := s.rtmp("noisy/2", accepted)
	last := s.rtmp("noisy/3", accepted)
	first.play(3, 100_000)
	last.play(3, 100_000)
	s.awaitEncoders("noisy/1+", "noisy/2", "noisy/3+")

	s.rtmp("calm/cam?token=forged", "the relay refuses the token")
	s.rtmp("stranger/cam", "NetStream.Publish.Unauthorized")
	s.awaitEncoders("noisy/1+", "noisy/2", "noisy/3+")
	s.expectShortages()

	s.rtmp("noisy/4", errSlots.text)
	s.expectRefusal("noisy", errSlots)
	if err := s.ready(t.Context()); err != nil {
		t.Errorf("one account has made it unready: %v", err)
	}

	s.rtmp("calm/cam", accepted)
	idle.await(errSlots.text)
	s.rtmp("third/cam", accepted)
	last.await(errSlots.text)
	s.awaitEncoders("calm/cam", "noisy/1+", "third/cam")
	s.expectCount(errSlots, 5)
	s.expectShortages(apitypes.Shortage{Resource: "encoders", Scope: "noisy"})
	if s.out.Count(`msg="broadcast closed" scope=noisy`) != 1 || s.out.Count(`msg="broadcast refused" scope=noisy`) != 1 {
		t.Errorf("want one line about closing and one about refusing:\n%s", s.out)
	}
	if s.ready(t.Context()) == nil {
		t.Error("it is ready, although nobody would give way")
	}
}

func TestAccountsShareTheMemory(t *testing.T) {
	for name, hog := range map[string]func(*rtmpEncoder){
		"groups that do not end": func(e *rtmpEncoder) {
			e.play(1, 100)
			for n := range 6 {
				e.send(video(40*(n+1), "\x27\x01\x00\x00\x00"+word(500_000)+strings.Repeat("\x41", 500_000)))
			}
		},
		"messages that do not end": func(e *rtmpEncoder) {
			e.send(header(5, message.TypeVideo, 0, 3_000_000), []byte(videoFrame + idr(128))[:128])
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startSite(t, 16<<20, nil) // 8 MiB for broadcasts
			all := []*rtmpEncoder{s.rtmp("noisy/1", accepted), s.rtmp("noisy/2", accepted), s.rtmp("noisy/3", accepted)}
			s.rtmp("calm/cam", accepted).play(3, 100_000)
			for _, e := range all {
				hog(e)
			}
			all[2].await(errMemory.text)
			s.rtmp("noisy/4", errMemory.text)
			s.expectShortages(apitypes.Shortage{Resource: "memory", Scope: "noisy"})
			s.rtmp("third/cam", accepted)
			left := s.encoders(time.Now())
			if _, used := s.room.used(); used > 8<<20 || left[0].Broadcast != "calm/cam" {
				t.Errorf("%d bytes are held by %+v", used, left)
			}
		})
	}
}

func TestDefaultLimitsOfAnAccount(t *testing.T) {
	t.Parallel()
	s := startSite(t, 1<<30, func(c *Config) { c.Limits = limitSettings{AccountBroadcasts: 2, AccountBitrate: 100_000} })
	small, large := s.rtmp("noisy/1", accepted), s.rtmp("noisy/2", accepted)
	s.rtmp("noisy/3", "the account is at its limit of broadcasts (2)")
	s.expectRefusal("noisy", tooManyBroadcasts(2))
	s.expectCount(tooManyBroadcasts(2), 3)

	s.rtmp("calm/cam", accepted).play(3, 20_000)
	small.play(3, 100)
	large.play(20, 100_000)
	large.await("the account sends more than its limit (100kbps): lower the bitrate")
	s.rtmp("noisy/2", bitrateTooHigh(100_000).text)
	s.awaitEncoders("calm/cam+", "noisy/1+")
	s.expectCount(bitrateTooHigh(100_000), 2)
	s.expectShortages()
}

// The control API's limits replace the defaults, also for encoders that are connected, and a stream key's account is the API's.
func TestLimitsFromTheControlAPI(t *testing.T) {
	t.Parallel()
	var limit, reports atomic.Int64
	limit.Store(2)
	s := startSite(t, 1<<30, func(c *Config) {
		relay := c.Connect
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var answer any = apitypes.PublisherAnswerBody{URL: relay + "/noisy", Broadcast: strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer sk_")}
			if r.URL.Path == apitypes.PollPath {
				reports.Add(1)
				answer = apitypes.ServiceState{Rev: "1", Limits: &apitypes.AccountLimits{Sending: map[string]apitypes.SendLimits{"noisy": {Broadcasts: new(limit.Load())}}}}
			}
			_ = json.NewEncoder(w).Encode(answer)
		}))
		t.Cleanup(api.Close)
		c.API, c.APIKeyFile, c.Member = api.URL, filepath.Join(t.TempDir(), "meter.key"), memberconf.Config{ID: "in"}
		must(t, os.WriteFile(c.APIKeyFile, []byte("a-meter-key-that-is-long-enough\n"), 0o600))
		c.Limits.AccountBroadcasts = 1
	})
	testproc.Eventually(t, "the ingest has the answer to a report", func() error {
		if reports.Load() < 2 {
			return fmt.Errorf("%d reports", reports.Load())
		}
		return nil
	})
	s.rtmp("sk_one", accepted)
	second := s.rtmp("sk_two", accepted)
	s.rtmp("sk_three", tooManyBroadcasts(2).text)
	s.rtmp("noisy/four", tooManyBroadcasts(2).text)
	limit.Store(1)
	second.await(tooManyBroadcasts(1).text)
	s.awaitEncoders("one")
}

// Connections that never say who they are cannot keep an encoder out, or end one that is admitted.
func TestSilentConnectionsGiveWay(t *testing.T) {
	t.Parallel()
	const handshakes = 6
	s := startSite(t, handshakes*8*handshakeMemory, nil)
	s.rtmp("calm/cam", accepted)
	var oldest net.Conn
	for range 2 * handshakes {
		conn, err := net.Dial("tcp", addrOf(t, s.out, "rtmp"))
		must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		if oldest == nil {
			oldest = conn
		}
	}
	s.rtmp("third/cam", accepted)
	s.expectCount(errConnLimit, handshakes+1)
	if _, err := oldest.Read(make([]byte, 1)); err == nil {
		t.Error("the oldest connection is open")
	}
	s.awaitEncoders("calm/cam", "third/cam")
}
