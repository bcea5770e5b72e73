package moq

import (
	"cmp"
	"strconv"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/route"
)

// Arrival is what has been measured of a broadcast since the last call of [Origin.TakeArrivals].
type Arrival struct {
	// ID is the same for the parts of one unbroken measurement, and unique in the origin.
	ID   uint64
	Path string
	// Sample has all but the load of the process. Its length is 0 if only the end is new.
	Sample evidence.Sample
	// SeesNetwork says that the sample would show a loss of packets.
	SeesNetwork bool
	// Ended says that the broadcast's media is no longer read.
	Ended bool
}

// MeasureArrivals sets which broadcasts of other processes are measured while their media has readers; nil = none. The
// caller has to call TakeArrivals every few seconds. match is called with locks held, so it must be quick and must not call back.
func (o *Origin) MeasureArrivals(match func(path string) bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.monitor.arrivals.match = match
	for path, n := range o.names {
		o.watchArrivalLocked(path, n)
	}
}

// TakeArrivals returns what has been measured since the last call. After MeasureArrivals(nil), it ends all measurements.
func (o *Origin) TakeArrivals(now time.Time) (taken []Arrival) {
	all := &o.monitor.arrivals
	all.measuring.Lock()
	defer all.measuring.Unlock()
	gauges := o.measureArrivals(now)
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, g := range gauges {
		over := all.match == nil || !g.b.carried.on()
		if a, ok := g.take(over); ok {
			taken = append(taken, a)
		}
		if over {
			delete(all.gauges, g.b)
		}
	}
	return taken
}

// arrivals has the gauges of an origin.
type arrivals struct {
	match  func(path string) bool       // nil = nothing is measured; guarded by Origin.mu
	gauges map[*Broadcast]*arrivalGauge // guarded by Origin.mu

	measuring sync.Mutex // guards lastID and the gauges' contents; locked before all other locks
	lastID    uint64
}

// watchArrivalLocked gives the broadcast of a path a gauge if it needs one. n can be nil.
func (o *Origin) watchArrivalLocked(path string, n *name) {
	all := &o.monitor.arrivals
	if all.match == nil || n == nil || n.b == nil || !n.b.moves || !n.b.carried.on() || all.gauges[n.b] != nil || !all.match(path) {
		return
	}
	if all.gauges == nil {
		all.gauges = make(map[*Broadcast]*arrivalGauge)
	}
	g := &arrivalGauge{path: path, b: n.b, tracks: make(map[*Track]*trackGauge)}
	o.findUpstreamLocked(g)
	all.gauges[n.b] = g
	o.signalLocked()
}

// sampleArrivals is the part of Origin.sample that measures arrivals.
func (o *Origin) sampleArrivals(now time.Time) {
	o.monitor.arrivals.measuring.Lock()
	defer o.monitor.arrivals.measuring.Unlock()
	o.measureArrivals(now)
}

// measureArrivals advances all gauges and returns them. Tracks and connections are read without the origin's lock.
func (o *Origin) measureArrivals(now time.Time) []*arrivalGauge {
	all := &o.monitor.arrivals
	o.mu.Lock()
	gauges := make([]*arrivalGauge, 0, len(all.gauges))
	for _, g := range all.gauges {
		o.findUpstreamLocked(g)
		gauges = append(gauges, g)
	}
	o.mu.Unlock()
	for _, g := range gauges {
		if g.measure(now) && g.id == 0 {
			all.lastID++
			g.id = all.lastID
		}
	}
	return gauges
}

// upstream is where a broadcast comes from. The zero value is nowhere.
type upstream struct {
	from *Neighbour
	name string // for evidence.Sample.Upstream
}

// findUpstreamLocked notes the serving route of a gauge's broadcast, and why it has left the one before.
func (o *Origin) findUpstreamLocked(g *arrivalGauge) {
	var from *Neighbour
	if n := o.names[g.path]; n != nil && n.b == g.b {
		s, _ := n.supply(n.serving)
		from = s.from
	}
	if from == g.serving.from {
		return
	}
	if g.serving.from == g.flowing.from {
		g.left = o.table.Cause(g.path)
		if from == nil {
			g.left = route.CauseLost
		}
	}
	serving, _ := o.table.Serving(g.path)
	g.serving = upstream{from, upstreamName(serving.Hops, o.monitor.on)}
}

// upstreamName names the last hop of a route. Only a relay knows that a route without relays comes from the publisher: a
// client sees the same if its protocol has no hop ids.
func upstreamName(hops []uint64, atRelay bool) string {
	switch direct := len(hops) <= 1 || len(hops) == 2 && route.IsShared(hops[0]); {
	case direct && atRelay:
		return evidence.Publisher
	case direct, hops[len(hops)-1] == 0:
		return ""
	}
	return strconv.FormatUint(hops[len(hops)-1], 10)
}

// arrivalGauge measures one broadcast, also after its last route has gone.
type arrivalGauge struct {
	id     uint64 // 0 while no media is read
	path   string
	b      *Broadcast
	tracks map[*Track]*trackGauge
	last   time.Time // of the last measurement

	stalling bool // the last measurement of the main track has found a stall
	finished bool // the last measurement has found a media track complete

	serving upstream    // the current route
	flowing upstream    // the route at the time when the main track last got further, which is where a stall has begun
	left    route.Cause // why the broadcast has left flowing, if it has

	// The rest describes the current sample.
	sample          evidence.Sample // To is 0 before it has begun
	link            linkGauge       // of the sample's upstream
	stalled, waited time.Duration
}

// measure adds the time since the last call to the sample, and reports whether the broadcast has a main track.
func (g *arrivalGauge) measure(now time.Time) bool {
	if now.Before(g.last) { // Advance and TakeArrivals read the clock before they wait for each other
		now = g.last
	}
	before := cmp.Or(g.last, now)
	g.last = now
	main, ok := g.measureTracks(now)
	if ok && g.sample.To == 0 {
		g.begin(before)
	}
	if ok {
		g.add(now, min(now.Sub(before), sampleEvery), main) // a pause of this process is no fault of the link
	}
	// A route that ends without a stall has ended with its broadcast.
	if g.sample.Switch == "" && g.sample.To != 0 && g.serving.from != g.link.from && (g.serving.from != nil || g.stalling) {
		g.sample.Switch = g.causeOfSwitch()
	}
	if g.sample.Switch == "" && g.sample.Upstream == evidence.Publisher && g.finished && !ok {
		g.sample.Switch = evidence.Finished
	}
	if (!ok || main.advanced) && g.serving.from != nil {
		g.flowing = g.serving
	}
	return ok
}

func (g *arrivalGauge) begin(at time.Time) {
	g.flowing = cmp.Or(g.flowing, g.serving)
	g.sample = evidence.Sample{From: at.UnixMilli(), Upstream: g.flowing.name}
	g.link.begin(g.flowing.from)
}

func (g *arrivalGauge) add(now time.Time, elapsed time.Duration, main trackProgress) {
	g.sample.To = now.UnixMilli()
	g.sample.Bytes += int64(main.bytes)
	g.sample.Frames += int64(main.frames)
	g.stalled += main.stalled
	if g.link.holdsUp(elapsed, main) {
		g.waited += min(main.stalled, elapsed)
	}
	g.stalling = main.stalled > 0
}

// causeOfSwitch tells a publisher that has left from one whose connection has broken, which is the same to the routing table.
func (g *arrivalGauge) causeOfSwitch() string {
	if g.left == route.CauseLost && g.sample.Upstream == evidence.Publisher && !g.link.read().Broken {
		return evidence.Closed
	}
	return g.left.String()
}

// take ends the current sample. ok is false if there is nothing to report.
func (g *arrivalGauge) take(over bool) (a Arrival, ok bool) {
	a = Arrival{ID: g.id, Path: g.path, Ended: over || g.sample.To == 0}
	if g.sample.To != 0 {
		a.Sample = g.sample
		a.Sample.Network, a.SeesNetwork = g.link.network()
		a.Sample.StalledMs, a.Sample.WaitedMs = g.stalled.Milliseconds(), g.waited.Milliseconds()
	}
	g.sample, g.stalled, g.waited = evidence.Sample{}, 0, 0
	if a.Ended {
		g.id = 0
	}
	return a, a.ID != 0
}
