//go:build timing

package timing

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq/client"
)

// TestTranscoderCost measures the latency and CPU time that a worker adds, and how soon another replaces it. Publisher and
// workers are at one relay, the viewers of source and rendition at the next.
func TestTranscoderCost(t *testing.T) {
	for _, c := range []struct{ name, source, step string }{
		{"720p to 240p", "s=1280x720:r=30 -b:v 3M -bf 0", "240p:400k"},
		{"1080p to 720p", "s=1920x1080:r=30 -b:v 6M -bf 0", "720p:2500k"},
		{"1080p with B-frames to 480p", "s=1920x1080:r=30 -b:v 6M -bf 2", "480p:1000k"},
	} {
		t.Run(c.name, func(t *testing.T) {
			rounds := 5
			large := strings.HasPrefix(c.name, "1080p")
			if large {
				testtool.LongOnly(t)
			} else if !testtool.Long {
				rounds = 3
			}
			m := testrelay.NewMesh(t, map[string]testrelay.Plan{"origin": {}, "edge": {Dials: []string{"origin"}}})
			origin := m["origin"]
			origin.Insiders = append(origin.Insiders, "127.0.0.1")
			m.Start(t)
			film := filepath.Join(t.TempDir(), "film.mp4")
			testproc.Run(t, "ffmpeg", exec.Command(testproc.Tool(t, "ffmpeg"),
				append(strings.Fields("-v error -f lavfi -i testsrc2=d=2:"+c.source+" -c:v libx264 -preset veryfast -g 60"), film)...))
			testproc.Start(t, "publisher", origin.Ours(t, "publish", "--name", "cam", "--media", "--loop", film))
			workers := []testmedia.Transcoder{testmedia.StartTranscoder(t, origin.Relay, "--ladder", c.step)}
			v := watchBoth(t, m["edge"].Relay, "cam")
			var added, gaps []time.Duration
			var load, share []float64
			for range rounds {
				v.next(t, 30) // it has caught up
				workers = append(workers, testmedia.StartTranscoder(t, origin.Relay, "--ladder", c.step))
				busy := workers[len(workers)-2]
				began := time.Now()
				own, children := cpuWithChildren(t, busy.PID())
				delays, _ := v.next(t, 120)
				ownAfter, childrenAfter := cpuWithChildren(t, busy.PID())
				added, load = append(added, testtiming.Median(delays)), append(load, float64(childrenAfter-children)/float64(time.Since(began)))
				share = append(share, float64(ownAfter-own)/float64(childrenAfter-children))
				busy.Kill()
				_, gap := v.next(t, 10)
				gaps = append(gaps, gap)
			}
			t.Logf("added latency %v (target: 100ms); ffmpeg %.0f %% of a core, the worker %.1f %% of that; after a kill %v of %v",
				testtiming.Median(added), 100*testtiming.Median(load), 100*testtiming.Median(share), testtiming.Median(gaps), gaps)
			if testtiming.Median(gaps) > 4*time.Second {
				t.Error("want another worker within 4 s")
			}
			// The latency of a small source shows whether frames are held back, that of a large one the processor's speed.
			if !large && testtiming.Median(added) > 100*time.Millisecond {
				t.Error("want at most 100 ms of added latency")
			}
		})
	}
}

// bothViewers notes when the pictures of a source and of its rendition arrive.
type bothViewers struct {
	mu           sync.Mutex
	source       map[uint64]time.Time // by timestamp
	delays, gaps []time.Duration      // of the rendition: behind the source, and after the picture before
}

func watchBoth(t *testing.T, r *testrelay.Relay, name string) *bothViewers {
	v, last := &bothViewers{source: make(map[uint64]time.Time)}, time.Now()
	testmedia.FollowVideo(t, r, name, func(_ string, f client.Frame) {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.source[f.Timestamp] = time.Now()
	})
	testmedia.FollowVideo(t, r, transcoded.Path(name), func(_ string, f client.Frame) {
		v.mu.Lock()
		defer v.mu.Unlock()
		if came, ok := v.source[f.Timestamp]; ok {
			v.delays, v.gaps, last = append(v.delays, time.Since(came)), append(v.gaps, time.Since(last)), time.Now()
		}
	})
	return v
}

// next waits for more pictures of both.
func (v *bothViewers) next(t *testing.T, pictures int) (delays []time.Duration, longestGap time.Duration) {
	v.mu.Lock()
	v.delays, v.gaps = nil, nil
	v.mu.Unlock()
	testproc.Eventually(t, "pictures of the rendition", func() error {
		v.mu.Lock()
		defer v.mu.Unlock()
		if len(v.delays) < pictures {
			return testproc.ErrNotYet
		}
		delays, longestGap = slices.Clone(v.delays), slices.Max(v.gaps)
		return nil
	})
	return delays, longestGap
}

// cpuWithChildren returns the CPU time of a process, and that of its running children.
func cpuWithChildren(t *testing.T, pid int) (own, children time.Duration) {
	read := func(pid int) time.Duration {
		s, err := proc.Read(pid)
		if err != nil {
			t.Fatal(err)
		}
		return s.CPU
	}
	all, _ := filepath.Glob("/proc/[0-9]*/status")
	for _, file := range all {
		if status, _ := os.ReadFile(file); strings.Contains(string(status), fmt.Sprintf("\nPPid:\t%d\n", pid)) {
			child, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			children += read(child)
		}
	}
	if children == 0 {
		t.Fatal("the worker runs no ffmpeg")
	}
	return read(pid), children
}
