package bench

import (
	"cmp"
	"time"
)

// Outcome is what viewers saw of one fault. Each figure is the worst of any viewer's video or audio.
type Outcome struct {
	// Gap is the longest time without a frame, and Pauses the number of those above a quarter of a second.
	Gap    time.Duration `json:"gap_ns"`
	Pauses int           `json:"pauses"`
	// Lost frames never came, though later ones of their publisher did. Repeated ones came again.
	Lost     int `json:"lost"`
	Repeated int `json:"repeated"`
	// Exit says why a viewer's subscription ended; "" = none did.
	Exit string `json:"exit,omitempty"`
	// Moved is when the stream was on the other link, for faults that it may also sit out; 0 = it stayed.
	Moved time.Duration `json:"moved_after_ns,omitempty"`
	// Traffic is the bytes between relays for each byte of payload, before the fault.
	Traffic float64 `json:"traffic"`
}

// worst merges what another viewer or track saw into o.
func (o Outcome) worst(other Outcome) Outcome {
	o.Gap, o.Pauses = max(o.Gap, other.Gap), max(o.Pauses, other.Pauses)
	o.Lost, o.Repeated = max(o.Lost, other.Lost), max(o.Repeated, other.Repeated)
	o.Exit = cmp.Or(o.Exit, other.Exit)
	return o
}

const noticeable = 250 * time.Millisecond

// received is a video frame or an audio packet at a viewer.
type received struct {
	at, sent time.Time
	epoch    time.Time // when its publisher's timestamps were 0, which tells a standby from the publisher
	number   int
}

// judgeFrames takes the last frame before a fault, and all that came from then until end.
func judgeFrames(frames []received, end time.Time) (o Outcome) {
	type span struct {
		first, last int
		seen        map[int]bool
	}
	var spans [2]span // of the publisher and the standby
	for i, f := range frames {
		next := end
		if i+1 < len(frames) {
			next = frames[i+1].at
		}
		if o.Gap = max(o.Gap, next.Sub(f.at)); next.Sub(f.at) > noticeable {
			o.Pauses++
		}
		s := &spans[0]
		if f.epoch.Sub(frames[0].epoch).Abs() > time.Second {
			s = &spans[1]
		}
		if s.seen == nil {
			*s = span{first: f.number, seen: make(map[int]bool)}
		}
		if f.number < s.first || s.seen[f.number] {
			o.Repeated++
			continue
		}
		s.seen[f.number], s.last = true, max(s.last, f.number)
	}
	for _, s := range spans {
		if s.seen != nil {
			o.Lost += s.last - s.first + 1 - len(s.seen)
		}
	}
	return o
}
