//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// A publisher comes, is replaced and goes, while the API is killed once. The status and signed webhooks say so.
func TestStatusAndWebhooksFollowAPublisher(t *testing.T) {
	t.Parallel()
	f := testfleet.New(t, testfleet.Options{Edges: 1})
	f.Control.Set(testfleet.Settings{"webhook_networks": "127.0.0.1"})
	stream := f.StartWithStream(t, nil)
	var (
		mu       sync.Mutex
		verifier *standardwebhooks.Webhook
		ids, got []string
	)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil { // the API was killed, and will send it again
			return
		}
		mu.Lock()
		defer mu.Unlock()
		var e apitypes.Event
		if err := errors.Join(verifier.Verify(body, r.Header), json.Unmarshal(body, &e)); err != nil || e.Status == nil || e.Status.Stream != stream.ID {
			t.Errorf("%s: %v", body, err)
		} else if id := r.Header.Get("Webhook-Id"); !slices.Contains(ids, id) {
			ids, got = append(ids, id), append(got, fmt.Sprint(e.Type, " ", e.PreviousEncoder, ">", e.Status.Encoder))
		}
	}))
	t.Cleanup(receiver.Close)
	var hook apitypes.NewWebhook
	f.Must(t, "POST", "/v1/webhooks", f.Account, `{"url":"`+receiver.URL+`"}`, &hook)
	signed, err := standardwebhooks.NewWebhook(hook.Secret)
	if err != nil {
		t.Fatal(err)
	}
	mu.Lock()
	verifier = signed
	mu.Unlock()

	var want []string
	await := func(event string, so func(apitypes.StreamStatus) bool) (s apitypes.StreamStatus) {
		t.Helper()
		want = append(want, event)
		testproc.Eventually(t, event, func() error {
			s = apitypes.StreamStatus{}
			err := f.Ask("GET", "/v1/streams/"+stream.ID+"/status", f.Account, "", &s)
			mu.Lock()
			defer mu.Unlock()
			if err == nil && (!so(s) || !slices.Equal(got, want)) {
				err = fmt.Errorf("status %+v, events %q", s, got)
			}
			return err
		})
		return s
	}

	van, stopVan := context.WithCancel(t.Context())
	defer stopVan()
	stream.Publish(van, f.Origin.Addr, "van")
	_, leave := stream.Watch(f.Edges[0].Addr, 3)
	live := await("stream.live >van", func(s apitypes.StreamStatus) bool {
		return s.Live && s.Encoder == "van" && s.Viewers == 3 && s.Bitrate != nil && *s.Bitrate > 0
	})
	t.Logf("%d bit/s, of which 160000 are frames", *live.Bitrate)
	leave()

	f.Control.Kill()
	f.Start(t, f.Control)
	studio, stopStudio := context.WithCancel(t.Context())
	defer stopStudio()
	stream.Publish(studio, f.Origin.Addr, "studio")
	stopVan()
	await("stream.encoder_changed van>studio", func(s apitypes.StreamStatus) bool {
		return s.Live && s.Encoder == "studio" && s.Since.Equal(live.Since)
	})

	stopStudio()
	await("stream.idle >studio", func(s apitypes.StreamStatus) bool { return !s.Live && s.Viewers == 0 && s.PeakViewers == 3 })
}
