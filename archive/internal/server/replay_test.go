package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/replays"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// timelineOf returns the records of the newest group of a timeline as "time group date", with dates in seconds since start.
func timelineOf(t *testing.T, frames []client.Frame, start time.Time) (records []string) {
	t.Helper()
	for _, f := range frames {
		var added [][3]json.RawMessage
		check(t, json.Unmarshal(f.Payload, &added))
		if f.Index == 0 {
			records = nil
		}
		for _, r := range added {
			var date int64
			check(t, json.Unmarshal(r[2], &date))
			records = append(records, fmt.Sprintf("%s %s %v", r[0], r[1], time.UnixMilli(date).Sub(start).Seconds()))
		}
	}
	return records
}

func TestReplayFollowsTheBroadcastToItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, start := newRig(t), time.Now()
		p := r.publish("cam", "a", "run1")
		msf, err := p.broadcast.Create("catalog", moq.TrackInfo{})
		check(t, err)
		check(t, msf.WriteGroup(0, moq.Frame{Payload: []byte(`{"version":1,"tracks":[{"name":"data","role":"video","isLive":true}]}`)}))
		p.send(2500 * time.Millisecond)
		b := r.replay(replay.Path("cam", "run1"))
		frames, ended := r.watch(b, "data")
		timeline, _ := r.watch(b, "data.timeline")
		hang, _ := r.watch(b, "catalog.json")
		msfs, _ := r.watch(b, "catalog")
		p.send(2500 * time.Millisecond)
		time.AfterFunc(time.Millisecond, func() { // after the other tracks have ended
			check(t, msf.WriteGroup(1, moq.Frame{Payload: []byte(`{"version":1,"isComplete":true,"tracks":[]}`)}))
		})
		p.end()
		time.Sleep(5 * time.Second) // for which a reader waits for versions that it has missed

		if got := frames(); len(got) != 12 || got[0].Group != 2 || string(got[11].Payload) != "a 19" || !ended() {
			t.Errorf("a subscriber has %d frames, and ended is %v", len(got), ended())
		}
		want := []string{"0 [0,0] 0", "1000 [1,0] 1", "2000 [2,0] 2", "3000 [3,0] 3", "4000 [4,0] 4"}
		if diff := cmp.Diff(want, timelineOf(t, timeline(), start)); diff != "" || len(timeline()) != 3 {
			t.Errorf("timeline of %d frames (-want +got):\n%s", len(timeline()), diff)
		}
		const track = `"data":{"kind":"video","timeline":"data.timeline","rendition":{"codec":"x"},"startMs":0`
		for _, c := range []struct {
			frame client.Frame
			want  string
		}{
			{hang()[0], `"replay":{"ended":false,"run":"run1","tracks":{` + track + `}}}`},
			{hang()[len(hang())-1], `"replay":{"ended":true,"run":"run1","tracks":{` + track + `,"endMs":4750}}}`},
			{msfs()[0], `{"depends":["data"],"isLive":true,"mimeType":"application/json","name":"data.timeline","packaging":"mediatimeline"}`},
			{msfs()[len(msfs())-1], `{"isLive":false,"name":"data","role":"video","trackDuration":4750}`},
		} {
			if !strings.Contains(string(c.frame.Payload), c.want) {
				t.Errorf("catalog %s\nlacks %s", c.frame.Payload, c.want)
			}
		}
		if got := r.fetch(replay.Path("cam", "run1"), "catalog.recorded", 1); len(got) != 1 || !strings.Contains(string(got[0].Payload), "isComplete") {
			t.Errorf("the last version of the catalog: %v", got)
		}
	})
}

// The hang catalog drops a track before the MSF catalog does.
func TestReplayKeepsTheFormatOfADroppedTrack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "run1")
		msf, err := p.broadcast.Create("catalog", moq.TrackInfo{})
		check(t, err)
		check(t, msf.WriteGroup(0, moq.Frame{Payload: []byte(`{"version":1,"tracks":[{"name":"data","role":"video"}]}`)}))
		p.send(2 * time.Second)
		check(t, p.catalog.WriteGroup(1, moq.Frame{Payload: []byte(`{"run":"run1","video":{"renditions":{"next":{"codec":"y"}}}}`)}))
		p.send(2 * time.Second)

		hang, _ := r.watch(r.replay(replay.Path("cam", "run1")), "catalog.json")
		p.send(6 * time.Second) // a reader waits for the versions that it has missed
		if got, want := string(hang()[len(hang())-1].Payload), `"rendition":{"codec":"x"}`; !strings.Contains(got, want) {
			t.Errorf("catalog %s\nlacks %s", got, want)
		}
	})
}

func TestTimelineTakesLateGroupsAndDropsExpiredOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, start := newRig(t, func(c *conf.Config) { c.Retention.Age = time.Minute }), time.Now()
		p := r.publish("cam", "a", "run1")
		p.send(time.Second)
		timeline, _ := r.watch(r.replay(r.only().Path), "data.timeline")
		time.Sleep(time.Second)
		p.next += framesInGroup
		p.send(time.Second)
		check(t, p.data.WriteGroup(1, p.frames(1)...))
		p.send(5 * time.Second)
		if got := timelineOf(t, timeline(), start); len(got) != 8 || got[1] != "1000 [1,0] 1" {
			t.Errorf("with a late group: %q", got)
		}
		p.send(4 * time.Minute)
		got := timelineOf(t, timeline(), start)
		if len(got) < 60 || len(got) > 125 || got[len(got)-1] != "247000 [247,0] 247" {
			t.Errorf("with a minute kept: %q", got)
		}
	})
}

func TestFiftyViewersReadOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "run1")
		p.send(5 * time.Second)
		path := r.only().Path
		var viewers sync.WaitGroup
		for range 50 {
			viewers.Go(func() {
				if got := r.fetch(path, "data", 1); len(got) != framesInGroup {
					t.Errorf("%d frames", len(got))
				}
			})
		}
		if viewers.Wait(); r.store.Counters.Reads.Load() != 1 {
			t.Errorf("%d reads", r.store.Counters.Reads.Load())
		}
	})
}

func TestWhichRunsAreAnnounced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		expect := func(when string, runs ...string) {
			t.Helper()
			time.Sleep(2 * time.Second)
			var got []string
			for _, path := range r.origin.Paths(replay.Prefix("cam"), moq.Reader{}) {
				_, run, _ := replay.Split(path)
				got = append(got, run)
			}
			if !cmp.Equal(got, runs) {
				t.Errorf("%s: %q, want %q", when, got, runs)
			}
		}
		show := func(run string, length time.Duration, announced ...string) {
			p := r.publish("cam", "a", run)
			p.send(length)
			expect("live", announced...)
			p.end()
		}
		show("run0", time.Second, "run0")
		time.Sleep(timeline.MaxBreak)
		show("run1", time.Second, "run1")
		show("run2", 2*replays.Handover, "run1", "run2")
		r.stop()
		r.start()
		expect("after a restart", "run1", "run2")
		r.call("POST", "/open/cam?run=run0")
		expect("opened", "run0", "run1", "run2")
		time.Sleep(replays.OpenFor)
		expect("an hour later", "run1", "run2")
		r.cfg.Linger = time.Hour
		r.stop()
		r.start()
		expect("beyond linger")
		r.call("POST", "/open/cam")
		expect("the newest timeline opened", "run1", "run2")
	})
}

// Relays would close the session over a path that no protocol can carry.
func TestNameTooDeepForAReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		name := strings.Repeat("a/", wire.MaxSegments-2) + "cam"
		r.publish(name, "a", "run1").send(time.Second)
		if paths := r.origin.Paths("", moq.Reader{Hidden: true}); len(paths) != 1 || r.log.Count("too long for its replays") != 1 || len(r.store.All()) > 0 {
			t.Errorf("announced: %q", paths)
		}
	})
}

// A replay's catalog can list a track before the archive has it. Requests for it wait, but not for good.
func TestListedTrackIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, run := newRig(t), replay.NewRun(time.Now())
		p := r.publish("cam", "a", run)
		p.send(2 * time.Second)
		listing := `{"run":%q,"video":{"renditions":{"data":{"codec":"x"},"late":{"codec":"x"},"never":{"codec":"x"}}}}`
		check(t, p.catalog.WriteGroup(1, moq.Frame{Payload: fmt.Appendf(nil, listing, run)}))
		synctest.Wait()
		recorded := r.replay(r.only().Path)
		frames, _ := r.watch(recorded, "late")
		synctest.Wait()
		late, err := p.broadcast.Create("late", moq.TrackInfo{Timescale: 1000})
		check(t, err)
		check(t, late.WriteGroup(0, moq.Frame{Payload: []byte("here")}))
		if p.send(time.Second); len(frames()) != 1 {
			t.Errorf("the track has the frames %v, want one", frames())
		}
		for name, want := range map[string]time.Duration{"never": 3 * time.Second, "unlisted": 0} {
			track, err := recorded.Hold(moq.TrackKey{Name: name})
			check(t, err)
			began := time.Now()
			if _, err := track.Info(t.Context()); !errors.Is(err, moq.ErrNotFound) || time.Since(began) != want {
				t.Errorf("%s: %v after %v, want \"not found\" after %v", name, err, time.Since(began), want)
			}
			track.Drop()
		}
	})
}
