//go:build timing

package timing

import (
	"crypto/tls"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq/client"
)

// TestCrowdAndKilledRelay plays real media through relays with default settings. A crowd joins at the edge without
// disturbing those who watch there. Then the relay above the edge is killed, and nobody loses a frame.
func TestCrowdAndKilledRelay(t *testing.T) {
	const (
		name      = "cam.hang"
		crowdSize = 40 // the handshakes of many more would stall this process, which also measures
		maxJoin   = 5 * time.Second
		joinGap   = 500 * time.Millisecond
		killGap   = time.Second
	)
	m := testrelay.StartMesh(t, map[string]testrelay.Plan{
		"origin": {}, "a": {Dials: []string{"origin"}}, "b": {Dials: []string{"origin"}},
		"edge": {Dials: []string{"a", "b?cost=10"}},
	})
	origin, edge, file := m["origin"], m["edge"], testtool.Root("internal/demo/film.mp4")
	testproc.Start(t, "publisher", origin.Ours(t, "publish", "--name", name, "--media", "--loop", file))
	m.AwaitEverywhere(t, name)
	m.AwaitWay(t, edge, name, "origin", "a", "edge")
	testproc.Eventually(t, "the spare link is up", func() error {
		if edge.Figure(t, `links{direction="outbound",state="connected"}`) < 2 {
			return testproc.ErrNotYet
		}
		return nil
	})
	published := map[string]*trackLog{}
	var viewers []*trackLog
	for _, track := range []string{"video", "audio"} {
		published[track] = logTrack(t, origin, name, track)
		awaitFrames(t, 1, time.Time{}, published[track])
		viewers = append(viewers, logTrack(t, edge, name, track))
	}
	awaitFrames(t, 1, time.Time{}, logTrack(t, edge, name, media.HangCatalog))
	awaitFrames(t, 25, time.Now(), viewers...)

	arrived := time.Now()
	var crowd []*trackLog
	for range crowdSize {
		crowd = append(crowd, logTrack(t, edge, name, "video"))
	}
	awaitFrames(t, 1, arrived, crowd...)
	wantAtMost(t, "the time to admit the crowd", time.Since(arrived), maxJoin)
	awaitFrames(t, 50, time.Now(), crowd...)
	wantAtMost(t, "the longest gap while it joins", checkPlayback(t, arrived, viewers, published), joinGap)
	if edge.Figure(t, "busy") == 0 {
		t.Error("the edge does not measure its load: admission control is off")
	}

	m.AwaitWay(t, edge, name, "origin", "a", "edge")
	viewers = append(viewers, crowd...)
	killed := time.Now()
	m["a"].Kill(t)
	awaitFrames(t, 75, killed, viewers...) // more than a group
	wantAtMost(t, "the longest gap after the kill", checkPlayback(t, killed, viewers, published), killGap)
}

func wantAtMost(t *testing.T, what string, got, limit time.Duration) {
	t.Helper()
	t.Logf("%s is %v", what, got.Round(time.Millisecond))
	if got > limit {
		t.Errorf("want at most %v", limit)
	}
}

// frameID is a frame's place in its track.
type frameID struct {
	group uint64
	index int
}

// trackLog is what one subscriber has received.
type trackLog struct {
	track string

	mu       sync.Mutex // guards what follows
	frames   []frameID
	arrivals []time.Time
}

// logTrack subscribes over a session of its own until the test ends.
func logTrack(t *testing.T, r *testrelay.Node, broadcast, track string) *trackLog {
	l := &trackLog{track: track}
	opts := &client.Options{TLS: &tls.Config{InsecureSkipVerify: true}}
	var reading sync.WaitGroup
	t.Cleanup(reading.Wait)
	reading.Go(func() {
		for f, err := range client.Subscribe(t.Context(), r.URL("https"), broadcast, track, opts) {
			if t.Context().Err() != nil {
				return
			}
			if err != nil {
				t.Errorf("a viewer at %s: %v", r.Name, err)
				return
			}
			l.mu.Lock()
			l.frames, l.arrivals = append(l.frames, frameID{f.Group, f.Index}), append(l.arrivals, time.Now())
			l.mu.Unlock()
		}
	})
	return l
}

// since returns the last frame before start, if there is one, and all that followed.
func (l *trackLog) since(start time.Time) ([]frameID, []time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	i, _ := slices.BinarySearchFunc(l.arrivals, start, time.Time.Compare)
	i = max(i-1, 0)
	return l.frames[i:], l.arrivals[i:]
}

// awaitFrames waits until each log has n frames, counted as by [trackLog.since].
func awaitFrames(t *testing.T, n int, start time.Time, logs ...*trackLog) {
	t.Helper()
	testproc.Eventually(t, "frames arrive", func() error {
		for i, l := range logs {
			frames, _ := l.since(start)
			if len(frames) < n {
				return fmt.Errorf("viewer %d has %d of %d frames of %s", i, len(frames), n, l.track)
			}
		}
		return nil
	})
}

// checkPlayback wants each viewer to have every published frame since start, once and in order. It returns the
// longest time between two of them.
func checkPlayback(t *testing.T, start time.Time, viewers []*trackLog, published map[string]*trackLog) time.Duration {
	t.Helper()
	var longest time.Duration
	for i, v := range viewers {
		got, arrivals := v.since(start)
		var want []frameID
		testproc.Eventually(t, "the viewer at the origin has got as far", func() error {
			all, _ := published[v.track].since(time.Time{})
			first, last := slices.Index(all, got[0]), slices.Index(all, got[len(got)-1])
			if first < 0 || last < first {
				return fmt.Errorf("it has %v, viewer %d has %v", all, i, got)
			}
			want = all[first : last+1]
			return nil
		})
		if !slices.Equal(got, want) {
			t.Fatalf("viewer %d got these frames of %s:\n%v, want\n%v", i, v.track, got, want)
		}
		for j, at := range arrivals[1:] {
			longest = max(longest, at.Sub(arrivals[j]))
		}
	}
	return longest
}
