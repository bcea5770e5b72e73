package media

import (
	"bytes"
	"cmp"
	"errors"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h265"
)

// tsVideo is the state of a stream of H.264 or H.265.
type tsVideo struct {
	scan
	sps *h264.SPS // the newest

	// For pictures without timestamps:
	begun     bool
	stamp     tsMark // the last one that the stream had
	guessed   int64  // pictures since then
	step      int64  // from one to the next; 0 = unknown
	last      tsMark // of the picture before
	order     pictureOrder
	maxPTS    int64
	reordered bool
}

// scan is how far the data of a stream has been searched for the end of its first picture.
type scan struct {
	searched int
	hasSlice bool
	slice    int  // where the first one begins
	next     int  // where the units after the last slice begin that belong before a picture; 0 = there are none
	onlySEI  bool // those units are all SEI
	paired   bool // it has got its second field
}

// The roles of NAL units in finding access units (H.264, section 7.4.1.2.3; H.265, section 7.4.2.4.4).
const (
	roleOther = iota
	roleDelimiter
	rolePrefix // it stands before a slice
	roleFirstSlice
	roleSlice
)

// role needs three bytes of a unit.
func role(unit []byte, hevc bool) int {
	kind, first := unit[0]&0x1F, unit[1]&0x80 != 0
	slice, delimiter, prefix := kind == 1 || kind == 2 || kind == 5, kind == 9, kind >= 6 && kind <= 8 || kind >= 14 && kind <= 18
	if hevc {
		kind, first = unit[0]>>1&0x3F, unit[2]&0x80 != 0 && baseLayer(unit)
		slice, delimiter, prefix = kind < 32, kind == 35, kind >= 32 && kind <= 34 || kind == 39 || kind >= 41 && kind <= 44 || kind >= 48 && kind <= 55
	}
	switch {
	case slice && first:
		return roleFirstSlice
	case slice:
		return roleSlice
	case delimiter:
		return roleDelimiter
	case prefix:
		return rolePrefix
	}
	return roleOther
}

// isPrefixSEI takes the first byte of a unit.
func isPrefixSEI(header byte, hevc bool) bool {
	if hevc {
		return h265.NALUType(header>>1&0x3F) == h265.NALUType_PREFIX_SEI_NUT
	}
	return h264.NALUType(header&0x1F) == h264.NALUTypeSEI
}

// pictures delivers each picture when the next one begins.
func (s *tsStream) pictures(all bool) error {
	const head = 3 + 3 // a start code, and what role needs
	v := &s.video
	for {
		i := bytes.Index(s.data[v.searched:], startCode)
		if i < 0 {
			v.searched = max(v.searched, len(s.data)-2)
			break
		}
		if v.searched += i; v.searched+head > len(s.data) {
			break
		}
		at, start := v.searched, v.searched
		if at > 0 && s.data[at-1] == 0 { // the zero_byte
			start--
		}
		kind := role(s.data[at+3:], s.codec == tsH265)
		if kind == roleDelimiter && v.onlySEI { // nothing of a picture precedes its delimiter, and OBS puts captions after the slices
			v.next = 0
		}
		if end := cmp.Or(v.next, start); v.hasSlice && (kind == roleDelimiter || kind == roleFirstSlice) {
			if !s.secondField(end) {
				if err := s.picture(end); err != nil {
					return err
				}
				continue
			}
			if v.paired = kind == roleFirstSlice; v.paired {
				kind = roleSlice
			} else {
				kind = rolePrefix
			}
		}
		switch {
		case (kind == roleFirstSlice || kind == roleSlice) && !v.hasSlice:
			if v.hasSlice, v.slice = true, at+3; s.codec == tsH264 {
				s.readSPS(s.data[:at])
			}
		case kind == roleSlice:
			v.next = 0
		case kind == rolePrefix && v.hasSlice:
			v.onlySEI = (v.next == 0 || v.onlySEI) && isPrefixSEI(s.data[at+3], s.codec == tsH265)
			v.next = cmp.Or(v.next, start)
		}
		v.searched += 3
	}
	if all && len(s.data) > 0 {
		return s.picture(len(s.data))
	}
	return nil
}

// secondField says whether what begins at an offset completes a field of H.264. In an MP4 both are one sample, unless each has its time.
func (s *tsStream) secondField(offset int) bool {
	v := &s.video
	if s.codec != tsH264 || v.paired {
		return false
	}
	if v.sps == nil || v.sps.FrameMbsOnlyFlag || !parsePictureOrder(s.data[v.slice:], v.sps).field {
		return false
	}
	last := s.marks[len(s.marks)-1]
	return !last.stamped || last.offset <= v.slice || last.offset > offset+1
}

// readSPS keeps the SPS of H.264 if there is one before the first slice.
func (s *tsStream) readSPS(b []byte) {
	for _, u := range appendUnits(nil, b) {
		if sps := new(h264.SPS); h264.NALUType(u[0]&0x1F) == h264.NALUTypeSPS && sps.Unmarshal(u) == nil {
			s.video.sps = sps
		}
	}
}

// picture delivers the data up to an offset.
func (s *tsStream) picture(end int) error {
	v := &s.video
	start := max(bytes.Index(s.data[:end], startCode), 0)
	cutOff := len(bytes.Trim(s.data[:start], "\x00")) > 0
	m := s.stampAt(max(start-1, 0))
	// Some muxers stamp the packet with the slice, not that with the units before it. No other picture may begin in there.
	for i := 0; !m.stamped && i < len(s.marks) && s.marks[i].offset < end-1; i++ {
		if end == len(s.data) || i+1 < len(s.marks) && s.marks[i+1].offset <= end+1 {
			m = s.stampAt(s.marks[i].offset)
		}
	}
	units, hasSlice := appendUnits(nil, s.data[start:end]), v.hasSlice
	var order pictureOrder
	if hasSlice && s.codec == tsH264 {
		order = parsePictureOrder(s.data[v.slice:], v.sps)
	}
	partial := hasSlice && cutOff && start+3 == v.slice && role(s.data[v.slice:], s.codec == tsH265) == roleSlice
	s.consume(end)
	v.scan = scan{}
	switch {
	case len(units) > maxUnits:
		s.out.damaged(errUnits)
		return nil
	case partial:
		s.out.damaged(errors.New("the start of a picture is missing"))
		return nil
	case !hasSlice:
		return s.out.WriteVideo(0, 0, units)
	case !m.stamped && !v.begun:
		s.r.live.drop(WarnTimestamp, adviceClock, "%s: pictures before the first timestamp are left out", s.out.name)
		return nil
	}
	m = s.timestamps(m, order)
	return s.out.WriteVideo(m.pts, m.dts, units)
}

// timestamps returns those of the next picture. A stream needs to have them only every 0.7 s (ISO/IEC 13818-1, section 2.7.4).
func (s *tsStream) timestamps(m tsMark, order pictureOrder) tsMark {
	v := &s.video
	if m.stamped && (!v.begun || m.dts != v.stamp.dts || m.pts != v.stamp.pts) {
		if step := (m.dts - v.stamp.dts) / (v.guessed + 1); v.begun && step > 0 && step < LiveClock {
			v.step = step
		}
		v.reordered = v.reordered || m.pts != m.dts
		if !v.begun || order.idr {
			v.maxPTS = m.pts
		}
		v.begun, v.stamp, v.guessed = true, m, 0
	} else {
		step := v.step
		if t := s.out.track; step == 0 && t != nil && t.FrameRate >= 1 {
			step = int64(LiveClock/t.FrameRate + 0.5)
		}
		step = cmp.Or(step, LiveClock/30)
		v.guessed++
		m = tsMark{dts: v.last.dts + step, pts: v.last.pts + step}
		switch n := order.period; {
		case !v.reordered:
		case order.idr:
			m.pts = v.maxPTS + step
		case n > 0 && n == v.order.period:
			m.pts = v.last.pts + int64((order.count-v.order.count+n+n/2)%n-n/2)*step/2
		default:
			warn(s.r.to, WarnTimestamp, "have the encoder stamp each picture, or send no B-frames", "%s: a picture without a timestamp may be shown out of order", s.out.name)
		}
	}
	v.last, v.order, v.maxPTS = m, order, max(v.maxPTS, m.pts)
	return m
}
