package media

import (
	"slices"
	"time"
)

// sourceEvent is a section of SCTE-35 or an ID3 tag. It travels with a sample, and its time is a distance from that of
// the sample. So whatever moves the sample moves the event too: the repair of a clock, a reconnect, or the next pass of
// a loop.
type sourceEvent struct {
	cue   bool // false = a tag
	data  []byte
	timed bool // false = it applies when the sample is shown
	// time is a timestamp of the transport stream while the event waits. On a sample it counts from the DTS, in units
	// of the track.
	time int64
}

// size returns the bytes that a sample holds, with its events.
func (s Sample) size() int {
	size := len(s.Payload)
	for _, e := range s.events {
		size += len(e.data)
	}
	return size
}

// timelines says which kinds of events a source has.
type timelines struct{ cues, tags bool }

// waitingEvent is an event that has no sample yet.
type waitingEvent struct {
	sourceEvent
	begun  int64         // the DTS of the video frame that had begun when it came
	waited time.Duration // how much audio has passed since
}

const (
	// maxWaitingEvents bounds the events that wait for a sample.
	maxWaitingEvents = 64
	// videoWait is how long an event waits for a video frame until it goes with the audio.
	videoWait = time.Second
)

// queueEvent keeps an event for the next sample that suits it.
func (r *tsReader) queueEvent(e sourceEvent) {
	if len(r.waiting) == maxWaitingEvents {
		warn(r.to, WarnEvent, adviceEvents, "an event is left out: %d others wait for a frame", maxWaitingEvents)
		return
	}
	r.waiting = append(r.waiting, waitingEvent{sourceEvent: e, begun: r.newestTimestamp()})
}

// newestTimestamp returns the last DTS of the first video stream, or else of the first stream; 0 = there was none.
func (r *tsReader) newestTimestamp() int64 {
	if len(r.streams) == 0 {
		return 0
	}
	return r.streams[max(slices.IndexFunc(r.streams, (*tsStream).isVideo), 0)].pts
}

// attachEvents gives a sample the events that wait, if it can tell their time.
func (r *tsReader) attachEvents(from *Stream, sample *Sample) {
	i := slices.IndexFunc(r.streams, func(s *tsStream) bool { return s.out == from })
	if i < 0 {
		return
	}
	s, timescale := r.streams[i], int64(from.track.Timescale)
	before, dts := s.delivered, rescale(sample.DTS, timescale, LiveClock)
	s.delivered = dts
	next := dts
	if s.isVideo() {
		next = s.pts // a frame is delivered when the next has begun
	}
	const jump = int64(strayStep * LiveClock / time.Second)
	stray := before <= next && (dts < before-jump || dts > next+jump) && before != 0
	if len(r.waiting) == 0 || stray {
		return
	}
	hasVideo := slices.ContainsFunc(r.streams, (*tsStream).isVideo)
	waiting := r.waiting
	r.waiting = nil
	for _, e := range waiting {
		var waits bool
		switch {
		case !s.isVideo():
			e.waited += from.track.Time(int64(sample.Duration))
			waits = hasVideo && e.waited < videoWait
		case !e.timed:
			waits = dts == e.begun && dts != 0
		case abs(next-dts) > jump: // the clock jumps here, and the event belongs to the side that is nearer to it
			waits = abs(tsDistance(next, e.time)) < abs(tsDistance(dts, e.time))
		}
		if waits {
			r.waiting = append(r.waiting, e)
			continue
		}
		e.time = rescale(tsDistance(dts, e.time), LiveClock, timescale)
		sample.events = append(sample.events, e.sourceEvent)
	}
}

// dropWaitingEvents reports the events that no sample has followed.
func (r *tsReader) dropWaitingEvents() {
	for range r.waiting {
		warn(r.to, WarnEvent, "send it before the last frame", "an event is left out: no frame follows it")
	}
	r.waiting = nil
}

// tsDistance returns how far a timestamp is after another, by the shorter way around their 33 bits.
func tsDistance(from, to int64) int64 { return (to-from+tsPeriod/2)&(tsPeriod-1) - tsPeriod/2 }

func abs(n int64) int64 { return max(n, -n) }
