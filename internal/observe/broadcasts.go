// Package observe takes the measurements that relays and services share, for package evidence: the load of the process
// ([LoadMeter]), and how the broadcasts of an origin arrive ([Broadcasts]).
package observe

import (
	"cmp"
	"crypto/rand"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/moq"
)

// Broadcasts makes a series for each live broadcast whose media is read through an origin. An origin can have one at a time.
type Broadcasts struct {
	origin   *moq.Origin
	observer evidence.Observer
	prefix   string    // of the ids of its series
	taken    time.Time // when Take was last called
}

// WatchBroadcasts begins to measure. Call Take every [evidence.Interval], and Stop at the end.
func WatchBroadcasts(origin *moq.Origin, observer evidence.Observer) *Broadcasts {
	origin.MeasureArrivals(isLiveMedia)
	return &Broadcasts{origin: origin, observer: observer, prefix: NewIDPrefix(), taken: time.Now()}
}

// NewIDPrefix returns a text that makes the ids of series unique when a number is appended.
func NewIDPrefix() string { return rand.Text()[:16] + "-" }

// isLiveMedia leaves out replays, thumbnails, events, and what relays publish about themselves.
func isLiveMedia(path string) bool {
	source, _ := sourceOf(path)
	return !replay.Within(source) && !sidepath.Within(source) && !strings.HasPrefix(source, ".")
}

// sourceOf returns the source of a transcoder's renditions, and any other path as it is.
func sourceOf(path string) (source string, transcoded bool) {
	if source, ok := sidepath.Source(path); ok && path == sidepath.Renditions.Path(source) {
		return source, true
	}
	return path, false
}

// Take returns what has been measured since the last call. Paths are those of the origin.
func (b *Broadcasts) Take(now time.Time, load evidence.Load) (all []evidence.Series) {
	for _, a := range b.origin.TakeArrivals(now) {
		s := evidence.Series{ID: b.prefix + strconv.FormatUint(a.ID, 10), Observer: b.observer, SeesNetwork: a.SeesNetwork, Ended: a.Ended}
		s.Path, a.Sample.Transcoded = sourceOf(a.Path)
		if sample := withLoad(a.Sample, load, b.taken, now); sample.LengthMs() > 0 {
			s.Samples = []evidence.Sample{sample}
		}
		all = append(all, s)
	}
	b.taken = now
	return all
}

// withLoad adds the load between two times to a sample, which may be empty. A long pause ends the connections of the process,
// perhaps before their tracks are measured again, so the sample is made to cover it.
func withLoad(s evidence.Sample, load evidence.Load, from, to time.Time) evidence.Sample {
	s.Load = load
	if load.PausedMs > 0 {
		s.From, s.To = cmp.Or(s.From, from.UnixMilli()), max(s.To, to.UnixMilli())
	}
	return s
}

// Stop ends all series, and returns their last parts.
func (b *Broadcasts) Stop(now time.Time, load evidence.Load) []evidence.Series {
	b.origin.MeasureArrivals(nil)
	return b.Take(now, load)
}
