package media

import (
	"bytes"
	"errors"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
)

// accessUnit collects the NAL units of a frame that come one by one.
type accessUnit struct {
	units    [][]byte
	size     int
	pts      int64
	hasSlice bool
	hasFirst bool // of its slices
	marked   bool // the sender has said that the last slice ends the frame
}

// assembly makes frames of NAL units. All slices of a timestamp are one frame (RFC 6184, section 5.1), but waiting for the next
// timestamp costs a frame's time. So the sender's marks are believed once a key frame, which has the most slices, has borne them out.
type assembly struct {
	accessUnit
	trusted, refuted bool // the marks
	times            decodeTimes
}

// WriteUnits takes NAL units of H.264 or H.265 as RTP has them: a few at a time, without a decode time, and with a mark that may
// say where a frame ends.
func (s *Stream) WriteUnits(pts int64, units [][]byte, marked bool) error {
	f, ok := s.format.(*nalUnits)
	if !ok {
		return errNoCodec
	}
	a := &s.assembly
	for _, u := range units {
		if len(u) == 0 {
			continue
		}
		var head [3]byte
		copy(head[:], u)
		kind := role(head[:], f.hevc)
		slice := kind == roleFirstSlice || kind == roleSlice
		// The second field of H.264 begins like a frame, and belongs into the sample of the first.
		another := kind == roleFirstSlice && (f.hevc || s.track != nil && !s.track.interlaced)
		if a.hasSlice && (pts != a.pts || a.marked && another) {
			if err := s.endFrame(); err != nil {
				return err
			}
		}
		if pts == a.pts && a.marked && slice && !another {
			a.refuted = true
		}
		if kind == roleOther && !a.hasSlice && a.marked && pts == a.pts { // filler behind a frame that has left
			continue
		}
		if a.size += len(u); a.size > MaxFrame || len(a.units) == maxUnits {
			s.in.tooLarge()
			s.Lost()
			return nil
		}
		if a.units = append(a.units, bytes.Clone(u)); slice {
			a.pts, a.marked, a.hasSlice, a.hasFirst = pts, false, true, a.hasFirst || kind == roleFirstSlice
		}
	}
	if a.marked = a.marked || marked && a.hasSlice; a.hasSlice && a.marked && a.trusted && !a.refuted {
		return s.endFrame()
	}
	return nil
}

func (s *Stream) endFrame() error {
	a := &s.assembly
	if !a.hasFirst {
		s.damaged(errors.New("the start of a frame is missing"))
		s.Lost()
		return nil
	}
	units := a.units
	a.accessUnit = accessUnit{pts: a.pts, marked: a.marked}
	sample, ok := s.unpack(units)
	if !ok {
		return nil
	}
	a.trusted = a.trusted || sample.Key && a.marked
	sample.PTS, sample.DTS = a.times.next(a.pts, s.reorder, s.track.FrameRate, sample.Key)
	return s.writeVideo(sample)
}

// Lost says that units of [Stream.WriteUnits] are missing. The stream goes on at its next key frame.
func (s *Stream) Lost() {
	s.Preset(s.assembly.units)
	s.assembly.accessUnit, s.started = accessUnit{}, false
	s.assembly.times.latest = nil
}

// NeedsKey says whether a video stream waits for a key frame.
func (s *Stream) NeedsKey() bool { return !s.started || s.stalled }

// Preset takes parameter sets of H.264 or H.265 from outside the stream, such as a description. Those in the stream replace them.
func (s *Stream) Preset(units [][]byte) {
	if f, ok := s.format.(*nalUnits); ok {
		if _, err := f.keep(appendUnits(nil, bytes.Join(units, startCode))); err != nil {
			s.damaged(err)
		}
	}
}

// maxReorder is the size of the largest decoded picture buffer, and unknownReorder stands for an SPS that does not tell.
const maxReorder, unknownReorder = 16, -1

// reorderOf returns how many frames of H.264 may precede one in decode order and follow it on the screen (section E.2.1).
func reorderOf(sps *h264.SPS) int {
	const baseline = 66
	switch {
	case sps.PicOrderCntType == 2, sps.ProfileIdc == baseline:
		return 0
	case sps.VUI == nil || sps.VUI.BitstreamRestriction == nil:
		return unknownReorder
	}
	return int(min(sps.VUI.BitstreamRestriction.MaxNumReorderFrames, maxReorder))
}

// decodeTimes derives decode times: they are the presentation times in rising order, late by as many frames as are reordered.
type decodeTimes struct {
	latest []int64 // the maxReorder+1 latest presentation times, rising; nil = the stream begins
	learnt int     // how many frames were seen to be reordered, if the SPS does not say
	last   int64   // the decode time before
	// How far the presentation times of the last key frame, and of the last other frame, were beyond those before them.
	keyRise, rise int64
	step          int64 // of the clock, while B-frames from before it can follow
}

// next takes a frame of a stream whose SPS says that so many are reordered, or unknownReorder. A B-frame from before a pause
// that refers to a frame after it is shown at the end of the pause, because decode times have already moved there.
func (d *decodeTimes) next(pts int64, reorder int, rate float64, key bool) (shown, decoded int64) {
	known := reorder != unknownReorder
	if d.latest == nil || key && pts < d.latest[maxReorder] {
		d.begin(pts, rate)
	}
	newest, rise := d.latest[maxReorder], &d.rise
	if key {
		rise = &d.keyRise
	}
	far := newest - d.latest[0]
	if moved := pts + d.step; pts < newest-d.step/2 && moved > newest-far && moved < newest {
		pts = moved
	}
	if ahead := pts - newest; ahead <= -far || ahead < 0 && known && reorder == 0 || ahead > far && max(reorder, d.learnt) > 0 {
		d.step = max(ahead-*rise, 0)
		d.last += ahead - *rise // the clock has stepped, and decode times step with it
		for i := range d.latest {
			d.latest[i] += ahead - *rise
		}
	} else if ahead > 0 {
		*rise, d.step = ahead, 0
	}
	i, _ := slices.BinarySearch(d.latest, pts+1)
	if !known {
		d.learnt = min(max(d.learnt, len(d.latest)-i), maxReorder)
	}
	d.latest = slices.Delete(slices.Insert(d.latest, i, pts), 0, 1)
	d.last = max(d.latest[maxReorder-max(reorder, d.learnt)], d.last+1)
	return pts, d.last
}

// begin assumes that frames at the usual rate have come before pts.
func (d *decodeTimes) begin(pts int64, rate float64) {
	if *d = (decodeTimes{rise: LiveClock / 30}); rate >= 1 && rate <= 240 {
		d.rise = int64(LiveClock / rate)
	}
	for i := range int64(maxReorder + 1) {
		d.latest = append(d.latest, pts-(maxReorder+1-i)*d.rise)
	}
	d.last, d.keyRise = d.latest[0], d.rise
}
