package gauge

import (
	"cmp"
	"crypto/rand"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/media"
)

// Link is the connection of an encoder.
type Link interface {
	// Reception is called every [PollInterval], and must not block.
	Reception(now time.Time) Reception
}

// Reception is what a link has seen since it was last asked.
type Reception struct {
	evidence.Network
	// SeesNetwork says that a fault of the network would show.
	SeesNetwork bool
	// HoldsUp says that media is waiting for the network at this moment. A stall then counts as [evidence.Network.WaitedMs].
	HoldsUp bool
	// DamagedAt is when a packet was last lost for good. If frames stop then, they wait for the network too: no frame can be
	// decoded before the next key frame.
	DamagedAt time.Time
	// Answers says that the sender's host is known to be reachable at this moment.
	Answers bool
}

// Input measures one broadcast, whose encoder may change. Its series begins with the first frame of the main track: the first
// video track, or without video the first track. The zero value measures nothing until [Inputs.Add]. It is safe for concurrent use.
type Input struct {
	mu     sync.Mutex
	path   string // "" = not measured
	closed bool

	link     Link // nil while no encoder is connected
	describe func() *evidence.Encoder
	answers  bool // see Reception.Answers

	main     *media.Track
	measured *media.Track  // whose frames stalls has seen
	dts      time.Duration // of its last frame
	reached  time.Duration // the same on a timeline that never steps back
	stalls   evidence.StallMeter
	frameAt  time.Time

	series    evidence.Series // without samples; no ID = none is open
	sample    evidence.Sample
	stalled   time.Duration // in the sample, before frameAt
	trailing  time.Duration // in the sample, since frameAt
	waited    time.Duration
	lost      bool      // the last connection has timed out
	heldUntil time.Time // no sample is taken before that
	ended     []evidence.Series
}

// Connect notes that an encoder has been accepted. describe is called without any lock of this package.
func (in *Input) Connect(now time.Time, link Link, describe func() *evidence.Encoder) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.disconnectLocked(now, true) // an encoder is replaced only when it is silent
	in.link, in.describe = link, describe
	in.lost, in.heldUntil = false, time.Time{}
}

// Disconnect notes that the encoder's connection has ended, and that the broadcast waits for it. An encoder that closes its
// connection and does not return has ended its show. So what follows a close is held back for up to patience, and is no stall if
// the series ends in that time.
func (in *Input) Disconnect(now time.Time, timedOut bool, patience time.Duration) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.link != nil && !timedOut {
		in.heldUntil = now.Add(patience)
	}
	in.disconnectLocked(now, timedOut)
}

func (in *Input) disconnectLocked(now time.Time, timedOut bool) {
	if in.link == nil {
		return
	}
	answered := in.answers
	in.pollLocked(now)
	in.link, in.main = nil, nil
	in.lost = timedOut
	if timedOut && !answered {
		in.sample.Switch = cmp.Or(in.sample.Switch, evidence.Lost)
	} else { // also if the host is there, and only the encoder has given up
		in.sample.Switch = cmp.Or(in.sample.Switch, evidence.Closed)
	}
}

// Tracks takes the list of the encoder's tracks.
func (in *Input) Tracks(all []*media.Track) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.main = nil
	if len(all) > 0 {
		first := slices.IndexFunc(all, func(t *media.Track) bool { return t.Video })
		in.main = all[max(first, 0)]
	}
}

// Sample takes a frame of any track.
func (in *Input) Sample(now time.Time, t *media.Track, s media.Sample) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.path == "" || in.closed {
		return
	}
	if t == in.main {
		in.frameLocked(now, t.Time(s.DTS))
	}
	in.sample.Bytes += int64(len(s.Payload))
}

func (in *Input) frameLocked(now time.Time, dts time.Duration) {
	if in.series.ID == "" {
		in.series = evidence.Series{ID: rand.Text(), Observer: evidence.Ingest, Path: in.path}
		in.beginSampleLocked(now)
	} else {
		in.stalled += in.trailing + in.stalls.Take(now)
		in.trailing = 0
	}
	if in.measured != in.main {
		in.measured, in.stalls = in.main, evidence.StallMeter{}
		in.dts, in.reached = dts, 0
	}
	in.reached += max(0, dts-in.dts)
	in.dts, in.frameAt = dts, now
	in.stalls.Advance(now, in.reached, 1)
	in.sample.Frames++
}

func (in *Input) beginSampleLocked(now time.Time) {
	in.sample = evidence.Sample{From: now.UnixMilli()}
	in.stalled, in.trailing, in.waited = 0, 0, 0
}

func (in *Input) poll(now time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.pollLocked(now)
}

// pollLocked adds what the link has seen to the sample. Only a stall counts as waiting: a key frame may take its time.
func (in *Input) pollLocked(now time.Time) {
	var r Reception
	if in.link != nil {
		r = in.link.Reception(now)
	}
	in.answers = r.Answers
	if in.series.ID == "" {
		return
	}
	if now.Before(in.frameAt) { // the caller has read the clock before it got the lock
		now = in.frameAt
	}
	stalled := in.stalls.Take(now)
	in.trailing += stalled
	if r.HoldsUp || in.frameAt.Sub(r.DamagedAt).Abs() < PollInterval {
		in.waited += stalled
	}
	in.series.SeesNetwork = in.series.SeesNetwork || r.SeesNetwork
	in.sample = in.sample.Merge(evidence.Sample{From: in.sample.From, Network: r.Network})
}

// sampleLocked returns the sample up to a moment.
func (in *Input) sampleLocked(to time.Time) evidence.Sample {
	s := in.sample
	s.To = max(to.UnixMilli(), s.From+1)
	s.StalledMs = min((in.stalled + in.trailing).Milliseconds(), s.LengthMs())
	s.WaitedMs = min(s.WaitedMs+in.waited.Milliseconds(), s.StalledMs)
	return s
}

// Rest ends the series, because no more frames are expected. The next frame begins another.
func (in *Input) Rest(now time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.endLocked(now)
}

// Close ends the series for good.
func (in *Input) Close(now time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.endLocked(now)
	in.closed = true
}

// interrupt ends the series for good, because the ingest shuts down.
func (in *Input) interrupt(now time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.link != nil {
		in.sample.Switch = evidence.Stopped
	}
	in.endLocked(now)
	in.closed = true
}

// endLocked ends the series at its last frame, since the time after that is no stall unless the connection was lost.
func (in *Input) endLocked(now time.Time) {
	if in.series.ID == "" {
		return
	}
	in.pollLocked(now)
	if !in.lost {
		now, in.trailing = in.frameAt, 0
	}
	in.series.Samples, in.series.Ended = []evidence.Sample{in.sampleLocked(now)}, true
	in.ended = append(in.ended, in.series)
	in.series, in.measured = evidence.Series{}, nil
	in.lost, in.heldUntil = false, time.Time{}
}

// take returns the parts of series that are new, and whether they are the last.
func (in *Input) take(now time.Time, load evidence.Load) (taken []evidence.Series, closed bool) {
	in.mu.Lock()
	taken, in.ended = in.ended, nil
	if in.series.ID != "" && now.After(in.heldUntil) {
		in.pollLocked(now)
		open := in.series
		open.Samples = []evidence.Sample{in.sampleLocked(now)}
		taken = append(taken, open)
		in.beginSampleLocked(now)
	} else {
		in.sample = withLoad(in.sample, load)
	}
	describe, closed := in.describe, in.closed
	in.mu.Unlock()

	for i := range taken {
		s := &taken[i]
		s.Samples[0] = withLoad(s.Samples[0], load)
		if describe != nil {
			s.Encoder = describe()
			s.Transport = s.Encoder.Protocol
		}
	}
	return taken, closed
}

func withLoad(s evidence.Sample, load evidence.Load) evidence.Sample {
	return s.Merge(evidence.Sample{From: s.From, Load: load})
}
