// Package playlist writes the playlists of HLS and Low-Latency HLS (RFC 8216bis, draft 22). Rules that begin with "A" are those of
// Apple's HLS authoring specification.
package playlist

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// Report is the newest part of another rendition.
type Report struct {
	Name     string
	Sequence uint64
	Part     int
}

// Media is one version of a media playlist.
type Media struct {
	Folder Folder
	File   string // "" = media.m3u8
	Target time.Duration
	// PartTarget is 0 for a recording, which has no parts.
	PartTarget time.Duration
	Segments   []Segment // complete, and at least one
	Open       []Segment // the one that follows in a live playlist; none if that is a gap, or the end
	Ended      bool
	Finished   bool // it has never had fewer segments at this URL
	Reports    []Report
	DateRanges []DateRange // by date; also those outside the playlist
}

// Multiples of the target duration.
const (
	partWindow = 3 // parts are listed this far from the end
	skipUntil  = 6 // a delta update has this much
)

// holdBack is how many part targets from the end players start (A14.3).
const holdBack = 3

// WindowStart returns the index of the first segment that a live playlist lists. It has at least six segments (A8.11). As far as
// publishers keep that much, it also has three key frames, and three target durations more than players start from the end.
func WindowStart(segments []Segment, target time.Duration) int {
	const minSegments, minKeyFrames, kept = 6, 3, 24 * time.Second
	want := max(3*target, min(6*target, kept))
	first, keyFrames, length := len(segments), 0, time.Duration(0)
	for first > 0 && (length < want || len(segments)-first < minSegments || keyFrames < minKeyFrames && length < kept) {
		first--
		if length += segments[first].Duration; segments[first].BeginsGroup() {
			keyFrames++
		}
	}
	return first
}

// Next is the sequence number of the first segment that is not complete.
func (m *Media) Next() uint64 { return m.Segments[len(m.Segments)-1].Sequence + 1 }

// DropBefore takes the segments below a number out of a copy of a playlist, except the last, and the date ranges that have ended
// before the rest. 0 changes nothing.
func (m *Media) DropBefore(sequence uint64) {
	if sequence == 0 {
		return
	}
	for len(m.Segments) > 1 && m.Segments[0].Sequence < sequence {
		m.Segments = m.Segments[1:]
	}
	start := m.Segments[0].Date
	m.DateRanges = slices.DeleteFunc(slices.Clone(m.DateRanges), func(r DateRange) bool { return r.End < start })
}

// Listed returns a complete segment of the playlist.
func (m *Media) Listed(sequence uint64) (s Segment, ok bool) {
	if i := sequence - m.Segments[0].Sequence; i < uint64(len(m.Segments)) {
		return m.Segments[i], true
	}
	return s, false
}

// OpenParts is the number of parts of the segment that is not complete.
func (m *Media) OpenParts() int {
	if len(m.Open) == 0 {
		return 0
	}
	return len(m.Open[0].Parts)
}

// Has reports whether the playlist satisfies a blocking request for a segment, or for a part of it if that is not negative. A part
// beyond the last of a segment means the first of the next (section 6.2.5.2).
func (m *Media) Has(sequence uint64, part int) bool {
	next := m.Next()
	switch {
	case m.Ended || sequence+1 < next:
		return true
	case part < 0 || m.PartTarget == 0:
		return sequence < next
	case sequence < next:
		return part < len(m.Segments[len(m.Segments)-1].Parts) || m.OpenParts() > 0
	}
	return sequence == next && part < m.OpenParts()
}

// Report returns what other playlists say about this one.
func (m *Media) Report(name string) Report {
	if n := m.OpenParts(); n > 0 {
		return Report{name, m.Next(), n - 1}
	}
	return Report{name, m.Next() - 1, max(len(m.Segments[len(m.Segments)-1].Parts)-1, 0)}
}

// since returns the index of the oldest segment that begins at most d before the end.
func (m *Media) since(d time.Duration) int {
	for _, s := range m.Open {
		d -= parts.Length(s.Parts)
	}
	first := len(m.Segments)
	for ; first > 0 && d >= m.Segments[first-1].Duration; first-- {
		d -= m.Segments[first-1].Duration
	}
	return first
}

// Start returns how long before the end of a live playlist a player has to start to get a key frame; 0 = its usual place will do.
// hls.js 1.7 does not go back for one, and waits until its place has left the playlist. The answer is the middle of a segment,
// since the playlist grows until the player reads it.
func (m *Media) Start() time.Duration {
	var start, after time.Duration
	needed := false
	for _, s := range slices.Backward(slices.Concat(m.Segments, m.Open)) {
		length := s.Duration
		if s.Next == nil {
			length = parts.Length(s.Parts)
		}
		if start == 0 && s.BeginsGroup() && !s.Missing && length > 0 {
			start = after + length/2
		}
		needed = needed || !s.BeginsGroup() && after <= (holdBack+1)*m.PartTarget
		after += length
	}
	if !needed || m.Ended {
		return 0
	}
	return start
}

// StartsTranscoded reports whether a live playlist has a transcoder's media from where low-latency players start.
func (m *Media) StartsTranscoded() bool {
	from := max(m.since(holdBack*m.PartTarget)-1, 0)
	return m.OpenParts() > holdBack || !slices.ContainsFunc(m.Segments[from:], func(s Segment) bool { return s.Missing || s.File.Silent() || s.File.Encoding == 0 })
}

// Append writes the playlist. With delta, a recording that still grows leaves out what the client has already.
func (m *Media) Append(b []byte, delta bool) []byte {
	b = m.appendHeader(b)
	first, withParts := 0, len(m.Segments)
	// After the end nobody needs parts. If it has any, hls.js 1.7 ends only when all tracks reach the middle of the last one.
	if m.PartTarget > 0 && !m.Ended {
		withParts = m.since(partWindow * m.Target)
	} else if delta && !m.Ended {
		if first = max(m.since(skipUntil*m.Target)-1, 0); first > 0 {
			b = fmt.Appendf(b, "#EXT-X-SKIP:SKIPPED-SEGMENTS=%d\n", first)
		}
	}
	before := Segment{Record: m.Segments[max(first-1, 0)].Record} // without a map, so that the first segment gets one
	// A delta update has the date ranges of skipped segments as well, since we do not offer CAN-SKIP-DATERANGES
	// (section 6.2.5.1).
	ranges := m.dateRanges()
	for i, s := range m.Segments[first:] {
		b, ranges = appendDateRanges(b, ranges, s.endDate())
		b = m.appendStart(b, s, before)
		if first+i >= withParts {
			b = m.appendParts(b, s)
		}
		b, before = m.appendEnd(b, s), s
	}
	b, _ = appendDateRanges(b, ranges, math.MaxInt64)
	if m.Ended {
		return append(b, "#EXT-X-ENDLIST\n"...)
	}
	// Shaka Player plays the hinted part: it needs the map of that first, and gives up if there is no such part.
	for _, open := range m.Open {
		if len(open.Parts) > 0 || open.Discontinuity != before.Discontinuity || open.Map != before.Map {
			b = m.appendParts(m.appendStart(b, open, before), open)
		}
		b = fmt.Appendf(b, "#EXT-X-PRELOAD-HINT:TYPE=PART,URI=\"%s\"\n", m.appendURI(nil, open, len(open.Parts)))
	}
	for _, r := range m.Reports {
		b = fmt.Appendf(b, "#EXT-X-RENDITION-REPORT:URI=\"../%s/%s\",LAST-MSN=%d", r.Name, cmp.Or(m.File, "media.m3u8"), r.Sequence)
		if m.PartTarget > 0 {
			b = fmt.Appendf(b, ",LAST-PART=%d", r.Part)
		}
		b = append(b, '\n')
	}
	return b
}

func (m *Media) appendHeader(b []byte) []byte {
	first, target := m.Segments[0], int(m.Target/time.Second)
	if m.PartTarget > 0 { // version 6 is the lowest with maps, for old devices
		b = fmt.Appendf(b, "#EXTM3U\n#EXT-X-VERSION:6\n#EXT-X-TARGETDURATION:%d\n"+
			"#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES,PART-HOLD-BACK=%.3f\n#EXT-X-PART-INF:PART-TARGET=%.3f\n",
			target, holdBack*m.PartTarget.Seconds(), m.PartTarget.Seconds())
	} else {
		b = fmt.Appendf(b, "#EXTM3U\n#EXT-X-VERSION:9\n#EXT-X-TARGETDURATION:%d\n"+
			"#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES,CAN-SKIP-UNTIL=%d\n", target, skipUntil*target)
		if m.Finished {
			b = append(b, "#EXT-X-PLAYLIST-TYPE:VOD\n"...)
		} else if first.Sequence <= hlsindex.FirstSequence { // otherwise retention may be moving its start, which an EVENT must not do
			b = append(b, "#EXT-X-PLAYLIST-TYPE:EVENT\n"...)
		}
	}
	return fmt.Appendf(b, "#EXT-X-MEDIA-SEQUENCE:%d\n#EXT-X-DISCONTINUITY-SEQUENCE:%d\n", first.Sequence, first.Discontinuity)
}

// appendFolder writes the way from the playlist to the files of a segment.
func (m *Media) appendFolder(b []byte, s Segment) []byte {
	if s.Folder == m.Folder {
		return b
	}
	return fmt.Appendf(b, "../../%s/%s/", s.Folder.Run, s.Folder.Rendition)
}

func (m *Media) appendURI(b []byte, s Segment, part int) []byte {
	return s.FileOf(part).Append(m.appendFolder(b, s), part)
}

func (m *Media) appendStart(b []byte, s, before Segment) []byte {
	const most = 16
	for range min(s.Discontinuity-before.Discontinuity, most) { // several if a span has nothing of this rendition
		b = append(b, "#EXT-X-DISCONTINUITY\n"...)
	}
	if s.Map != before.Map || s.Folder != before.Folder {
		b = fmt.Appendf(b, "#EXT-X-MAP:URI=\"%s%s\"\n", m.appendFolder(nil, s), s.Map)
	}
	b = append(b, "#EXT-X-PROGRAM-DATE-TIME:"...)
	return time.UnixMilli(s.Date).UTC().AppendFormat(b, dateLayout+"\n")
}

func (m *Media) appendParts(b []byte, s Segment) []byte {
	for i, p := range s.Parts {
		b = appendSeconds(append(b, "#EXT-X-PART:DURATION="...), min(p.Duration, m.PartTarget)) // a later run may have a frame more
		b = append(m.appendURI(append(b, `,URI="`...), s, i), '"')
		if p.Independent {
			b = append(b, ",INDEPENDENT=YES"...)
		} else if p.Data == nil {
			b = append(b, ",GAP=YES"...)
		}
		b = append(b, '\n')
	}
	return b
}

func (m *Media) appendEnd(b []byte, s Segment) []byte {
	if s.Missing {
		b = append(b, "#EXT-X-GAP\n"...)
	}
	b = appendSeconds(append(b, "#EXTINF:"...), s.Duration)
	return append(m.appendURI(append(b, ",\n"...), s, -1), '\n')
}

func appendSeconds(b []byte, d time.Duration) []byte {
	return strconv.AppendFloat(b, d.Seconds(), 'f', 6, 64)
}
