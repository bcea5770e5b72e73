package control

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// steppedAPI is an API without sockets whose watcher the test runs, for simulated time.
type steppedAPI struct {
	*instance
	watcher *streamWatcher
	seq     uint64
}

func startStepped(t testing.TB, cfg conf.Control) *steppedAPI {
	said := new(testlog.Log)
	s, err := New(t.Context(), cfg, slog.New(slog.NewTextHandler(said, nil)))
	if err != nil {
		t.Fatal(err)
	}
	i := &steppedAPI{instance: &instance{t: t, s: s, url: "http://api.test", log: said}, watcher: s.streamWatcher}
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { _ = s.usage.writer.Run(ctx) }) // until it is cancelled
	i.client, i.stop = &http.Client{Transport: i}, sync.OnceFunc(func() { cancel(); wg.Wait(); _ = s.Close() })
	t.Cleanup(i.stop)
	return i
}

func (i *steppedAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	i.s.api.ServeHTTP(w, r)
	return w.Result(), nil
}

// listSessions sends the heartbeat of a relay whose sessions have these tokens.
func (i *instance) listSessions(node string, seq uint64, tokens ...string) {
	i.t.Helper()
	body, err := json.Marshal(heartbeat.Beat{Node: node, Seq: seq, RelayOK: true, Live: &heartbeat.Live{Added: tokens}})
	if err != nil {
		i.t.Fatal(err)
	}
	i.call("POST", "/v1/fleet/heartbeat", testMeter, string(body)).want(200)
}

// pass lets time pass in which relays report sessions with these tokens.
func (i *steppedAPI) pass(d time.Duration, tokens map[string][]string) {
	i.t.Helper()
	for range d / watchPeriod {
		time.Sleep(watchPeriod)
		i.seq++
		for node, ids := range tokens {
			i.listSessions(node, i.seq, ids...)
		}
		if err := i.watcher.round(i.t.Context(), time.Now()); err != nil {
			i.t.Fatal(err)
		}
	}
}

func (i *instance) tokenID(kind, key, body string) string {
	i.t.Helper()
	return read[Descriptor](i.call("POST", "/v1/tokens/"+kind, key, body).want(200)).TokenID
}

func (i *instance) streamStatus(key, stream string) apitypes.StreamStatus {
	i.t.Helper()
	return read[apitypes.StreamStatus](i.call("GET", "/v1/streams/"+stream+"/status", key, "").want(200))
}

func TestStatusOfAStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := settings(t)
		i := startStepped(t, cfg)
		scope, key := i.account()
		_, stranger := i.account()
		cam, began := i.stream(key, `{"namespace":"cam"}`), time.Now().UTC()
		i.call("GET", "/v1/streams/"+cam+"/status", stranger, "").want(404)
		i.call("GET", "/v1/streams/"+cam+"/audience", stranger, "").want(404)
		if s := i.streamStatus(key, cam); s.Live || !s.Since.IsZero() || s.Namespace != "cam" {
			t.Errorf("a new stream: %+v", s)
		}
		of := `{"stream":"` + cam + `"}`
		encoder, ann, bob := i.tokenID("publisher", key, `{"stream":"`+cam+`","encoder":"van"}`), i.tokenID("viewer", key, of), i.tokenID("viewer", key, of)
		i.pass(time.Minute, map[string][]string{"origin": {encoder, ann}, "edge": {ann, bob, "seat:0123456789abcdef"}})
		if s := i.streamStatus(key, cam); s.Bitrate != nil || s.Viewers != 2 {
			t.Errorf("with an agent that reports no open sessions: %+v", s)
		}
		i.pass(time.Minute, map[string][]string{"origin": {encoder, ann}}) // the edge has died
		i.upload("/v1/usage/running", "origin", sessionlog.Record{
			ID: "run-1", At: time.Now(), DurationSeconds: 120, Scope: scope, TokenID: encoder, Kind: sessionlog.Publisher, ReceivedBytes: 30_000_000,
		})
		i.pass(watchPeriod, map[string][]string{"origin": {encoder, ann}})
		check := func(when string) {
			t.Helper()
			s := i.streamStatus(testOperator, cam)
			if !s.Live || !s.Since.Equal(began.Add(watchPeriod)) || s.Encoder != "van" || s.Viewers != 1 || s.PeakViewers != 2 || s.Bitrate == nil || *s.Bitrate != 2_000_000 {
				t.Errorf("%s: %+v", when, s)
			}
		}
		check("live")

		i.stop()
		i = startStepped(t, cfg)
		i.pass(time.Minute, nil)
		i.pass(10*time.Second, map[string][]string{"edge": nil})
		check("after a restart, before the origin has reported")
		i.pass(time.Minute, map[string][]string{"origin": {encoder}})
		left := time.Now().Add(watchPeriod)
		i.pass(3*time.Minute, map[string][]string{"origin": nil})
		if s := i.streamStatus(key, cam); s.Live || !s.Since.Equal(left) || s.Viewers != 0 || s.PeakViewers != 2 {
			t.Errorf("idle: %+v", s)
		}
		for by, want := range map[string][]int64{"minute": {2, 2, 1, 1, 0}, "hour": {2}} {
			var got []int64
			for _, p := range read[apitypes.Audience](i.call("GET", "/v1/streams/"+cam+"/audience?by="+by, key, "").want(200)).Points {
				got = append(got, p.Viewers)
			}
			if !slices.Equal(got, want) {
				t.Errorf("viewers by %s: %v, want %v", by, got, want)
			}
		}
	})
}

func TestAPublisherWithTheTokenOfAnEarlierRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startStepped(t, settings(t))
		scope, key := i.account()
		cam := i.stream(key, `{"namespace":"cam"}`)
		old := store.Token{ID: store.TokenID(cam, "abc"), Scope: scope, Stream: cam, Publisher: true, Issued: now(), Expires: now().Add(time.Hour)}
		if err := i.s.store.AddToken(t.Context(), old); err != nil {
			t.Fatal(err)
		}
		i.pass(watchPeriod, map[string][]string{"origin": {old.ID}})
		if s := i.streamStatus(key, cam); !s.Live || s.Viewers != 0 || s.Bitrate != nil {
			t.Errorf("%+v", s)
		}
	})
}

// A viewer loses its relay and connects to another with a renewed token, before the first has noticed.
func TestReconnectWithARenewedTokenIsOneViewer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startStepped(t, settings(t))
		_, key := i.account()
		cam := i.stream(key, `{"namespace":"cam","public":true}`)
		of := `{"stream":"` + cam + `"}`
		sessions := map[string][]string{"origin": {i.tokenID("publisher", key, of)}}
		for _, seated := range []Descriptor{
			read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, of).want(200)),
			read[Descriptor](i.call("POST", "/v1/play/"+cam+"/admit", "", "").want(200)),
		} {
			sessions["lost"], sessions["next"] = append(sessions["lost"], seated.TokenID), append(sessions["next"], i.renewed(seated).TokenID)
		}
		i.pass(2*watchPeriod, sessions)
		if s := i.streamStatus(key, cam); s.Viewers != 2 || s.PeakViewers != 2 {
			t.Errorf("two viewers count as %d, and as %d at the peak", s.Viewers, s.PeakViewers)
		}
	})
}
