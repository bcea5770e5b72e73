//go:build interop

package interop

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	model "github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// moqNetVersion is a version in which the client in the folder moqnet is tested.
type moqNetVersion struct {
	name  string
	timed bool // the crate sends the timestamps of frames, and reads those of its own publisher
	vague bool // it reports unused numbers as stale groups, also from its own publisher
}

var moqNetVersions = []moqNetVersion{
	{name: "moq-lite-06", vague: true},
	moqNet07,
	{name: "moq-transport-22", timed: true},
}

// moqNetTracks are those that the client publishes. All but the last number their groups by their timestamps.
var moqNetTracks = []string{"video", "audio", "messages", "untimed"}

// moqNetBudget is the maximum age of viewers. One that waits for unused numbers is late by all of it.
const moqNetBudget = 10 * time.Second

// moqNetEvent is a line that the client prints.
type moqNetEvent struct {
	Event, Error string
	Identity     string // of an announcement
	End          uint64 // of a group
	moqNetFrame
	Timestamp, Timescale uint64
	Delay                int64 `json:"delay_us"`
}

// moqNetFrame identifies a frame.
type moqNetFrame struct {
	Track string
	Group uint64
	Size  int
	Sum   uint32
}

// moqNetLog has the events of a publisher or a viewer, which is that client or our library.
type moqNetLog struct {
	moqNetVersion
	done <-chan struct{} // is closed after the last event

	mu      sync.Mutex
	partial []byte
	events  []moqNetEvent
}

func (l *moqNetLog) Write(b []byte) (int, error) {
	for l.partial = append(l.partial, b...); ; {
		line, rest, whole := bytes.Cut(l.partial, []byte("\n"))
		if !whole {
			return len(b), nil
		}
		var e moqNetEvent
		if err := json.Unmarshal(line, &e); err != nil {
			e.Error = err.Error()
		}
		l.add(e)
		l.partial = rest
	}
}

func (l *moqNetLog) add(e moqNetEvent) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.events = append(l.events, e)
}

// addFrame adds the event that the client would print.
func (l *moqNetLog) addFrame(track string, group, timescale uint64, f model.Frame) {
	sum := fnv.New32a()
	sum.Write(f.Payload)
	sent, _ := strconv.ParseInt(string(f.Payload[:min(len(f.Payload), 16)]), 10, 64)
	l.add(moqNetEvent{"frame", "", "", 0, moqNetFrame{track, group, len(f.Payload), sum.Sum32()}, f.Timestamp, timescale, time.Now().UnixMicro() - sent})
}

// find returns the events of a kind; track "" = of any.
func (l *moqNetLog) find(event, track string) []moqNetEvent {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.events), func(e moqNetEvent) bool { return e.Event != event || track != "" && e.Track != track })
}

// awaitFrames waits until each track has had n frames, or the log has ended.
func (l *moqNetLog) awaitFrames(t *testing.T, n int) {
	t.Helper()
	testproc.Eventually(t, fmt.Sprint(n, " frames"), func() error {
		select {
		case <-l.done:
			return nil
		default:
		}
		for _, track := range moqNetTracks {
			if got := len(l.find("frame", track)); got < n {
				return fmt.Errorf("%d of %s", got, track)
			}
		}
		return nil
	})
}

// startMoqNet starts the client. A publisher ends when stop is called.
func startMoqNet(t *testing.T, role string, v moqNetVersion, url, name string, options ...string) (log *moqNetLog, stop func()) {
	t.Helper()
	program := testtool.Find(t, path.Join(cmp.Or(os.Getenv("CARGO_TARGET_DIR"), "./moqnet/target"), "debug/moqnet-peer"), "interop/install moqnet")
	cmd := exec.Command(program, append([]string{role, v.name, url, name}, options...)...)
	stdin, input := testproc.Pipe(t)
	defer stdin.Close()
	log = &moqNetLog{moqNetVersion: v}
	cmd.Stdin, cmd.Stdout = stdin, log
	p := testproc.Start(t, "moqnet-"+role, cmd)
	log.done = p.Exited
	return log, func() {
		_ = input.Close() // the exit status tells
		p.Succeed(t)
	}
}

// watchWithLibrary reads the tracks with our library.
func watchWithLibrary(t *testing.T, r *testrelay.Relay, name string, backlog bool) *moqNetLog {
	done := make(chan struct{})
	log := &moqNetLog{timed: true, done: done}
	opts := &client.Options{TLS: transport.Pinned(nil, r.Fingerprint), MaxAge: moqNetBudget, Backlog: backlog}
	opts.OnGap = func(_, track string, gap client.Gap) {
		if gap.Reason != client.GapBeforeStart {
			log.add(moqNetEvent{Event: "gap", Track: track, Error: fmt.Sprintf("%+v", gap)})
		}
	}
	var readers sync.WaitGroup
	for _, track := range moqNetTracks {
		readers.Go(func() {
			for f, err := range client.Subscribe(t.Context(), r.URL("moqt"), name, track, opts) {
				if err != nil {
					log.add(moqNetEvent{Event: "end", Track: track, Error: err.Error()})
					return
				}
				log.addFrame(track, f.Group, f.Timescale, f.Frame)
			}
			log.add(moqNetEvent{Event: "end", Track: track})
		})
	}
	go func() { readers.Wait(); close(done) }()
	t.Cleanup(readers.Wait)
	return log
}

// expectFrames demands that a viewer ends well, with all that was sent from the start of some group on. It returns how many
// frames precede that, and the longest delay in the later half of a track.
func (l *moqNetLog) expectFrames(t *testing.T, sent *moqNetLog, direct bool) (before int, delay time.Duration) {
	t.Helper()
	select {
	case <-l.done:
	case <-time.After(testproc.Timeout):
		t.Fatalf("the viewer has not ended; ends of tracks: %+v", l.find("end", ""))
	}
	faults := slices.DeleteFunc(slices.Clone(l.events), func(e moqNetEvent) bool { return e.Error == "" || e.Event == "gap" && l.vague })
	for _, e := range faults[:min(len(faults), 4)] {
		t.Errorf("%s of %s, group %d: %s (one of %d faults)", e.Event, e.Track, e.Group, e.Error, len(faults))
	}
	for _, track := range moqNetTracks {
		got, all := l.find("frame", track), sent.find("frame", track)
		if len(got) == 0 || len(l.find("end", track)) != 1 {
			t.Errorf("%s: %d frames, and the ends %+v", track, len(got), l.find("end", track))
			continue
		}
		first := max(slices.IndexFunc(all, func(e moqNetEvent) bool { return e.Group == got[0].Group }), 0)
		before += first
		if len(got) != len(all)-first {
			t.Errorf("%s: %d frames from group %d on, want %d", track, len(got), got[0].Group, len(all)-first)
		}
		for i, want := range all[first:min(first+len(got), len(all))] {
			f := got[i]
			timed := l.timed && sent.timed && want.Timescale != 0 && (f.Timescale != 0 || direct && l.name == sent.name)
			if f.moqNetFrame != want.moqNetFrame || timed && (f.Timestamp != want.Timestamp || f.Timescale != want.Timescale) {
				t.Errorf("frame %d = %+v, want %+v", first+i, f, want)
				break
			}
		}
		for _, f := range got[len(got)/2:] {
			delay = max(delay, time.Duration(f.Delay)*time.Microsecond)
		}
	}
	return before, delay
}

// startMoqNetMesh starts two relays, and returns them with the scheme by which the client reaches each.
func startMoqNetMesh(t *testing.T) (origin, edge *testrelay.Node, urls map[string]string) {
	m := testrelay.NewMesh(t, map[string]testrelay.Plan{"origin": {Plain: true}, "edge": {Dials: []string{"origin"}, Rewind: true}})
	origin, edge = m["origin"], m["edge"]
	origin.Insiders = append(origin.Insiders, "127.0.0.1") // for the archive
	m.Start(t)
	return origin, edge, map[string]string{"one-relay": origin.URL("tcp"), "two-relays": edge.URL("ws")}
}

// watchWithMoqNet adds a viewer for each version and URL.
func watchWithMoqNet(t *testing.T, viewers map[string]*moqNetLog, urls map[string]string, name string, options ...string) {
	for _, v := range moqNetVersions {
		for way, url := range urls {
			all := append([]string{"--ordered", "--max-age", fmt.Sprint(moqNetBudget.Milliseconds())}, options...)
			viewers[way+"/"+v.name], _ = startMoqNet(t, "watch", v, url, name, all...)
		}
	}
}

// expectLive lets the viewers watch for a while, ends the broadcast, and demands that they had all of it on time.
func expectLive(t *testing.T, viewers map[string]*moqNetLog, sent *moqNetLog, stop func()) {
	for _, viewer := range viewers {
		viewer.awaitFrames(t, 8)
	}
	stop()
	for _, name := range slices.Sorted(maps.Keys(viewers)) {
		t.Run(name, func(t *testing.T) {
			_, delay := viewers[name].expectFrames(t, sent, true)
			t.Logf("the longest delay is %v", delay)
			if delay > moqNetBudget/5 {
				t.Error("the viewer is late")
			}
		})
	}
}

// TestMoqNetPublishes: what the client publishes reaches itself in every version, and our library: through one relay, through
// two, and from an archive.
func TestMoqNetPublishes(t *testing.T) {
	for _, v := range moqNetVersions {
		t.Run(v.name, func(t *testing.T) {
			t.Parallel()
			const name = "cam"
			origin, edge, urls := startMoqNetMesh(t)
			key, sign := hlsKey(t)
			options := []string{"--folder", t.TempDir(), "--record", name, "--retention-min-free", "0", "--auth-key", key}
			for _, track := range moqNetTracks {
				options = append(options, "--record-tracks", track)
			}
			archive := startService(t, "moqmesh-archive", origin.Relay, options...)
			sent, stop := startMoqNet(t, "publish", v, origin.URL("tcp"), name, "--first", "1000000") // moq-lite-06 cannot name group 0 as a start
			run := testmedia.AwaitReplay(t, edge.Relay, name)
			sent.awaitFrames(t, 3) // the viewers join late
			archive.Stop()
			sent.awaitFrames(t, 6)
			archive = startService(t, "moqmesh-archive", origin.Relay, options...)
			viewers := map[string]*moqNetLog{
				"one-relay/library":  watchWithLibrary(t, origin.Relay, name, false),
				"two-relays/library": watchWithLibrary(t, edge.Relay, name, false),
			}
			watchWithMoqNet(t, viewers, urls, name)
			expectLive(t, viewers, sent, stop)
			// A reader that joins late may fetch its first group. Those who try unused numbers fetch hundreds.
			if n := origin.Figure(t, `fetches_total{role="subscriber",tier=""}`); n > 2*float64(len(moqNetTracks)) {
				t.Errorf("the publisher has got %v fetches", n)
			}

			expectNoGaps(t, archive.url+"/recordings/"+name+"?jwt="+sign("", time.Hour, "**/.rewind/*"))
			viewers = map[string]*moqNetLog{"replay/library": watchWithLibrary(t, edge.Relay, run, true)}
			watchWithMoqNet(t, viewers, map[string]string{"replay": edge.URL("ws")}, run, "--from", "1000000", "--unannounced")
			for _, name := range slices.Sorted(maps.Keys(viewers)) {
				t.Run(name, func(t *testing.T) {
					if before, _ := viewers[name].expectFrames(t, sent, false); before > 0 {
						t.Errorf("the first %d frames are missing", before)
					}
				})
			}
		})
	}
}

// expectNoGaps waits until an archive lists a run that has ended, and demands that it is whole.
func expectNoGaps(t *testing.T, url string) {
	t.Helper()
	var body []byte
	var list struct{ Recordings []apitypes.Recording }
	testproc.Eventually(t, "the end of the run", func() error {
		_, body = getWith(http.DefaultClient)(t.Context(), url)
		if err := json.Unmarshal(body, &list); err != nil || len(list.Recordings) != 1 || list.Recordings[0].Live {
			return fmt.Errorf("the list is %s", body)
		}
		return nil
	})
	tracks := list.Recordings[0].Tracks
	if len(tracks) != len(moqNetTracks) || slices.ContainsFunc(tracks, func(track apitypes.RecordedTrack) bool { return len(track.Gaps) > 0 }) {
		t.Errorf("want %d tracks without gaps: %s", len(moqNetTracks), body)
	}
}

// TestMoqNetWatchesOurLibrary: in every version, through one relay and through two.
func TestMoqNetWatchesOurLibrary(t *testing.T) {
	t.Parallel()
	const name = "cam"
	origin, _, urls := startMoqNetMesh(t)
	sent := &moqNetLog{timed: true}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var writers sync.WaitGroup
	publisher, err := client.Publish(t.Context(), origin.URL("moqt"), name, &client.Options{TLS: transport.Pinned(nil, origin.Fingerprint), Prepare: func(b *model.Broadcast) error {
		for _, track := range moqNetTracks {
			w, err := b.Create(track, model.TrackInfo{Timescale: 1e6, MaxAge: 3 * moqNetBudget})
			if err != nil {
				return err
			}
			writers.Go(func() { writeLikeMoqNet(ctx, t, w, sent) })
		}
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	sent.awaitFrames(t, 3)
	viewers := map[string]*moqNetLog{}
	watchWithMoqNet(t, viewers, urls, name)
	expectLive(t, viewers, sent, func() {
		cancel()
		writers.Wait()
		if err := publisher.Close(); err != nil {
			t.Error(err)
		}
	})
}

// writeLikeMoqNet writes a group of two frames every 400 ms until ctx ends. The groups of the last track are counted, and those
// of the others have their timestamp as their number.
func writeLikeMoqNet(ctx context.Context, t *testing.T, w *model.TrackWriter, sent *moqNetLog) {
	defer w.Finish()
	const interval = 400_000 // µs
	track, ticks := w.Key().Name, time.Tick(interval*time.Microsecond)
	for i := uint64(0); ctx.Err() == nil; i++ {
		group := i
		if track != "untimed" {
			if group *= interval; i > 0 {
				w.SkipGroups(group-interval+1, group-1)
			}
		}
		var frames []model.Frame
		for j := range uint64(2) {
			frames = append(frames, model.Frame{Timestamp: i*interval + j*1000, Payload: fmt.Appendf(nil, "%d %d", time.Now().UnixMicro(), j)})
			sent.addFrame(track, group, 1e6, frames[j])
		}
		if err := w.WriteGroup(group, frames...); err != nil {
			t.Error(err)
		}
		<-ticks
	}
}
