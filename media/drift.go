package media

import (
	"math"
	"slices"
	"time"
)

const (
	// maxSkew is how far reports, which are noisy, may put a track behind until it is moved: that leaves a hole. Their first
	// alignment and a proven trend go by leastSkew.
	maxSkew, leastSkew = 50 * time.Millisecond, 25 * time.Millisecond
	// Sender reports that would move a track by more than this are wrong. At first a server's backlog may have misled us.
	maxMove, firstMove = 2 * time.Second, 9 * time.Second
	// maxDrift is the highest rate at which clocks are believed to part, and minDrift how far they must have to show it.
	maxDrift, minDrift = 0.12, 60 * time.Millisecond
	// maxReports is how many sender reports of a track are weighed.
	maxReports = 9
)

// driftState is how far a track's clock is behind. Its times are without steps.
type driftState struct {
	trim    time.Duration // by how much it has been moved
	begun   bool
	newest  time.Duration // the latest presentation time
	aligned bool          // by its reports
	reports senderReports
	trend   trend     // of audio behind video
	initial leadRange // of video, until that trend had settled
}

// correctDrift moves a track that has fallen behind the others: by the sender's reports if there are any, or else by the trend of
// their interleaving. Tracks only move forward, so no sample is lost.
func (l *lipSync) correctDrift(k *trackClock, pts time.Duration, captured time.Time) {
	if !captured.IsZero() && !k.reports.add(pts, captured) {
		for _, o := range l.clocks { // the sender has set its clock
			o.reports = senderReports{}
		}
	}
	if k.begun && pts <= k.newest { // a B-frame has to stay before the frame that it refers to
		return
	}
	k.begun, k.newest = true, pts
	var byReports, byTrend time.Duration
	reported := false
	for _, o := range l.clocks {
		if o == k || o.rewinds != k.rewinds {
			continue
		}
		byTrend = max(byTrend, o.trim-k.trim+k.trend.at(pts)-o.trend.at(pts))
		if len(k.reports.all) == 0 || len(o.reports.all) == 0 {
			continue
		}
		behind := o.trim - k.trim + k.reports.zeroAt(pts).Sub(o.reports.zeroAt(o.newest))
		if behind.Abs() < maxMove || !k.aligned && behind.Abs() < firstMove {
			reported, byReports = true, max(byReports, behind)
		}
	}
	behind := byTrend
	if l.reported = l.reported || reported; l.reported {
		behind = byReports
	}
	switch {
	case reported && !k.aligned:
		if k.aligned = true; behind >= leastSkew {
			k.trim += behind
		}
	case behind >= maxSkew, behind >= leastSkew && !l.reported:
		k.trim += behind
		l.warnOfDrift(k)
	}
}

func (l *lipSync) warnOfDrift(k *trackClock) {
	l.warn(Warning{WarnSync, k.kind() + ": its clock falls behind that of the other tracks, and it is moved forward", adviceClock})
}

// senderReports estimates the sender's time at a track's time 0, which changes if the track's clock drifts. Reports are some 20 ms
// off, so it is a line through them by medians (Theil and Sen).
type senderReports struct {
	all   []senderReport
	line  senderReport // a point on it
	slope float64
}

type senderReport struct {
	pts  time.Duration
	zero time.Time
}

func scale(d time.Duration, by float64) time.Duration { return time.Duration(float64(d) * by) }

// zeroAt extends the line no further than the reports have covered.
func (r *senderReports) zeroAt(pts time.Duration) time.Time {
	return r.line.zero.Add(scale(min(pts-r.line.pts, r.line.pts-r.all[0].pts), r.slope))
}

// add takes a report, unless no drift explains it.
func (r *senderReports) add(pts time.Duration, captured time.Time) bool {
	newest := senderReport{pts, captured.Add(-pts)}
	if len(r.all) > 0 && newest.zero.Sub(r.zeroAt(pts)).Abs() > strayStep+scale((pts-r.line.pts).Abs(), maxDrift) {
		return false
	}
	r.all = append(r.all[len(r.all)/maxReports:], newest)
	var slopes []float64
	for i, a := range r.all {
		for _, b := range r.all[:i] {
			if a.pts > b.pts {
				slopes = append(slopes, float64(a.zero.Sub(b.zero))/float64(a.pts-b.pts))
			}
		}
	}
	if r.slope = median(slopes); scale(pts-r.all[0].pts, r.slope).Abs() < minDrift || math.Abs(r.slope) > maxDrift {
		r.slope = 0
	}
	var offsets []time.Duration
	for _, a := range r.all {
		offsets = append(offsets, a.zero.Sub(newest.zero)+scale(pts-a.pts, r.slope))
	}
	r.line = senderReport{pts, newest.zero.Add(median(offsets))}
	return true
}

// median sorts values; 0 = there are none.
func median[T float64 | time.Duration](values []T) T {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[len(values)/2]
}

// trend finds drift in how far audio lags behind video at their arrival. That also changes with the delay of an encoder and the
// level of a multiplexer's buffer, while timestamps are right. So only a lag that grows along a straight line counts, and further
// than it has wandered before. Its numbers are seconds.
type trend struct {
	window []time.Duration // the lags since began
	began  time.Duration

	line     regression   // through the medians of windows
	recent   [][2]float64 // its last points
	misses   int          // windows in a row that were off the line
	settled  bool         // base is known
	base     float64      // the lag without drift
	peak     float64      // the furthest from base that it has been
	wander   float64      // how far it has come back from there
	drifting bool         // the line has shown drift

	drift, slope float64 // at began
}

const (
	// trendWindow is over how long lags are taken together, and trendProof how many windows make a line.
	trendWindow, trendProof = time.Second, 8
	// straight is how many times its scatter a line has to rise. A line through one step rises by 6 times.
	straight = 10
)

// at returns by how much the audio's clock has fallen behind.
func (t *trend) at(pts time.Duration) time.Duration {
	return scale(time.Second, t.drift) + scale(min(max(pts-t.began, 0), trendWindow), t.slope)
}

func (t *trend) add(at, lag time.Duration) {
	if len(t.window) == 0 {
		t.began = at
	}
	if (at-t.began).Abs() >= trendWindow || len(t.window) == maxWaiting {
		t.weigh((t.began + trendWindow/2).Seconds(), median(t.window).Seconds())
		t.window, t.began = t.window[:0], at
	}
	t.window = append(t.window, lag)
}

// weigh takes the lag y in the window around the time x.
func (t *trend) weigh(x, y float64) {
	l := &t.line
	if t.slope = 0; l.n >= 3 && math.Abs(y-l.at(x)) > 0.04+3*l.scatter() {
		if t.misses++; t.misses < 2 {
			return
		}
		t.drifting, t.recent, *l = false, nil, regression{}
	}
	t.misses = 0
	if l.add(x, y); !t.settled {
		t.base, t.settled = l.at(l.first-trendWindow.Seconds()/2), l.n >= trendProof
	} else if l.n == trendProof && !t.drifting && math.Abs(l.at(x)-l.at(l.first)) < minDrift.Seconds() { // another steady delay
		t.base, t.peak = l.at(l.first)-t.drift, math.Abs(t.drift)
	}
	t.recent = append(t.recent[len(t.recent)/trendProof:], [2]float64{x, y})
	var lately regression
	for _, p := range t.recent {
		lately.add(p[0], p[1])
	}
	away := y - t.base
	if t.peak = max(t.peak, math.Abs(away)); t.peak-math.Abs(away) > 2*maxSkew.Seconds() {
		t.wander = min(max(t.wander, t.peak-math.Abs(away)), 1) // a decoder's buffer holds 1 s (ISO/IEC 13818-1, section 2.4.2.7)
	}
	if !t.drifting && t.proves(&lately, x) { // it has begun only now
		*l = lately
	}
	if t.drifting = t.drifting || t.proves(l, x); t.drifting {
		t.drift, t.slope = lately.at(x+trendWindow.Seconds()/2)-t.base, lately.slope()
	} else { // a lag that goes away was no drift
		t.drift = min(max(t.drift, min(away, 0)), max(away, 0))
	}
}

// proves says whether a line up to the time x shows drift.
func (t *trend) proves(l *regression, x float64) bool {
	rise := math.Abs(l.at(x) - l.at(l.first))
	return l.n >= trendProof && math.Abs(l.slope()) < maxDrift && rise > max(minDrift.Seconds()+2*t.wander, straight*l.scatter())
}

// regression is a line of least squares, kept in Welford's way.
type regression struct {
	n, first   float64 // how many points, and the first x
	x, y       float64 // means
	xx, xy, yy float64
}

func (r *regression) add(x, y float64) {
	if r.n++; r.n == 1 {
		r.first = x
	}
	dx, dy := x-r.x, y-r.y
	r.x, r.y = r.x+dx/r.n, r.y+dy/r.n
	r.xx, r.xy, r.yy = r.xx+dx*(x-r.x), r.xy+dx*(y-r.y), r.yy+dy*(y-r.y)
}

func (r *regression) slope() float64 {
	if r.xx == 0 {
		return 0
	}
	return r.xy / r.xx
}

func (r *regression) at(x float64) float64 { return r.y + r.slope()*(x-r.x) }

// scatter is the standard error of the points about the line.
func (r *regression) scatter() float64 { return math.Sqrt(max(r.yy-r.slope()*r.xy, 0) / max(r.n-2, 1)) }
