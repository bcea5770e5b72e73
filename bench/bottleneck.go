package bench

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
)

// Bottleneck is what went through one during a measurement.
type Bottleneck struct {
	// Viewer is the rate at which packets reached the viewer, in Mbit/s, and Downloads that of
	// each greedy download beside it.
	Viewer    float64   `json:"viewer_mbits"`
	Downloads []float64 `json:"download_mbits,omitempty"`
	// Queue is the average share of the queue that was taken, and Dropped the share of
	// the bytes that found no room there.
	Queue   float64 `json:"queue_taken"`
	Dropped float64 `json:"dropped"`
	// Found is how long after a change of its rate the sender kept to the new one. Zero means
	// at once; absent, that there was no change or that it never did.
	Found *time.Duration `json:"found_after_ns,omitempty"`
	// Steps are the half seconds after that change, each for itself.
	Steps []Bottleneck `json:"half_seconds_after_change,omitempty"`
}

// counted is what the bottleneck and the proxies had counted at some time.
type counted struct {
	at    time.Duration
	way   netpath.Count
	bytes []int64 // through each proxy
}

func (l *live) count() counted {
	c := counted{at: l.clock.now(), way: l.proxies[0].Down.Count()}
	for _, p := range l.proxies {
		c.bytes = append(c.bytes, p.DownBytes.Load())
	}
	return c
}

// observe waits for the end of the window, and watches the bottleneck if there is one.
func (l *live) observe(ctx context.Context, m *PathMeasurement) error {
	begin, end := l.load.due(l.win.first), l.load.due(l.win.end)
	if err := l.clock.until(ctx, begin); err != nil || l.cfg.Bottleneck == 0 {
		return err
	}
	first := l.count()
	var found *time.Duration
	var steps []counted
	if l.cfg.Then > 0 {
		if err := l.clock.until(ctx, begin+(end-begin)/2); err != nil {
			return err
		}
		l.proxies[0].Down.SetRate(bytesPerSecond(l.cfg.Then))
		var err error
		if steps, err = l.follow(ctx, end); err != nil {
			return err
		}
		if after, ok := foundAfter(steps, bytesPerSecond(l.cfg.Then), bytesPerSecond(m.Mbits)); ok {
			found = &after
		}
	}
	if err := l.clock.until(ctx, end); err != nil {
		return err
	}
	m.Bottleneck = between(first, l.count(), l.cfg.Queue)
	m.Bottleneck.Found = found
	for i := 1; i < len(steps); i++ {
		m.Bottleneck.Steps = append(m.Bottleneck.Steps, *between(steps[i-1], steps[i], l.cfg.Queue))
	}
	return nil
}

// between is what happened from one count to the other.
func between(from, to counted, queue int) *Bottleneck {
	seconds := (to.at - from.at).Seconds()
	mbits := func(i int) float64 { return float64(to.bytes[i]-from.bytes[i]) * 8 / 1e6 / seconds }
	b := &Bottleneck{Viewer: mbits(0)}
	for i := 1; i < len(to.bytes); i++ {
		b.Downloads = append(b.Downloads, mbits(i))
	}
	if queue > 0 {
		b.Queue = (to.way.Waited - from.way.Waited) / seconds / float64(queue)
	}
	if offered := to.way.Offered - from.way.Offered; offered > 0 {
		b.Dropped = float64(to.way.Dropped-from.way.Dropped) / float64(offered)
	}
	return b
}

const (
	// step is how long the bottleneck is watched at a time after a change.
	step = 500 * time.Millisecond
	// keepsFor is for how many steps in a row a sender keeps to a rate that it has found.
	keepsFor = 4
	// Meanwhile the queue may grow by this time, and by the bytes that a sender releases at once.
	growsBy, oneBurst = 100 * time.Millisecond, 12_000
)

// follow counts after each step until the end, beginning now.
func (l *live) follow(ctx context.Context, end time.Duration) (steps []counted, err error) {
	for {
		now := l.count()
		steps = append(steps, now)
		if now.at+step > end {
			return steps, nil
		}
		if err := l.clock.until(ctx, now.at+step); err != nil {
			return nil, err
		}
	}
}

// foundAfter says how long after the first count the sender had found the rate of a link, or that of
// its stream if that is lower. Both are in bytes a second.
func foundAfter(steps []counted, link, stream float64) (after time.Duration, ok bool) {
	for i := 0; i+keepsFor < len(steps); i++ {
		if keepsTo(steps[i:i+keepsFor+1], link, stream) {
			return steps[i].at - steps[0].at, true
		}
	}
	return 0, false
}

// keepsTo reports whether in each step the bottleneck sent at least 70 % of what link and stream allow and had room for
// 95 % of what came, and its queue did not keep growing.
func keepsTo(steps []counted, link, stream float64) bool {
	queued := func(c counted) float64 { return float64(c.way.Offered - c.way.Dropped - c.way.Sent) }
	longest := queued(steps[0]) + link*growsBy.Seconds() + oneBurst
	for i, to := range steps[1:] {
		from := steps[i]
		offered, dropped := to.way.Offered-from.way.Offered, to.way.Dropped-from.way.Dropped
		used := float64(to.way.Sent-from.way.Sent) / (to.at - from.at).Seconds()
		if float64(dropped) > 0.05*float64(offered) || used < 0.7*min(link, stream) || queued(to) > longest {
			return false
		}
	}
	return true
}
