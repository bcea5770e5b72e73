package interop

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"
)

// The stream that meshes carry.
const (
	streamRate      = 40  // frames a second
	streamGroup     = 10  // frames
	streamFrameSize = 500 // bytes
)

// publish publishes a made-up broadcast at a relay until the test ends.
func publish(t *testing.T, r *relay, name string) *process {
	t.Helper()
	return start(t, "publisher", r.ours(t, "publish", "--name", name, "--synthetic",
		"--rate", strconv.Itoa(streamRate), "--group-size", strconv.Itoa(streamGroup),
		"--frame-size", strconv.Itoa(streamFrameSize)))
}

// viewer watches a broadcast and remembers what came when.
type viewer struct {
	process *process
	came    *arrivals
}

// keptFor is how long a synthetic track keeps its groups.
const keptFor = 30 * time.Second

// watch watches a broadcast at a relay until the test ends, through every interruption. It
// asks for all that the track keeps: what is older than a viewer wants may be left out, and
// on a busy machine that would be some of what there was before it came.
func watch(t *testing.T, r *relay, name string) viewer {
	t.Helper()
	came := &arrivals{}
	cmd := r.ours(t, "subscribe", "--name", name, "--json", "--max-age", keptFor.String())
	cmd.Stdout = came
	return viewer{process: start(t, "viewer", cmd), came: came}
}

// await waits until n more frames than now have come.
func (v viewer) await(t *testing.T, n int) {
	t.Helper()
	before := v.came.count()
	eventually(t, fmt.Sprintf("%d more frames", n), func() error {
		if got := v.came.count() - before; got < n {
			return fmt.Errorf("%d came", got)
		}
		return nil
	})
}

// stop ends the viewer before the test does.
func (v viewer) stop() { v.process.stop() }

// arrivals takes the lines of moqmesh subscribe --json.
type arrivals struct {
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

func (a *arrivals) Write(b []byte) (int, error) {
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

func (a *arrivals) count() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.frames)
}

// silence is the longest time between two frames.
func (a *arrivals) silence() time.Duration { return a.silenceSince(time.Time{}) }

// silenceSince is the same of those that ended after a time.
func (a *arrivals) silenceSince(start time.Time) (longest time.Duration) {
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
func (a *arrivals) newest() (group uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, f := range a.frames {
		group = max(group, f.Group)
	}
	return group
}

// intact waits until everything below the group that is the newest now has come, and fails
// where it has not: newer groups may overtake older ones for as long as these are kept.
func (v viewer) intact(t *testing.T) {
	t.Helper()
	upTo := v.came.newest()
	eventually(t, "whole groups", func() error { return v.came.flaw(upTo) })
}

// flaw says what is wrong with the groups that came below one: a frame twice or out of its
// place in the group, a group short of frames, a group left out.
func (a *arrivals) flaw(upTo uint64) error {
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
		if next[g] != streamGroup {
			return fmt.Errorf("group %d of %d to %d has %d frames, want %d", g, first, upTo, next[g], streamGroup)
		}
	}
	return nil
}
