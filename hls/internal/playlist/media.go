// Package playlist writes the playlists of HLS and Low-Latency HLS (RFC 8216bis, draft 22). Rules that begin with "A" are those of
// Apple's HLS authoring specification.
package playlist

import (
	"fmt"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/hls/parts"
	"github.com/moqmesh/moqmesh/internal/hlsindex"
)

// Segment is a segment as it is listed.
type Segment struct {
	*hlsindex.Record
	Next     *hlsindex.Record // nil while it is open
	Map      string           // URI of its init segment
	Duration time.Duration
	Missing  bool         // it is a gap, or its frames are lost
	Parts    []parts.Part // nil in a recording
}

// Report is the newest part of another rendition.
type Report struct {
	Name     string
	Sequence uint64
	Part     int
}

// Media is one version of a media playlist.
type Media struct {
	Target time.Duration
	// PartTarget is 0 for a recording, which has no parts.
	PartTarget time.Duration
	Segments   []Segment // complete, and at least one
	Open       []Segment // the one that follows in a live playlist; none if that is a gap, or the end
	Ended      bool
	Reports    []Report
}

// Multiples of the target duration.
const (
	partWindow = 3 // parts are listed this far from the end
	skipUntil  = 6 // a delta update has this much
)

// WindowStart returns the index of the first segment that a live playlist lists. It has at least six segments (A8.11), and three
// target durations more than players start from the end, as far as publishers keep that much.
func WindowStart(segments []Segment, target time.Duration) int {
	const minSegments, kept = 6, 24 * time.Second
	want := max(3*target, min(6*target, kept))
	first := len(segments)
	for ; first > 0 && (want > 0 || len(segments)-first < minSegments); first-- {
		want -= segments[first-1].Duration
	}
	return first
}

// Next is the sequence number of the first segment that is not complete.
func (m *Media) Next() uint64 { return m.Segments[len(m.Segments)-1].Sequence + 1 }

// OpenParts is the number of parts of that segment.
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
		for _, p := range s.Parts {
			d -= p.Duration
		}
	}
	first := len(m.Segments)
	for ; first > 0 && d >= m.Segments[first-1].Duration; first-- {
		d -= m.Segments[first-1].Duration
	}
	return first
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
	for i, s := range m.Segments[first:] {
		b = s.appendStart(b, before)
		if first+i >= withParts {
			b = s.appendParts(b)
		}
		b, before = s.appendEnd(b), s
	}
	if m.Ended {
		return append(b, "#EXT-X-ENDLIST\n"...)
	}
	// Shaka Player plays the hinted part: it needs the map of that first, and gives up if there is no such part.
	for _, open := range m.Open {
		if len(open.Parts) > 0 || open.Discontinuity != before.Discontinuity {
			b = open.appendParts(open.appendStart(b, before))
		}
		b = fmt.Appendf(b, "#EXT-X-PRELOAD-HINT:TYPE=PART,URI=\"%d.%d.m4s\"\n", m.Next(), m.OpenParts())
	}
	for _, r := range m.Reports {
		b = fmt.Appendf(b, "#EXT-X-RENDITION-REPORT:URI=\"../%s/media.m3u8\",LAST-MSN=%d", r.Name, r.Sequence)
		if m.PartTarget > 0 {
			b = fmt.Appendf(b, ",LAST-PART=%d", r.Part)
		}
		b = append(b, '\n')
	}
	return b
}

func (m *Media) appendHeader(b []byte) []byte {
	first, target := m.Segments[0], int(m.Target/time.Second)
	if m.PartTarget > 0 { // version 6 is the lowest with maps, for old devices; the hold-back is that of A14.3
		b = fmt.Appendf(b, "#EXTM3U\n#EXT-X-VERSION:6\n#EXT-X-TARGETDURATION:%d\n"+
			"#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES,PART-HOLD-BACK=%.3f\n#EXT-X-PART-INF:PART-TARGET=%.3f\n",
			target, 3*m.PartTarget.Seconds(), m.PartTarget.Seconds())
	} else {
		b = fmt.Appendf(b, "#EXTM3U\n#EXT-X-VERSION:9\n#EXT-X-TARGETDURATION:%d\n"+
			"#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES,CAN-SKIP-UNTIL=%d\n", target, skipUntil*target)
		if m.Ended {
			b = append(b, "#EXT-X-PLAYLIST-TYPE:VOD\n"...)
		} else if first.Sequence == 0 { // otherwise retention may be moving its start, which an EVENT must not do
			b = append(b, "#EXT-X-PLAYLIST-TYPE:EVENT\n"...)
		}
	}
	return fmt.Appendf(b, "#EXT-X-MEDIA-SEQUENCE:%d\n#EXT-X-DISCONTINUITY-SEQUENCE:%d\n", first.Sequence, first.Discontinuity)
}

func (s Segment) appendStart(b []byte, before Segment) []byte {
	if s.Discontinuity != before.Discontinuity {
		b = append(b, "#EXT-X-DISCONTINUITY\n"...)
	}
	if s.Map != before.Map {
		b = fmt.Appendf(b, "#EXT-X-MAP:URI=%q\n", s.Map)
	}
	b = append(b, "#EXT-X-PROGRAM-DATE-TIME:"...)
	return time.UnixMilli(s.Date).UTC().AppendFormat(b, "2006-01-02T15:04:05.000Z\n")
}

func (s Segment) appendParts(b []byte) []byte {
	for i, p := range s.Parts {
		b = appendSeconds(append(b, "#EXT-X-PART:DURATION="...), p.Duration)
		b = fmt.Appendf(b, ",URI=\"%d.%d.m4s\"", s.Sequence, i)
		if p.Independent {
			b = append(b, ",INDEPENDENT=YES"...)
		} else if p.Data == nil {
			b = append(b, ",GAP=YES"...)
		}
		b = append(b, '\n')
	}
	return b
}

func (s Segment) appendEnd(b []byte) []byte {
	if s.Missing {
		b = append(b, "#EXT-X-GAP\n"...)
	}
	b = appendSeconds(append(b, "#EXTINF:"...), s.Duration)
	return append(strconv.AppendUint(append(b, ",\n"...), s.Sequence, 10), ".m4s\n"...)
}

func appendSeconds(b []byte, d time.Duration) []byte {
	return strconv.AppendFloat(b, d.Seconds(), 'f', 6, 64)
}
