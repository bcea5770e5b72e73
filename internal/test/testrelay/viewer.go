package testrelay

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// The stream that meshes carry.
const (
	StreamRate      = 40  // frames a second
	StreamGroup     = 10  // frames
	streamFrameSize = 500 // bytes
)

// Publish publishes a made-up broadcast at a relay until the test ends.
func Publish(t *testing.T, r *Relay, name string) *testproc.Process {
	t.Helper()
	return testproc.Start(t, "publisher", r.Ours(t, "publish", "--name", name, "--synthetic",
		"--rate", strconv.Itoa(StreamRate), "--group-size", strconv.Itoa(StreamGroup),
		"--frame-size", strconv.Itoa(streamFrameSize)))
}

// Viewer watches a broadcast and remembers what came when.
type Viewer struct {
	Process *testproc.Process
	Came    *Arrivals
}

// keptFor is how long a synthetic track keeps its groups.
const keptFor = 30 * time.Second

// Watch watches a broadcast at a relay until the test ends, through every interruption. It
// asks for all that the track keeps: what is older than a viewer wants may be left out, and
// on a busy machine that would be some of what there was before it came.
func Watch(t *testing.T, r *Relay, name string) Viewer {
	t.Helper()
	came := &Arrivals{}
	cmd := r.Ours(t, "subscribe", "--name", name, "--json", "--max-age", keptFor.String())
	cmd.Stdout = came
	return Viewer{Process: testproc.Start(t, "viewer", cmd), Came: came}
}

// Await waits until n more frames than now have come.
func (v Viewer) Await(t *testing.T, n int) {
	t.Helper()
	before := v.Came.count()
	testproc.Eventually(t, fmt.Sprintf("%d more frames", n), func() error {
		if got := v.Came.count() - before; got < n {
			return fmt.Errorf("%d came", got)
		}
		return nil
	})
}

// Stop ends the viewer before the test does.
func (v Viewer) Stop() { v.Process.Stop() }

// Arrivals takes the lines of moqmesh subscribe --json.
type Arrivals struct {
	mu      sync.Mutex
	partial []byte
	frames  []arrival
	broken  error // the first line that is no frame
}

// arrival is one frame.
type arrival struct {
	Group uint64 `json:"group"`
	Frame int    `json:"frame"`
	at    time.Time
}

func (a *Arrivals) Write(b []byte) (int, error) {
	now := time.Now()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.partial = append(a.partial, b...)
	for {
		line, rest, whole := bytes.Cut(a.partial, []byte("\n"))
		if !whole {
			return len(b), nil
		}
		f := arrival{at: now}
		if err := json.Unmarshal(line, &f); err != nil && a.broken == nil {
			a.broken = fmt.Errorf("line %q: %w", line, err)
		}
		a.frames = append(a.frames, f)
		a.partial = rest
	}
}

func (a *Arrivals) count() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.frames)
}

// Silence is the longest time between two frames.
func (a *Arrivals) Silence() time.Duration { return a.SilenceSince(time.Time{}) }

// SilenceSince is the same of those that ended after a time.
func (a *Arrivals) SilenceSince(start time.Time) (longest time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i := 1; i < len(a.frames); i++ {
		if a.frames[i].at.After(start) {
			longest = max(longest, a.frames[i].at.Sub(a.frames[i-1].at))
		}
	}
	return longest
}

// newest is the highest group of which something has come.
func (a *Arrivals) newest() (group uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, f := range a.frames {
		group = max(group, f.Group)
	}
	return group
}

// Intact waits until everything below the group that is the newest now has come, and fails
// where it has not. The viewer skips a group that comes more than 3 s after a newer one.
func (v Viewer) Intact(t *testing.T) {
	t.Helper()
	upTo := v.Came.newest()
	testproc.Eventually(t, "whole groups", func() error { return v.Came.flaw(upTo) })
}

// flaw says what is wrong with the groups that came below one: a frame twice or out of its
// place in the group, a group short of frames, a group left out.
func (a *Arrivals) flaw(upTo uint64) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.broken != nil {
		return a.broken
	}
	if len(a.frames) == 0 {
		return fmt.Errorf("nothing came")
	}
	next := map[uint64]int{} // frames of each group
	first := a.frames[0].Group
	for _, f := range a.frames {
		if f.Frame != next[f.Group] {
			return fmt.Errorf("group %d: frame %d where %d was due", f.Group, f.Frame, next[f.Group])
		}
		next[f.Group]++
		first = min(first, f.Group)
	}
	for g := first; g < upTo; g++ {
		if next[g] != StreamGroup {
			return fmt.Errorf("group %d of %d to %d has %d frames, want %d", g, first, upTo, next[g], StreamGroup)
		}
	}
	return nil
}
