// Package parts rewrites the frames of an HLS segment as partial segments. The result depends only on the index and on the frames,
// so every server makes the same bytes. A segment is its parts, joined.
package parts

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/silence"
)

// Part is a partial segment: one fragment, whose samples have their true durations.
type Part struct {
	Data        []byte // nil = it is a gap
	Duration    time.Duration
	Independent bool // it begins with a key frame
	Trailing    bool // its bytes depend on where its segment ends
}

// minPercent is how much of the part target a part has to last, unless it is independent or the last of its segment
// (RFC 8216bis, section 4.4.4.9).
const minPercent = 85

// Builder makes the parts of one segment.
type Builder struct {
	// Parts are those that are complete. A part is complete when the sample after it is known.
	Parts []Part

	init              *cmaf.Init
	record            *hlsindex.Record
	longest, shortest int64 // of a part, in units of the timescale
	pending           []cmaf.Sample
	silence           silence.Frame // the zero value for video
}

// NewBuilder begins the segment of a record.
func NewBuilder(init *cmaf.Init, r *hlsindex.Record, target time.Duration) *Builder {
	longest := hlsindex.Units(target, r.Timescale)
	quiet, _ := silence.For(init)
	return &Builder{init: init, silence: quiet, record: r, longest: longest, shortest: min(longest, hlsindex.Units(target*minPercent/100, r.Timescale)+1)}
}

// Pending returns the samples that are in no part yet.
func (b *Builder) Pending() []cmaf.Sample { return b.pending }

// Resume has a new builder go on where another one of the segment has stopped.
func (b *Builder) Resume(complete []Part, pending []cmaf.Sample) {
	b.Parts, b.pending = complete, pending
}

// Add takes the samples of the next frame. It keeps their payloads.
func (b *Builder) Add(samples []cmaf.Sample) {
	for _, s := range samples {
		s.DTS, s.PTS = b.record.Deferred.Apply(s.DTS), b.record.Deferred.Apply(s.PTS)
		b.fill(s.DTS)
		b.add(s)
	}
}

// fill adds silence up to a time. Browsers play audio frames one after the other, so a frame that merely lasts longer would make
// all later audio early.
func (b *Builder) fill(until int64) {
	if n := len(b.pending); n > 0 && b.pending[n-1].Duration > 0 {
		end := b.pending[n-1].DTS + int64(b.pending[n-1].Duration)
		for s := range b.silence.Samples(end, min(until, b.record.DTS+hlsindex.Units(maxSilence, b.record.Timescale))) {
			b.add(s)
		}
	}
}

func (b *Builder) add(s cmaf.Sample) {
	if len(b.pending) == 0 {
		s.DTS = b.record.DTS
	} else {
		s.DTS = b.lastUntil(s.DTS)
		length, step := s.DTS-b.pending[0].DTS, int64(b.pending[len(b.pending)-1].Duration)
		if length >= b.longest || length+step > b.longest && (length >= b.shortest || b.pending[0].Key) {
			b.emit(len(b.pending))
		}
	}
	if !b.init.Video {
		s.PTS = s.DTS
	}
	b.pending = append(b.pending, s)
}

// Finish makes the last parts of a segment that ends at a time.
func (b *Builder) Finish(end int64) {
	b.fill(end)
	b.finish(end)
}

func (b *Builder) finish(end int64) {
	if first := len(b.Parts); len(b.pending) > 0 {
		b.lastUntil(end)
		b.emit(len(b.pending))
		for i := first; i < len(b.Parts); i++ {
			b.Parts[i].Trailing = true
		}
	}
}

// lastUntil has the newest sample last until a time, but at least one unit, and returns its end. If it then overflows its part, it
// begins the next one.
func (b *Builder) lastUntil(end int64) int64 {
	n := len(b.pending) - 1
	first, last := &b.pending[0], &b.pending[n]
	end = max(end, last.DTS+1)
	if n > 0 && end-first.DTS > b.longest {
		if late := first.DTS + b.shortest - last.DTS; late > 0 && !first.Key && last.DTS+late < end {
			// The frame rate varies, and the part would be too short. The sample is decoded later, and shown at the same time.
			b.pending[n-1].Duration += uint32(late)
			last.DTS += late
		}
		b.emit(n)
		last = &b.pending[0]
	}
	last.Duration = uint32(end - last.DTS)
	return end
}

// emit makes a part of the first n pending samples.
func (b *Builder) emit(n int) {
	samples := b.pending[:n]
	length := samples[n-1].DTS + int64(samples[n-1].Duration) - samples[0].DTS
	sequence := uint32(b.record.Sequence)<<8 + uint32(len(b.Parts)) + 1
	b.Parts = append(b.Parts, Part{
		Data: cmaf.AppendFragment(nil, sequence, b.init.ID, samples),
		// One frame may last longer than the part target, and cannot be split. Players refuse a playlist that says so.
		Duration:    hlsindex.Time(min(length, b.longest), b.record.Timescale),
		Independent: samples[0].Key,
	})
	b.pending = append(b.pending[:0], b.pending[n:]...)
}

// Pad appends gaps to the parts of a segment that has lost the rest of its length.
func Pad(parts []Part, length, target time.Duration) []Part {
	for length -= Length(parts); length >= time.Millisecond; length -= target {
		parts = append(parts, Part{Duration: min(length, target)})
	}
	return parts
}

// Length is the duration of all parts.
func Length(parts []Part) (d time.Duration) {
	for _, p := range parts {
		d += p.Duration
	}
	return d
}

// Size is the number of bytes of all parts.
func Size(parts []Part) (n int) {
	for _, p := range parts {
		n += len(p.Data)
	}
	return n
}
