//go:build e2e

package noisy

import (
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
)

var baseline = flag.String("baseline", "", "a folder with the programs of release 0.4.0, which TestRecordingCost otherwise builds")

const (
	// clipSeconds and clipAudioFrames are the length of a clip.
	clipSeconds, clipAudioFrames = 8, 375
	// warmUp is the length of a stream, in seconds, at which it has filled every cache.
	warmUp = int(moq.CacheExpiry/time.Second) + 2
)

// TestFiftyRecordings records fifty unwatched streams of 2 Mbit/s in 1 GiB, with the shares that the manual gives for that.
func TestFiftyRecordings(t *testing.T) {
	testtool.LongOnly(t)
	s := startServer(t, `memory = {archive = "304MiB", hls = "48MiB", transcode = "48MiB"}`)
	all := addTapings(t, s, 50)
	all.send(t, encodeClip(t, 2_000_000), 80*time.Second)
	all[len(all)-1].awaitSeconds(t, warmUp)
	all.expectRunning(t)
	for _, gauge := range [][2]string{{"relay", "cache_bytes"}, {"ingest", "memory_bytes"}} {
		t.Logf("%s %s: %.0f MiB", gauge[0], gauge[1], s.metric(t, gauge[0], "moqmesh_"+gauge[0]+"_"+gauge[1]+" ")/mib)
	}
	all.expectWhole(t)
	if found := s.shortages(t); len(found) > 0 {
		t.Errorf("something has run out: %+v", found)
	}
}

// TestRecordingCost compares the CPU time of twenty recorded, unwatched streams of 2 Mbit/s with that of release 0.4.0. Both
// servers run at the same time, without a cap, and are measured once their caches are full.
func TestRecordingCost(t *testing.T) {
	const streams, rounds = 20, 5
	testtool.LongOnly(t)
	released, video := *baseline, encodeClip(t, 2_000_000)
	if released == "" {
		released = buildRelease(t, "a85475f")
	}
	var servers [2]*server
	for i, programs := range []string{testproc.Program(t, ""), released} {
		cmd, dir := upCommand(t, programs, "")
		servers[i] = launch(t, cmd, dir)
		servers[i].released = programs == released
	}
	var all tapings
	others := addTapings(t, servers[1], streams)
	for i, tape := range addTapings(t, servers[0], streams) {
		all = append(all, tape, others[i])
	}
	all.send(t, video, 90*time.Second)
	all[len(all)-1].awaitSeconds(t, warmUp)
	var ratios []float64
	for range rounds {
		ours, theirs := servers[0].startCPUClock(t), servers[1].startCPUClock(t)
		time.Sleep(4 * time.Second) // the span that is measured: two groups
		now, before := ours(), theirs()
		ratios = append(ratios, now.total()/before.total())
		t.Logf("ms of CPU a second: %v; release: %v", now, before)
	}
	all.expectRunning(t)
	slices.Sort(ratios)
	t.Logf("share of the release's CPU time: %.2f, the median of %.2f", ratios[rounds/2], ratios)
	if ratios[rounds/2] >= 1 {
		t.Error("this build is no cheaper than the release")
	}
	all.expectWhole(t)
}

// buildRelease builds the programs of a release with its copy of quic-go and, like ours in tests, without the compiler's profile.
func buildRelease(t *testing.T, commit string) (programs string) {
	testproc.NeedCommit(t, commit)
	source := t.TempDir()
	build := exec.CommandContext(t.Context(), "sh", "-c", `git archive "$0" | tar -xC "$1" && env -u GOWORK make -C "$1" programs`, commit, source)
	build.Dir = testtool.Root()
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", commit, err, out)
	}
	return filepath.Join(source, "bin", "test")
}

// cpuUse is the CPU time of each part, in milliseconds a second.
type cpuUse map[string]float64

func (u cpuUse) total() (sum float64) {
	for _, ms := range u {
		sum += ms
	}
	return sum
}

func (u cpuUse) String() string {
	return fmt.Sprintf("%.0f (ingest %.0f, relay %.0f, archive %.0f)", u.total(), u["ingest"], u["relay"], u["archive"])
}

// startCPUClock returns a function that tells the server's use since now.
func (s *server) startCPUClock(t *testing.T) func() cpuUse {
	read := func() map[string]time.Duration {
		used := make(map[string]time.Duration)
		for part, pid := range s.pids {
			p, err := proc.ReadProcess(pid)
			must(t, err)
			used[part] = p.CPU
		}
		return used
	}
	began, before := time.Now(), read()
	return func() cpuUse {
		use := make(cpuUse)
		for part, cpu := range read() {
			use[part] = 1000 * (cpu - before[part]).Seconds() / time.Since(began).Seconds()
		}
		return use
	}
}

// taping is a recorded stream without viewers, whose encoder ends after some repeats of a clip.
type taping struct {
	*stream
	encoder *testproc.Process
	seconds int // that the encoder sends
}

type tapings []*taping

// addTapings creates the streams of a new account.
func addTapings(t *testing.T, s *server, streams int) (all tapings) {
	a := s.addAccount(t, "studio")
	for i := range streams {
		all = append(all, &taping{stream: a.addStream(t, fmt.Sprint("cam", i), "record", "rewind")})
	}
	return all
}

// send starts the encoders, each when the one before is being recorded. All end within a clip's length after a time from now.
func (all tapings) send(t *testing.T, c clip, length time.Duration) {
	end := time.Now().Add(length)
	for _, tape := range all {
		repeats := max(int(time.Until(end)/time.Second), 0)/clipSeconds + 1
		send := ffmpeg(t, fmt.Sprintf("-re -stream_loop %d -i", repeats-1), string(c), "-c", "copy", "-f", "flv", tape.Ingest.RTMP)
		tape.encoder, tape.seconds = testproc.Start(t, "encoder", send), repeats*clipSeconds
		tape.awaitSeconds(t, 0)
	}
}

// expectRunning ends the test if an encoder has ended before the load was measured.
func (all tapings) expectRunning(t *testing.T) {
	t.Helper()
	for _, tape := range all {
		if !tape.encoder.Running() {
			t.Fatalf("the encoder of %s has ended: %s", tape.Namespace, tape.encoder.Tail())
		}
	}
}

// awaitSeconds waits until the recording has a length.
func (tape *taping) awaitSeconds(t *testing.T, seconds int) {
	t.Helper()
	testproc.EventuallyWithin(t, testproc.Timeout+time.Duration(seconds)*time.Second, "the recording of "+tape.Namespace+" grows", func() error {
		tapings{tape}.expectRunning(t)
		found, err := tape.recordings(t.Context())
		if err != nil || len(found) != 1 || found[0].To < float64(seconds) {
			return errors.Join(fmt.Errorf("recordings: %+v, want one of %d s", found, seconds), err)
		}
		return nil
	})
}

// expectWhole waits for the encoders to end, and checks that each stream has one recording, whose download has every frame.
func (all tapings) expectWhole(t *testing.T) {
	t.Helper()
	for _, tape := range all {
		if err := tape.encoder.Wait(time.Duration(tape.seconds) * time.Second); err != nil {
			t.Fatalf("the encoder of %s: %v: %s", tape.Namespace, err, tape.encoder.Tail())
		}
	}
	file := filepath.Join(t.TempDir(), "recording.mp4")
	for _, tape := range all {
		testproc.Eventually(t, "the recording of "+tape.Namespace+" ends", func() error {
			found, err := tape.recordings(t.Context())
			if err != nil || len(found) != 1 || found[0].Live {
				return errors.Join(fmt.Errorf("recordings: %+v", found), err)
			}
			return nil
		})
		mp4, err := getOK(t.Context(), http.DefaultClient, tape.clipURL(t, tape.seconds+1))
		must(t, err)
		must(t, os.WriteFile(file, mp4, 0o600))
		count := exec.Command(testproc.Tool(t, "ffprobe"), strings.Fields("-v error -count_packets -show_entries stream=nb_read_packets -of csv=p=0")...)
		count.Args = append(count.Args, file)
		got := strings.Join(strings.Fields(string(testproc.Run(t, "ffprobe", count))), " ")
		if want := fmt.Sprint(tape.seconds*framesPerGroup/2, tape.seconds/clipSeconds*clipAudioFrames); got != want {
			t.Errorf("the recording of %s has %s frames of video and audio, want %s", tape.Namespace, got, want)
		}
	}
}
