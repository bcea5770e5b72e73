//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq/client"
)

// Three workers at two relays share six broadcasts that are watched at both. Two workers are just enough for them.
//
// It is not parallel: its ffmpeg processes would starve the browsers of other tests.
func TestTranscoderPool(t *testing.T) {
	const broadcasts, places = 6, 3
	m := testrelay.NewMesh(t, map[string]testrelay.Plan{"east": {}, "west": {Dials: []string{"east"}}})
	for _, r := range m {
		r.Insiders = append(r.Insiders, "127.0.0.1")
	}
	m.Start(t)
	relays := m.Sorted()
	var workers []testmedia.Transcoder
	for i := range 3 {
		workers = append(workers, testmedia.StartTranscoder(t, relays[i%2].Relay, "--ladder", "54p:20k", "--linger", "1s", "--limits-broadcasts", fmt.Sprint(places)))
	}
	total := func(series string, want int) error {
		var each []int
		for _, w := range workers {
			each = append(each, w.Figure(series))
			want -= each[len(each)-1]
		}
		if series == "broadcasts" && slices.Max(each) > places {
			t.Fatalf("the workers have taken %v broadcasts", each)
		}
		if want != 0 {
			return fmt.Errorf("%s: %v", series, each)
		}
		return nil
	}
	idle := func() {
		t.Helper()
		testproc.Eventually(t, "idle workers", func() error {
			return errors.Join(total("offers", len(workers)*broadcasts), total("broadcasts", 0), total("encoders", 0))
		})
	}
	for i := range broadcasts {
		testmedia.Publish(t, relays[i%2].Relay, fmt.Sprint("cam", i), testmedia.Encoder(t, "600", "-f", "mpegts", "-"))
	}
	idle()

	type viewer struct {
		track  string // names the worker's job
		frames int
	}
	var mu sync.Mutex
	var viewers [broadcasts][2]viewer
	var leave []func()
	for i := range broadcasts {
		for at, r := range relays {
			leave = append(leave, testmedia.FollowVideo(t, r.Relay, transcoded.Path(fmt.Sprint("cam", i)), func(track string, _ client.Frame) {
				mu.Lock()
				defer mu.Unlock()
				if viewers[i][at].frames++; track != viewers[i][at].track {
					viewers[i][at] = viewer{track: track}
				}
			}))
		}
	}
	settled := func() {
		t.Helper()
		mu.Lock()
		clear(viewers[:])
		mu.Unlock()
		testproc.Eventually(t, "one encoder for each broadcast", func() error {
			err := errors.Join(total("broadcasts", broadcasts), total("encoders", broadcasts))
			mu.Lock()
			defer mu.Unlock()
			if slices.ContainsFunc(viewers[:], func(v [2]viewer) bool { return v[0].track != v[1].track || min(v[0].frames, v[1].frames) < 30 }) {
				return errors.Join(err, fmt.Errorf("viewers: %v", viewers))
			}
			return err
		})
	}
	settled()
	busy := slices.IndexFunc(workers, func(w testmedia.Transcoder) bool { return w.Figure("broadcasts") > 0 })
	workers[busy].Kill()
	workers = slices.Delete(workers, busy, busy+1)
	settled()
	for _, stop := range leave {
		stop()
	}
	idle()
}
