package evidence

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Observer is the kind of part that a series comes from.
type Observer string

// The observers of a stream, and those of one viewer.
const (
	Ingest     Observer = "ingest"     // what arrives from an encoder
	Relay      Observer = "relay"      // what arrives at a relay, while the broadcast has readers there
	Transcoder Observer = "transcoder" // what arrives at a transcoder, and what its encoders drop
	HLS        Observer = "hls"        // what arrives at an HLS server

	Session Observer = "session" // a relay's connection to a viewer
	Player  Observer = "player"  // what a player reports
)

// OfViewer reports whether the observer follows one viewer, not a stream.
func (o Observer) OfViewer() bool { return o == Session || o == Player }

// Limits of what is uploaded.
const (
	MaxName     = 128  // bytes of an id, a code or a word
	MaxText     = 500  // bytes of a warning's reason or advice
	MaxWarnings = 32   // of an encoder
	MaxTracks   = 32   // of an encoder
	MaxSamples  = 64   // of a series in one report
	MaxSeries   = 2000 // in one report
)

// Report is one upload of a relay's agent or of a service.
type Report struct {
	// At is the sender's clock in Unix milliseconds, by which the API corrects the times of the samples.
	At     int64    `json:"at"`
	Series []Series `json:"series"`
}

// Series is one unbroken observation: of a broadcast at one part of the fleet, of a session, or of one playback.
// A report has only the samples that are new.
type Series struct {
	// ID is unique among the series of all observers.
	ID       string   `json:"id"`
	Observer Observer `json:"observer"`
	// Node is the id of the relay or service in the fleet. The API sets it.
	Node string `json:"node,omitempty"`
	// Hop is a relay's hop id in decimals, which changes when it restarts. Its sessions have it too.
	Hop string `json:"hop,omitempty"`

	// Path is the full path of the broadcast, with its account; for transcoded renditions, that of their source.
	// Sessions and players have Token and Subject instead.
	Path    string `json:"path,omitempty"`
	Token   string `json:"token,omitempty"` // its id
	Subject string `json:"subject,omitempty"`

	// Transport is that of the connection, such as "srt" or "webtransport". For a player it is "moq" or "hls".
	Transport string `json:"transport,omitempty"`
	// SeesNetwork says that [Network] would show a fault of the connection. A WebSocket behind a proxy shows none.
	SeesNetwork bool `json:"sees_network,omitempty"`
	// StartupMs is the time from a player's start to its first frame; 0 = unknown.
	StartupMs int64 `json:"startup_ms,omitempty"`
	// Encoder is what an ingest has last known of its encoder.
	Encoder *Encoder `json:"encoder,omitempty"`

	Samples []Sample `json:"samples,omitempty"` // oldest first
	// Ended says that the observer has closed the series. Without it, a series that stops is that of a process that died.
	Ended bool `json:"ended,omitempty"`
}

// Encoder describes what an encoder sends. Accounts see it, so it has no addresses.
type Encoder struct {
	Protocol     string           `json:"protocol" doc:"rtmp, rtmps, srt, whip or rtsp"`
	Tracks       []EncoderTrack   `json:"tracks,omitempty"`
	KeyIntervalS float64          `json:"key_interval_s,omitempty" doc:"seconds between its last two key frames"`
	Warnings     []EncoderWarning `json:"warnings,omitempty" doc:"since it connected"`
}

// EncoderTrack is the format of a video or audio track.
type EncoderTrack struct {
	Kind       string  `json:"kind" doc:"video or audio"`
	Codec      string  `json:"codec" doc:"as in RFC 6381, such as avc1.64001f"`
	Width      int     `json:"width,omitempty"`
	Height     int     `json:"height,omitempty"`
	FrameRate  float64 `json:"frame_rate,omitempty" doc:"as measured"`
	SampleRate int     `json:"sample_rate,omitempty"`
	Channels   int     `json:"channels,omitempty"`
}

// EncoderWarning is something wrong with what an encoder sends.
type EncoderWarning struct {
	Kind   string `json:"kind"`
	Reason string `json:"reason"`
	Advice string `json:"advice"`
	Count  uint64 `json:"count"`
}

const (
	// maxJitterMs is how far apart two samples can be and still count as adjacent. Correcting clocks moves them a little.
	maxJitterMs = 1000
	// chartStep is the longest that good samples of a stream are merged to, so that they still make a chart.
	chartStep = time.Minute
)

// Add appends a sample. It ignores one that the series already covers, so an upload can be repeated. A good sample is merged
// with a good one before it.
func (s *Series) Add(next Sample) {
	if len(s.Samples) == 0 {
		s.Samples = append(s.Samples, next)
		return
	}
	last := &s.Samples[len(s.Samples)-1]
	if next.From+next.LengthMs()/2 < last.To || next.To <= last.To {
		return
	}
	if next.From-last.To <= maxJitterMs {
		next.From = last.To
	}
	if Alike(*last, next) && !next.Troubled() && (s.Observer.OfViewer() || sameChartStep(*last, next)) {
		*last = last.Merge(next)
		return
	}
	s.Samples = append(s.Samples, next)
}

// Alike reports whether merging two samples hides neither a gap, a change of route, nor the start or end of trouble.
func Alike(a, b Sample) bool {
	return a.To == b.From && a.Upstream == b.Upstream && a.Transcoded == b.Transcoded &&
		a.Troubled() == b.Troubled() && (a.StalledMs > 0) == (b.StalledMs > 0)
}

func sameChartStep(a, b Sample) bool {
	return a.From/chartStep.Milliseconds() == b.From/chartStep.Milliseconds()
}

// Extend adds a later part of the same series. What that part leaves out of the description stays as it was.
func (s *Series) Extend(later Series) {
	s.ID, s.Observer = cmp.Or(s.ID, later.ID), cmp.Or(s.Observer, later.Observer)
	s.Node, s.Hop = cmp.Or(later.Node, s.Node), cmp.Or(later.Hop, s.Hop)
	s.Path = cmp.Or(later.Path, s.Path)
	s.Token, s.Subject = cmp.Or(later.Token, s.Token), cmp.Or(later.Subject, s.Subject)
	s.Transport = cmp.Or(later.Transport, s.Transport)
	s.SeesNetwork = s.SeesNetwork || later.SeesNetwork
	s.StartupMs = cmp.Or(s.StartupMs, later.StartupMs)
	s.Encoder = cmp.Or(later.Encoder, s.Encoder)
	s.Ended = s.Ended || later.Ended
	for _, sample := range later.Samples {
		s.Add(sample)
	}
}

// Compact merges samples until at most limit are left. The totals stay the same, and times become less exact. It begins with
// the shortest pairs that are alike.
func (s *Series) Compact(limit int) {
	for len(s.Samples) > max(limit, 1) {
		best, lowest := 0, int64(math.MaxInt64)
		for i := range len(s.Samples) - 1 {
			if cost := mergeCost(s.Samples[i], s.Samples[i+1]); cost < lowest {
				best, lowest = i, cost
			}
		}
		s.Samples[best] = s.Samples[best].Merge(s.Samples[best+1])
		s.Samples = slices.Delete(s.Samples, best+1, best+2)
	}
}

func mergeCost(a, b Sample) int64 {
	const unlikePenalty = 100
	if Alike(a, b) {
		return b.To - a.From
	}
	return unlikePenalty * (b.To - a.From)
}

// Total returns the sum of all samples.
func (s *Series) Total() (total Sample) {
	for i, sample := range s.Samples {
		if i == 0 {
			total = sample
		} else {
			total = total.Merge(sample)
		}
	}
	return total
}
