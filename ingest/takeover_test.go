package ingest

import (
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// offline is a broadcast without a relay.
func offline(t *testing.T, log *slog.Logger) *broadcast {
	t.Helper()
	b := &broadcast{name: "cam", up: newUplink(log, 0, moq.NewCache(0))}
	t.Cleanup(func() { b.up.abort(errFinished) })
	var err error
	if b.w, err = media.NewWriter(b.up.b); err != nil {
		t.Fatal(err)
	}
	b.up.announcement = b.up.origin.PublishAt("", b.up.b, 0)
	return b
}

// TestSecondEncoder: the encoder that sends stays, and one that has been silent for a second is replaced.
func TestSecondEncoder(t *testing.T) {
	const ms = time.Millisecond
	for name, tc := range map[string]struct {
		sends, comes, answered time.Duration // until when the first sends; when the second comes, and is answered
		want                   error
	}{
		"sending":            {5000 * ms, 500 * ms, 2400 * ms, errSending},
		"silent":             {200 * ms, 1500 * ms, 1500 * ms, nil},
		"has just gone away": {400 * ms, 500 * ms, 1400 * ms, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			b, began, replaced := offline(t, slog.New(slog.DiscardHandler)), time.Now(), false
			first, _ := b.take(t.Context(), func() { replaced = true })
			video := newRTMPTracks(first)
			if err := video.takeVideo(0, flvPacket{codec: "avc1", config: true, data: []byte(avcC)}); err != nil {
				t.Fatal(err)
			}
			var sending sync.WaitGroup
			defer sending.Wait()
			sending.Go(func() {
				for d := 200 * ms; d <= tc.sends; d += 200 * ms {
					time.Sleep(200*ms - 1) // never at the instant of a check
					_ = video.takeVideo(d, flvPacket{codec: "avc1", data: []byte(idr(1))})
				}
			})
			time.Sleep(tc.comes)
			_, err := b.take(t.Context(), func() {})
			if warned := len(first.warnings.List()) > 0; warned != (err != nil) {
				t.Errorf("%s: warnings %v", name, first.warnings.List())
			}
			if took := time.Since(began).Round(ms); !errors.Is(err, tc.want) || replaced != (err == nil) || took > tc.answered {
				t.Errorf("%s: %v after %v, replaced: %v; want %v by %v", name, err, took, replaced, tc.want, tc.answered)
			}
		})
	}
}
