//go:build timing

package timing

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// The load of TestFullLink: 16 Mbit/s in all.
const (
	loadBroadcasts, loadFrameBytes, loadGroupFrames = 100, 2000, 10
	loadInterval                                    = 100 * time.Millisecond
	loadBytesPerSecond                              = loadBroadcasts * loadFrameBytes * float64(time.Second/loadInterval)
)

// TestFullLink lets a link between real relays fall to 60 % of its load, with no capacity stated. The long form keeps it
// narrow for ten minutes, and then waits for all broadcasts to return.
func TestFullLink(t *testing.T) {
	const settle, oneWay = 10 * time.Second, 20 * time.Millisecond
	narrowFor := 25 * time.Second
	if testtool.Long {
		narrowFor = 10 * time.Minute
	}
	m, wires := testrelay.StartProxiedMesh(t, map[string]testrelay.Plan{
		"o": {}, "a": {Dials: []string{"o"}}, "b": {Dials: []string{"o?cost=5"}}, "e": {Dials: []string{"a", "b?cost=5"}},
	}, "e-a")
	edge, wire := m["e"], wires["e-a"]
	wire.Reshape(netpath.Shape{Delay: oneWay})
	load := startLoad(t, m["o"].Relay, edge.Relay)
	allOnTheCheapRoute := func() error {
		if n := edge.Figure(t, "overpaid_broadcasts"); n > 0 || edge.Figure(t, "route_cost_paid") == 0 {
			return fmt.Errorf("%.0f broadcasts take the expensive route", n)
		}
		return nil
	}
	testproc.Eventually(t, "all broadcasts take the cheap route", allOnTheCheapRoute)
	load.await(t, 6*time.Second) // or the viewers would count as a crowd that has just arrived

	before, rate := switches(t, edge), 0.6*1.05*loadBytesPerSecond // with the headers of packets
	wire.Down.Reshape(netpath.Shape{Delay: oneWay, Rate: rate, Queue: int(rate / 5)})
	load.count(settle, narrowFor)
	edge.Process.AwaitLog(t, "link is full") // now, since later lines push it out of the tail
	share := load.inTime(t)
	moves := switches(t, edge) - before
	t.Logf("%.2f %% of the frames in time, %.0f switches", 100*share, moves)
	if share < 0.99 || moves > 120 {
		t.Error("want at least 99 %, and at most 120")
	}
	capacity := edge.Figure(t, fmt.Sprintf(`link_measured_capacity_bytes{direction="outbound",peer=%q}`, wire.Addr()))
	if capacity < rate/2 || capacity > 1.3*rate || edge.Figure(t, "link_overloads_total") == 0 {
		t.Errorf("the relay reports a capacity of %.0f bytes a second or no overload, want about %.0f", capacity, rate)
	}

	if testtool.Long {
		wire.Reshape(netpath.Shape{Delay: oneWay})
		recovered := time.Now()
		testproc.EventuallyWithin(t, 5*time.Minute, "all broadcasts are back", allOnTheCheapRoute)
		t.Logf("all are back after %v", time.Since(recovered).Round(time.Second))
	}
}

func switches(t *testing.T, r *testrelay.Node) float64 {
	return r.Figure(t, "route_switch_gap_seconds_count")
}

// steadyLoad is many broadcasts with a viewer each. Timestamps are microseconds since began.
type steadyLoad struct {
	began        time.Time
	from, until  atomic.Int64 // the timestamps of the frames that are counted
	newest       atomic.Int64 // the timestamp of the last frame that has arrived
	sent, timely atomic.Int64 // frames that are counted, and those that have arrived within a second
}

func startLoad(t *testing.T, origin, edge *testrelay.Relay) *steadyLoad {
	l := &steadyLoad{began: time.Now()}
	publisher, _ := testrelay.Connect(t, origin, lite.RolePublisher)
	viewer, _ := testrelay.Connect(t, edge, lite.RoleSubscriber)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	phase := time.Duration(0)
	for name, track := range testrelay.PublishMany(t, publisher, loadBroadcasts, "video", moq.TrackInfo{MaxAge: 5 * time.Second, Timescale: 1e6}) {
		phase += loadGroupFrames * loadInterval / loadBroadcasts
		delay := phase
		running.Go(func() { l.write(t, track, delay) })
		running.Go(func() { l.read(t, viewer, name) })
	}
	return l
}

func (l *steadyLoad) now() int64 { return time.Since(l.began).Microseconds() }

func (l *steadyLoad) counts(timestamp int64) bool {
	return l.from.Load() <= timestamp && timestamp < l.until.Load()
}

func (l *steadyLoad) write(t *testing.T, track *moq.TrackWriter, delay time.Duration) {
	payload := make([]byte, loadFrameBytes)
	for sequence := uint64(0); t.Context().Err() == nil; sequence++ {
		group, err := track.Group(sequence)
		for i := 0; i < loadGroupFrames && err == nil; i++ {
			delay += loadInterval
			if timing.Sleep(t.Context(), time.Until(l.began.Add(delay))) != nil {
				return
			}
			now := l.now()
			if l.counts(now) {
				l.sent.Add(1)
			}
			err = group.WriteFrame(moq.Frame{Timestamp: uint64(now), Payload: payload})
		}
		if err == nil {
			err = group.Close()
		}
		if err != nil {
			t.Errorf("publish: %v", err)
			return
		}
	}
}

func (l *steadyLoad) read(t *testing.T, viewer *moq.Origin, name string) {
	b, suffix, err := client.Find(t.Context(), viewer, name)
	if err != nil {
		t.Errorf("find %s: %v", name, err)
		return
	}
	key, opts := moq.TrackKey{Suffix: suffix, Name: "video"}, moq.SubscribeOptions{MaxAge: 5 * time.Second}
	for f, err := range client.Frames(t.Context(), b, key, opts) {
		if err != nil {
			return // its frames are missed
		}
		sent := int64(f.Timestamp)
		l.newest.Store(sent)
		if l.counts(sent) && l.now()-sent <= time.Second.Microseconds() {
			l.timely.Add(1)
		}
	}
}

// await waits until a frame arrives that is sent d from now.
func (l *steadyLoad) await(t *testing.T, d time.Duration) {
	t.Helper()
	end := l.now() + d.Microseconds()
	testproc.EventuallyWithin(t, d+testproc.Timeout, "frames arrive", func() error {
		if l.newest.Load() < end {
			return testproc.ErrNotYet
		}
		return nil
	})
}

// count selects the frames that are sent between two times from now.
func (l *steadyLoad) count(from, until time.Duration) {
	now := l.now()
	l.from.Store(now + from.Microseconds())
	l.until.Store(now + until.Microseconds())
}

// inTime waits for the selected frames, and returns the share of them that has arrived within a second.
func (l *steadyLoad) inTime(t *testing.T) float64 {
	t.Helper()
	l.await(t, time.Duration(l.until.Load()-l.now())*time.Microsecond+time.Second)
	return float64(l.timely.Load()) / float64(l.sent.Load())
}
