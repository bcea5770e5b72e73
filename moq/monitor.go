package moq

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

const (
	// sampleEvery is how often the progress of monitored broadcasts is measured.
	sampleEvery = 100 * time.Millisecond
	// maxLag, plus two round trips for lost packets, is how far a broadcast can fall behind until its
	// route counts as too slow.
	maxLag = 400 * time.Millisecond
	// slowEvery is how often a broadcast can leave a link for that reason. The others may fit then.
	slowEvery = time.Second
	// catchUpTime is how long a broadcast may lag after a switch to a shared link, which has to resend its open groups.
	catchUpTime = 10 * time.Second
	// starvedAfter is how overdue frames can be until a link that is suspect counts as down.
	starvedAfter = time.Second
)

// monitor watches the broadcasts that a relay pulls from another relay, or could get elsewhere.
// Guarded by Origin.mu.
type monitor struct {
	on        bool
	trusting  bool             // see TrustLinks
	flows     map[string]*flow // by path
	order     []*flow          // the same, sorted by path unless added is set
	added     bool
	samples   []sample                 // an empty buffer, or nil while it is in use
	orphans   map[*Broadcast]time.Time // see orphan.go; when they last had data
	arrivals  arrivals
	sampled   time.Time // zero while there are no flows
	rated     time.Time
	reported  time.Time    // when the table was last told the bitrates
	newRates  bool         // a flow has a first bitrate that the table has not been told
	links     []*Neighbour // the relays whose links have flows or a measured capacity
	overloads uint64       // see Origin.LinkOverloads
	onSwitch  func(Switch)
	onOrphan  func(path string) // see OnOrphanTimeout
}

// flow is a monitored broadcast.
type flow struct {
	path     string
	over     []*Neighbour  // that it is pulled from: the serving one first
	lone     bool          // its only route is its publisher, which is probed only while frames are overdue
	idle     bool          // it has no readers, and is only probed; see [route.Table.Sought]
	late     time.Time     // when they last were
	awaited  time.Time     // since when the next frame of its main track has been due, or readers have waited for the first
	behind   bool          // its main track was late when it was last measured
	unused   time.Time     // since when it has no readers
	hops     []uint64      // of the route that served last
	advanced time.Time     // when its readers last got further, or monitoring began
	flowed   bool          // they have
	stall    time.Duration // the longest gap that has ended within gapWindow, or the last one
	stallEnd time.Time
	began    time.Time  // when the flow got its readers
	tried    time.Time  // when another route was last tried because the flow had stopped
	switched time.Time  // when the flow last changed its route
	hindered bool       // it has left a route that was suspect, slow, full or late
	trying   route.Peer // to which it last changed, if that needed a tryout; otherwise 0
	failed   route.Peer // whose link has become suspect during its tryout; 0 = none has, or the table knows
	forgive  bool       // its lag so far does not count
	bitrate  bitrate
	pending  *Switch // whose gap is not over yet
}

// MonitorLinks makes the origin that of a relay: links that broadcasts are pulled over are probed,
// and left when they fail. Call it before the origin is used.
func (o *Origin) MonitorLinks() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.monitor.on = true
}

// IsRelay reports whether MonitorLinks was called.
func (o *Origin) IsRelay() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.monitor.on
}

// TrustLinks keeps MonitorLinks from probing links and from leaving slow routes. Rates and switches
// are still measured. Call it before the origin is used.
func (o *Origin) TrustLinks() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.monitor.trusting = true
}

// monitorLocked starts or ends the monitoring of a path after a change. n can be nil.
func (o *Origin) monitorLocked(path string, n *name) {
	o.watchArrivalLocked(path, n)
	m := &o.monitor
	f := m.flows[path]
	var over []*Neighbour
	var lone, idle bool
	if m.on && n != nil && n.b != nil && n.b.carried.needed() {
		if s, ok := n.supply(n.serving); ok && s.source != nil {
			always := s.from.trusted.Load() || len(n.supplies) > 1
			lone = !always && o.table.HasRelays() // a standby can be hidden behind them
			if always || lone && f != nil && f.isLate(o.now) {
				over = append(over, s.from)
			}
		}
		if n.second.source != nil {
			over = append(over, n.second.from)
		}
	} else if m.on && n != nil && o.table.Sought(path) {
		if s, ok := n.supply(n.serving); ok && s.from.Relays() {
			over, idle = append(over, s.from), true
		}
	}
	if f == nil && len(over) == 0 && !lone {
		return
	}
	if f == nil {
		serving, _ := o.table.Serving(path)
		f = &flow{path: path, advanced: o.now, hops: serving.Hops}
		if len(m.flows) == 0 {
			m.sampled, m.rated = o.now, o.now
			o.signalLocked()
		}
		m.flows[path], m.order, m.added = f, append(m.order, f), true
	}
	for _, nb := range over {
		nb.use(1)
	}
	for _, nb := range f.over {
		nb.use(-1)
	}
	if f.used() {
		f.unused = o.now
	}
	if !f.used() {
		f.began = o.now
		f.ask(o.now)
	}
	f.over, f.lone, f.idle = over, lone, idle
}

func (f *flow) used() bool { return len(f.over) > 0 && !f.idle || f.lone }

// isLate reports whether frames are overdue, or were a moment ago.
func (f *flow) isLate(now time.Time) bool { return now.Sub(f.late) < pause }

// ask is called when tracks are requested anew. A flow that is late stays so: relays that look for a better route
// come and go, and each of them would restart the clock.
func (f *flow) ask(now time.Time) {
	if !f.isLate(now) {
		f.awaited, f.behind = now, false
	}
}

// overdue adds a sample, and returns how overdue the main track is. While no track is steady, the flow's own clock
// stands in for their meters.
func (f *flow) overdue(p progress, now time.Time) (main time.Duration) {
	switch waited := now.Sub(f.awaited); {
	case p.mainBytes > 0:
		main, f.awaited = p.mainOverdue, now.Add(-p.mainOverdue)
		f.behind = main > maxLag
	case waited >= longestOverdue:
		f.behind = false
	case f.behind || p.pending:
		main = waited
	}
	if max(main, p.overdue) > maxLag {
		f.late = now
	}
	return main
}

// due returns when to take the next sample; zero = there is nothing to monitor.
func (m *monitor) due() time.Time {
	if len(m.flows)+len(m.orphans)+len(m.links)+len(m.arrivals.gauges) == 0 {
		return time.Time{}
	}
	return m.sampled.Add(sampleEvery)
}

// sample is the progress of a flow.
type sample struct {
	path    string
	f       *flow
	b       *Broadcast // nil if the path has none
	forgive bool
	progress
}

// sample measures all flows if that is due, and acts on the result. Tracks are read without the
// origin's lock.
func (o *Origin) sample(now time.Time) {
	samples, orphans, due := o.beginSamples(now)
	if !due {
		return
	}
	o.sampleArrivals(now)
	o.sampleOrphans(now, orphans)
	for i := range samples {
		if s := &samples[i]; s.b != nil {
			s.progress = s.b.sample(sampleEvery, s.forgive) // a stall of this process is no fault of the route
		}
	}
	var over []Switch
	var report func(Switch)
	o.update(now, func(now time.Time) (changes []route.Change) {
		for _, s := range samples {
			o.monitor.addBitrate(s, now)
			o.addLoadLocked(s, now)
		}
		changes = o.estimateLocked(now)
		for _, s := range samples {
			changes = append(changes, o.overdueLocked(s, now)...)
			changes = append(changes, o.judgeLocked(s, now)...)
			if done := o.closeGapLocked(s, now); done != nil {
				over = append(over, *done)
			}
		}
		o.monitor.prune(now)
		clear(samples)
		o.monitor.samples, report = samples[:0], o.monitor.onSwitch
		return append(changes, o.rateLocked(now, len(samples) > 0 && len(o.monitor.flows) == 0)...)
	})
	for _, s := range over {
		if report != nil {
			report(s)
		}
	}
}

// prune removes the flows that have had no readers for a while. Until then readers may return with another publisher.
func (m *monitor) prune(now time.Time) {
	m.order = slices.DeleteFunc(m.order, func(f *flow) bool {
		over := !f.used() && !f.idle && f.pending == nil && now.Sub(f.unused) >= gapLongest
		if over {
			delete(m.flows, f.path)
		}
		return over
	})
}

// beginSamples lists the flows, sorted, and the orphans, if a sample is due.
func (o *Origin) beginSamples(now time.Time) (samples []sample, orphans []*Broadcast, due bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	m := &o.monitor
	if at := m.due(); at.IsZero() || now.Before(at) {
		return nil, nil, false
	}
	m.sampled = now
	if m.added { // a stable sort is quick on a list that is nearly in order
		slices.SortStableFunc(m.order, func(a, b *flow) int { return strings.Compare(a.path, b.path) })
	}
	samples, m.samples, m.added = m.samples, nil, false
	for _, f := range m.order {
		s := sample{path: f.path, f: f}
		if n := o.names[f.path]; n != nil {
			s.b = n.b
		}
		s.forgive, f.forgive = f.forgive, false
		samples = append(samples, s)
	}
	return samples, slices.Collect(maps.Keys(m.orphans)), true
}

// overdueLocked has the link of a flow probed closely while its frames are overdue, since that alone does not tell a
// fault from a pause.
func (o *Origin) overdueLocked(s sample, now time.Time) []route.Change {
	f := s.f
	if !f.used() || s.b != nil && s.b.IsReplay() { // a replay is not read in real time
		return nil
	}
	starved := f.overdue(s.progress, now) >= starvedAfter
	late := f.isLate(now)
	if f.lone && late != (len(f.over) > 0) {
		o.monitorLocked(s.path, o.names[s.path])
	}
	if len(f.over) == 0 {
		return nil
	}
	if late {
		f.over[0].lateAt.Store(now.UnixNano())
	}
	if !starved && !s.advanced {
		return nil
	}
	changes := o.table.Starved(now, s.path, starved)
	if starved && f.behind && !o.monitor.trusting {
		changes = append(changes, o.tryOtherRouteLocked(s, now)...)
	}
	return changes
}

// tryOtherRouteLocked is called while the main track of a flow is overdue. If our relays probe every link of its route,
// silence is a pause of the publisher. Otherwise a link may have failed where nobody notices, so the route counts as too
// slow. So does the one that replaces it if it is just as silent, which brings the broadcast back.
func (o *Origin) tryOtherRouteLocked(s sample, now time.Time) []route.Change {
	f, from := s.f, s.f.over[0]
	stopped := !s.advanced && now.Sub(f.advanced) >= starvedAfter && now.Sub(f.switched) >= joinTimeout
	unprobed := from.Relays() && o.supplyLocked(s.path, from).foreign
	if !stopped || from.load.full(now) || !unprobed && !f.tried.After(f.advanced) {
		return nil
	}
	f.tried = now
	return o.table.TooSlow(now, s.path)
}

// judgeLocked leaves a route that delivers nothing, or is too slow for this broadcast alone. If the link is full,
// estimateLocked decides what leaves.
func (o *Origin) judgeLocked(s sample, now time.Time) []route.Change {
	f := s.f
	if failed := f.failed; failed != 0 {
		f.failed = 0
		return o.table.FailedTryout(now, failed, s.path)
	}
	if len(f.over) == 0 || f.forgive || o.monitor.trusting {
		return nil
	}
	from := f.over[0]
	shared := from.load.estimator.Congested(now) || from.Shared() && now.Sub(f.switched) < catchUpTime
	slow := s.stalled || s.lag > maxLag+from.recoveryTime() && !shared
	if !slow || now.Sub(from.slowAt) < slowEvery {
		return nil
	}
	f.forgive = true
	changes := o.table.TooSlow(now, s.path)
	if len(changes) > 0 {
		from.slowAt = now
	}
	return changes
}

// use counts the flows that are pulled from the neighbour.
func (n *Neighbour) use(more int64) {
	if n.flows.Add(more) != 1 || more <= 0 {
		return
	}
	n.wire.reset() // the probes may have paused
	if n.onUse != nil && !n.o.monitor.trusting {
		n.onUse()
	}
}

// OnUse sets a function that is called when InUse becomes true. It is called with locks held, so it
// must not block or call back.
func (n *Neighbour) OnUse(f func()) {
	n.o.mu.Lock()
	defer n.o.mu.Unlock()
	n.onUse = f
}

// InUse reports whether the link should be probed: see [Origin.MonitorLinks].
func (n *Neighbour) InUse() bool { return n.flows.Load() > 0 }

// probed reports whether the peer's host is being asked to answer.
func (n *Neighbour) probed() bool { return n.InUse() && !n.o.monitor.trusting }

// Overdue reports whether frames that are pulled from the neighbour are overdue, or were a moment ago.
func (n *Neighbour) Overdue(now time.Time) bool {
	return now.Sub(time.Unix(0, n.lateAt.Load())) < pause
}

// SetRTT reports the round-trip time of the link, which a lost packet delays its frame by.
func (n *Neighbour) SetRTT(rtt time.Duration) { n.rtt.Store(int64(rtt)) }

// Healths returns the neighbours that have failed their probes, by hop id.
func (o *Origin) Healths() map[uint64]route.Health {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.table.Healths()
}
