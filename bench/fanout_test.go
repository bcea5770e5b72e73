package bench

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testquic"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/session/moqlite"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// serve runs the smallest relay on loopback and returns its address.
func serve(t *testing.T) string {
	t.Helper()
	return serveOrigin(t, moq.NewOrigin(session.RandomID(), moq.NewCache(0)))
}

// serveOrigin is a relay for what an origin holds.
func serveOrigin(t *testing.T, origin *moq.Origin) string {
	t.Helper()
	return testquic.Serve(t, []string{lite.V05.ALPN()}, func(ctx context.Context, in *transport.Incoming) {
		s, err := moqlite.Handshake(ctx, in.Conn, session.Config{
			Server: true, Version: lite.V05, Setup: lite.Setup{Hop: origin.ID()},
		})
		if err == nil {
			access := session.Access{Origin: origin}
			if in.URL != nil {
				access.Root = strings.Trim(in.URL.Path, "/")
			}
			_ = s.Run(ctx, access)
		}
	}).String()
}

func fanoutConfig(url string) FanoutConfig {
	return FanoutConfig{
		URL: url, Dial: transport.DialConfig{TLS: &tls.Config{InsecureSkipVerify: true}}, Protocol: "moq-lite-05", PID: os.Getpid(),
		Load:   Load{Rate: 50, FrameBytes: 2000, GroupFrames: 5, Viewers: 4},
		Warmup: 100 * time.Millisecond, Window: 400 * time.Millisecond, Grace: 20 * time.Second,
	}
}

func TestFanout(t *testing.T) {
	for scheme, transport := range map[string]string{"moqt": "quic", "https": "webtransport"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			r, err := Fanout(t.Context(), fanoutConfig(scheme+"://"+serve(t)+"/"))
			if err != nil {
				t.Fatal(err)
			}
			if r.Transport != transport {
				t.Errorf("transport %q, want %q", r.Transport, transport)
			}
			if r.Expected != 80 || r.Delivered != 80 || r.Groups != (Groups{Expected: 16, Whole: 16}) {
				t.Errorf("%d of %d frames, groups %+v; want all of 80 and 16", r.Delivered, r.Expected, r.Groups)
			}
			if r.PerViewer != (Spread{1, 1, 1}) {
				t.Errorf("by viewer %+v, want the same for all", r.PerViewer)
			}
			if r.Relay == nil || r.Latency.P50 <= 0 {
				t.Errorf("not measured: relay %v, latency %v", r.Relay, r.Latency)
			}
			var out strings.Builder
			if err := r.Print(&out); err != nil || !strings.Contains(out.String(), "16 whole, 0 cut, 0 skipped") {
				t.Errorf("printed %q, %v", out.String(), err)
			}
		})
	}
}

// TestFanoutWithLateSubscriptions: the viewers' requests take longer than the warm-up to reach the publisher.
func TestFanoutWithLateSubscriptions(t *testing.T) {
	t.Parallel()
	ingest, edge := moq.NewOrigin(session.RandomID(), moq.NewCache(0)), moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	cfg := fanoutConfig("moqt://" + serveOrigin(t, edge) + "/")
	cfg.Ingest, cfg.Path = "moqt://"+serveOrigin(t, ingest)+"/", "cam"
	edge.Publish(cfg.Path, moq.NewBroadcast(edge.Cache(), lateSource{t, ingest, cfg.Path}))
	r, err := Fanout(t.Context(), cfg)
	if err != nil || r.Delivered != 80 || r.Groups.Whole != 16 {
		t.Errorf("Fanout = %+v, %v; want 80 frames in 16 groups", r, err)
	}
}

// lateSource copies a track from another origin, and begins half a second late.
type lateSource struct {
	t    *testing.T
	from *moq.Origin
	path string
}

func (lateSource) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) func() { return nil }

func (s lateSource) Open(w *moq.TrackWriter) {
	time.AfterFunc(500*time.Millisecond, func() {
		if err := s.copy(s.t.Context(), w); errors.Is(err, io.EOF) {
			w.Finish()
		} else {
			w.Abort(err)
		}
	})
}

func (s lateSource) copy(ctx context.Context, w *moq.TrackWriter) error {
	s.from.Appears(ctx, s.path, moq.Reader{})
	b, _, err := s.from.Find(s.path, moq.Reader{})
	if err != nil {
		return err
	}
	sub, err := b.Subscribe(w.Key(), moq.SubscribeOptions{MaxAge: maxAge}, nil)
	if err != nil {
		return err
	}
	defer sub.Close()
	err = w.SetInfo(moq.TrackInfo{MaxAge: maxAge, Timescale: 1_000_000})
	for err == nil {
		g, ok, failed := sub.NextGroup(ctx)
		if !ok {
			return cmp.Or(failed, io.EOF)
		}
		var frames []moq.Frame
		for f, ok, _ := g.ReadFrame(ctx); ok; f, ok, _ = g.ReadFrame(ctx) {
			frames = append(frames, f)
		}
		err = w.WriteGroup(g.Sequence(), frames...)
	}
	return err
}

// With an ingest the publisher is elsewhere, and what it announces there has to come
// to the viewers' relay.
func TestIngest(t *testing.T) {
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	cfg := fanoutConfig("moqt://" + serveOrigin(t, origin) + "/")
	cfg.Ingest = "moqt://" + serveOrigin(t, origin) + "/"
	r, err := Fanout(t.Context(), cfg)
	if err != nil || r.Delivered != r.Expected || r.Ingest != cfg.Ingest {
		t.Errorf("Fanout = %+v, %v", r, err)
	}
	cfg.Ingest = "moqt://127.0.0.1:1/"
	cfg.Dial.Timeout = 100 * time.Millisecond
	if _, err := Fanout(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "publish: ") {
		t.Errorf("nobody at the ingest: %v", err)
	}
}

// TestResultsWithoutTokens: results are shown and kept, the tokens in their URLs are not.
func TestResultsWithoutTokens(t *testing.T) {
	const token = "?jwt=secret"
	f := fanout{cfg: fanoutConfig("moqt://127.0.0.1:4443/room" + token), late: newLatencies(), win: window{0, 10}}
	f.cfg.Ingest = f.cfg.URL
	soak := newSoakResult(t.Context(), SoakConfig{URL: f.cfg.URL})
	soak.Fanout = *f.result(used{usages: usages{self: Usage{Span: time.Second}}})
	got, err := json.Marshal(soak)
	if err != nil || !strings.Contains(string(got), `"url":"moqt://127.0.0.1:4443/room"`) {
		t.Errorf("the result lacks its URL: %s, %v", got, err)
	}
	if strings.Contains(string(got), "secret") || strings.Contains(soak.Table(), "secret") {
		t.Errorf("the token is in the result: %s\n%s", got, soak.Table())
	}
}

func TestFanoutErrors(t *testing.T) {
	addr := serve(t)
	for name, c := range map[string]struct {
		change func(*FanoutConfig)
		want   string
	}{
		"no URL":            {func(c *FanoutConfig) { c.URL = "" }, "no relay URL"},
		"no window":         {func(c *FanoutConfig) { c.Window = 0 }, "window"},
		"no such process":   {func(c *FanoutConfig) { c.PID = 1 << 30 }, "read process"},
		"unknown authority": {func(c *FanoutConfig) { c.Dial.TLS = nil }, "publish"},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := fanoutConfig("moqt://" + addr + "/")
			c.change(&cfg)
			if _, err := Fanout(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("Fanout = %v, want an error with %q", err, c.want)
			}
		})
	}
}
