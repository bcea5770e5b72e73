package collector

import (
	"cmp"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/moq/session"
)

const (
	// pollEvery is how often sessions are read. What is found at two polls in a row has lasted long enough to be a wait.
	pollEvery = evidence.JitterBuffer
	// joinTime is how long a good line may take for the cached group that a subscription begins with.
	joinTime = 4 * time.Second
)

// reading is the state of a session at one time. See [evidence.Delivered] for the fields.
type reading struct {
	session.Stats
	subscriptions, written, backlog, dropped uint64
	transcoded                               bool
}

// seesPackets reports whether the transport is QUIC. TCP hides loss, and may end at a proxy.
func (r reading) seesPackets() bool { return r.PacketsSent > 0 }

// answers increases when the viewer's host acknowledges packets. Unmodified quic-go only tells that it has sent any.
func (r reading) answers() uint64 { return cmp.Or(r.Acked, r.PacketsReceived) }

// totals are the counters of a reading of which a sample has the increase.
type totals struct{ bytes, packets, lost, dropped uint64 }

func (r reading) totals() totals { return totals{r.BytesSent, r.PacketsSent, r.PacketsLost, r.dropped} }

// lineGauge measures the connection to a viewer.
type lineGauge struct {
	subscriptions, written, backlog, answers uint64 // at the last poll

	unanswered bool          // media was written in a poll's interval, and nothing has been acknowledged in it or since
	silence    time.Duration // since that poll
	joining    time.Duration // what is left of joinTime, if the backlog began with a subscription

	// The rest describes the current sample.
	from       time.Time
	began      totals
	waited     time.Duration
	highestRTT time.Duration
	transcoded bool
}

func newLineGauge(now time.Time, r reading) lineGauge {
	g := lineGauge{from: now, began: r.totals()}
	g.poll(0, r)
	return g
}

// poll takes a reading, a time after the one before.
func (g *lineGauge) poll(elapsed time.Duration, r reading) {
	queued, unacknowledged := g.staysQueued(elapsed, r), g.staysUnacknowledged(elapsed, r)
	if onTime := elapsed < 2*pollEvery; onTime && (queued || unacknowledged) { // a pause of the relay is no fault of the line
		g.waited += elapsed
	}
	g.subscriptions, g.written, g.backlog, g.answers = r.subscriptions, r.written, r.backlog, r.answers()
	g.highestRTT, g.transcoded = max(g.highestRTT, r.RTT), g.transcoded || r.transcoded
}

func (g *lineGauge) staysQueued(elapsed time.Duration, r reading) bool {
	if r.backlog%2 == 1 && r.backlog == g.backlog {
		g.joining -= elapsed
		return g.joining < 0
	}
	g.joining = 0
	if r.subscriptions != g.subscriptions || g.written == 0 { // the first media may follow its subscription after a poll
		g.joining = joinTime
	}
	return false
}

func (g *lineGauge) staysUnacknowledged(elapsed time.Duration, r reading) bool {
	switch {
	case !r.seesPackets() || r.answers() != g.answers:
		g.unanswered, g.silence = false, 0
	case g.unanswered:
		g.silence += elapsed
	default:
		g.unanswered = r.written != g.written
	}
	return g.silence > r.MinRTT
}

// take ends the current sample with a reading, and begins the next.
func (g *lineGauge) take(now time.Time, r reading) evidence.Sample {
	s := evidence.Sample{From: g.from.UnixMilli(), To: now.UnixMilli(), Transcoded: g.transcoded || r.transcoded}
	if s.LengthMs() <= 0 {
		return evidence.Sample{}
	}
	s.Bytes, s.DroppedGroups = int64(r.BytesSent-g.began.bytes), int64(r.dropped-g.began.dropped)
	s.Network = evidence.Network{
		Packets:     int64(r.PacketsSent - g.began.packets),
		LostPackets: max(0, int64(r.PacketsLost-g.began.lost)), // the count falls when packets arrive after all
		RTTMs:       evidence.RoundUp(max(g.highestRTT, r.RTT)),
		MinRTTMs:    evidence.RoundUp(r.MinRTT),
		WaitedMs:    min(g.waited.Milliseconds(), s.LengthMs()),
	}
	g.from, g.began, g.waited, g.highestRTT, g.transcoded = now, r.totals(), 0, 0, false
	return s
}
