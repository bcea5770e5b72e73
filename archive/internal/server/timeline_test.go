package server

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
)

// expectTimeline demands the spans that the replay of a run lists, each as "RUN FROM-TO@POSITION" in seconds.
func (r *rig) expectTimeline(run, newest string, want ...string) {
	r.t.Helper()
	synctest.Wait()
	var doc []byte
	_ = feed.Source{Broadcast: r.replay(replay.Path("cam", run))}.Follow(r.t.Context(), timeline.Track, func(_ uint64, _ int, frame []byte) error {
		doc = frame
		return feed.Done
	})
	listed, err := timeline.Parse(doc)
	check(r.t, err)
	var got []string
	for _, s := range listed.Spans {
		got = append(got, fmt.Sprintf("%s %.2f-%.2f@%.2f", s.Run, s.From.Seconds(), s.To.Seconds(), s.Position.Seconds()))
	}
	if fmt.Sprint(got) != fmt.Sprint(want) || listed.Newest != newest {
		r.t.Errorf("the timeline is %q with the newest run %s, want %q and %s", got, listed.Newest, want, newest)
	}
}

// The standby has been running for 10 s when it takes over, and the primary for 50 s more when it returns.
func TestTakeoverAndReturn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		primary, standby := r.publish("cam", "primary", "a"), r.publish(".idle", "standby", "b")
		var sending sync.WaitGroup
		sending.Go(func() { primary.send(130 * time.Second) })
		sending.Go(func() { standby.send(70 * time.Second) })
		time.Sleep(10_600 * time.Millisecond)
		takeover := r.origin.Publish("cam", standby.broadcast)
		time.Sleep(50 * time.Second)
		r.expectTimeline("a", "b", "a 0.00-10.50@0.00", "b 10.00-0.00@10.50")
		takeover.Withdraw()
		sending.Wait()
		primary.end()
		time.Sleep(10 * time.Second)
		for range 2 {
			r.expectTimeline("b", "a", "a 0.00-10.50@0.00", "b 10.00-60.50@10.50", "a 60.00-129.75@61.00")
			if opened := r.call("POST", "/open/cam").Body.String(); !strings.Contains(opened, `"run":"a"`) {
				t.Errorf("the newest run is %s", opened)
			}
			for _, recording := range r.recordings() {
				for _, track := range recording.Tracks {
					if track.Gaps != nil {
						t.Errorf("run %s has the gaps %v in %s", recording.Run, track.Gaps, track.Name)
					}
				}
			}
			r.kill()
			r.start()
		}
	})
}

// Just after recording was switched on, a standby's earlier groups are not stored. Its span must not begin with one of them, and
// must be there as soon as that is known, since HLS playlists wait for it.
func TestSpanBeginsWithAStoredGroup(t *testing.T) {
	for delay := time.Duration(0); delay < time.Second; delay += 150 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, recordNothing)
			time.Sleep(5 * time.Second)
			primary, standby := r.publish("a/cam", "primary", "a"), r.publish(".idle", "standby", "b")
			var sending sync.WaitGroup
			sending.Go(func() { primary.send(20 * time.Second) })
			sending.Go(func() { standby.send(20 * time.Second) })
			time.Sleep(5 * time.Second)
			r.cfg.Record.Broadcasts = []string{"a/**"}
			check(t, r.Reload(r.cfg))
			time.Sleep(5*time.Second + delay)
			r.origin.Publish("a/cam", standby.broadcast)
			time.Sleep(800 * time.Millisecond)
			run := r.store.Run("a/cam", "b")
			if len(run.Spans()) == 0 {
				t.Errorf("after %v the span is late", delay)
			}
			sending.Wait()
			spans, lowest := run.Spans(), run.Provenance().Floors["data"]
			if len(spans) != 1 || lowest == 0 || spans[0].Entry.Group != lowest {
				t.Errorf("after %v the spans are %+v, want one from group %d, the first that is stored", delay, spans, lowest)
			}
		})
	}
}

func TestTakeoverWhileTheArchiveIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		primary, standby := r.publish("cam", "primary", "a"), r.publish(".idle", "standby", "b")
		var sending sync.WaitGroup
		sending.Go(func() { standby.send(25 * time.Second) })
		primary.send(10_500 * time.Millisecond)
		r.stop()
		primary.vanish()
		r.origin.Publish("cam", standby.broadcast)
		time.Sleep(10 * time.Second)
		r.start()
		sending.Wait()
		r.expectTimeline("b", "b", "a 0.00-10.25@0.00", "b 10.00-0.00@10.25")
	})
}

func TestRestartContinuesTheTimeline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		show := func(run string, pause time.Duration) {
			time.Sleep(pause)
			p := r.publish("cam", run, run)
			p.send(3 * time.Second)
			p.end()
		}
		show("a", 3*time.Second)
		show("b", 50*time.Second)
		r.expectTimeline("a", "b", "a 0.00-2.75@0.00", "b 0.00-2.75@2.75")
		show("c", timeline.MaxBreak)
		r.expectTimeline("c", "c", "c 0.00-2.75@0.00")
	})
}

// An encoder with a long SRT latency is announced seconds before its first frame.
func TestLateCatalog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(c *conf.Config) { c.Record.Tracks = nil })
		p := r.publish("cam", "late", "")
		catalog, err := p.broadcast.Create("catalog.json", moq.TrackInfo{Timescale: 1000})
		check(t, err)
		time.Sleep(8 * time.Second)
		check(t, catalog.WriteGroup(0, moq.Frame{Payload: []byte(`{"run":"a","video":{"renditions":{"data":{"codec":"x"}}}}`)}))
		p.send(2 * time.Second)
		if r.expectWhole(r.only().Path, p); strings.Contains(r.log.String(), "WARN") {
			t.Error("the archive warns")
		}
		r.publish("chat", "none", "")
		time.Sleep(time.Minute)
		if !strings.Contains(r.log.String(), "nothing to record") {
			t.Error("the archive says nothing of a broadcast without a catalog")
		}
	})
}

// Over a relay, a takeover comes in steps: the primary falls silent, its group is reset, its name is withdrawn, and the standby is
// announced. The standby's span still begins where the primary's frames ended.
func TestTakeoverInSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		primary, standby := r.publish("cam", "primary", "a"), r.publish(".idle", "standby", "b")
		var sending sync.WaitGroup
		sending.Go(func() { standby.send(14 * time.Second) })
		primary.send(10_500 * time.Millisecond)
		time.Sleep(time.Second)
		primary.group.Abort(moq.ErrClosed)
		time.Sleep(10 * time.Millisecond)
		primary.announcement.Withdraw()
		time.Sleep(10 * time.Millisecond)
		r.origin.Publish("cam", standby.broadcast)
		sending.Wait()
		r.expectTimeline("a", "b", "a 0.00-10.25@0.00", "b 10.00-0.00@10.25")
	})
}

// A primary that returns within the group that it left continues at its next key frame.
func TestReturnWithinAGroupIsReported(t *testing.T) {
	for away, warnings := range map[time.Duration]int{500 * time.Millisecond: 1, 3 * time.Second: 0} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			primary, standby := r.publish("cam", "primary", "a"), r.publish(".idle", "standby", "b")
			var sending sync.WaitGroup
			sending.Go(func() { primary.send(10 * time.Second) })
			sending.Go(func() { standby.send(10 * time.Second) })
			time.Sleep(5100 * time.Millisecond)
			takeover := r.origin.Publish("cam", standby.broadcast)
			time.Sleep(away)
			takeover.Withdraw()
			if sending.Wait(); r.log.Count("frames left out of the timeline") != warnings {
				t.Errorf("after %v away, want %d warnings", away, warnings)
			}
		})
	}
}
