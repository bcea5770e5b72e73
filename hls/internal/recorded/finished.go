package recorded

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

const (
	// MaxJoined bounds the segments that are joined into one.
	MaxJoined = 32
	// minSilence is the shortest time without audio that gets a segment. Players step over less.
	minSilence = 100 * time.Millisecond
)

// SplitOffBriefAudio separates the short spans without video that follow video. Such a run ended before its first key frame was
// recorded. As a change to audio only, it would take all earlier spans out of the playlist.
func SplitOffBriefAudio(spans []Span) (rest, brief []Span) {
	for _, s := range spans {
		followsVideo := len(rest) > 0 && rest[len(rest)-1].hasVideo()
		if followsVideo && !s.hasVideo() && s.To-s.From <= hlsindex.MaxTarget {
			brief = append(brief, s)
		} else {
			rest = append(rest, s)
		}
	}
	return rest, brief
}

// Playable returns the last of some spans that one finished playlist can have: those with the same codecs, and with video in all
// or in none.
func Playable(spans []Span) []Span {
	codecs := make(map[string]string)
	for i, s := range slices.Backward(spans) {
		for _, r := range s.Renditions {
			codec, known := codecs[r.HLS.Name]
			if known && codec != timeline.CodecFamily(r.Codec) || s.hasVideo() != spans[len(spans)-1].hasVideo() {
				return spans[i+1:]
			}
			codecs[r.HLS.Name] = timeline.CodecFamily(r.Codec)
		}
	}
	return spans
}

// Finished returns the playlist of complete spans. Since it never changes, it can do what a growing one cannot: video segments
// begin with key frames, another video rendition stands in for a missing one, and silence for missing audio.
func Finished(spans []Span, rendition string) playlist.Media {
	m := playlist.Media{Ended: true, Finished: true}
	for _, s := range spans {
		m.Target = max(m.Target, s.Renditions[0].HLS.Target())
	}
	for _, r := range renditions(spans) {
		var segments []playlist.Segment
		if r.Video {
			segments = video(spans, r.HLS.Name)
		} else if r.HLS.Name == rendition {
			segments = audio(spans, r)
		}
		for i, g := range segments { // all renditions have one target duration (RFC 8216bis, section 6.2.4)
			g.Sequence, m.Target = segments[0].Sequence+uint64(i), max(m.Target, g.Duration.Round(time.Second))
		}
		if r.HLS.Name == rendition {
			m.Segments = trim(segments)
		}
	}
	return m
}

// Independent reports whether all video segments of the finished playlists begin with a key frame.
func Independent(spans []Span) bool {
	return !slices.ContainsFunc(renditions(spans), func(r Rendition) bool {
		return r.Video && slices.ContainsFunc(video(spans, r.HLS.Name), func(g playlist.Segment) bool { return !g.BeginsGroup() })
	})
}

func video(spans []Span, rendition string) (all []playlist.Segment) {
	for _, s := range spans {
		var own []playlist.Segment
		if r, ok := s.rendition(rendition); ok {
			own = s.segments(r)
		}
		if len(own) == 0 {
			own = s.segments(s.Renditions[0])
		}
		var size int64 // of the last segment
		for i, g := range own {
			size += g.Next.Previous.Bytes
			if n := len(all); i > 0 && size <= hlsindex.MaxBytes && continues(all[n-1], g) {
				last := &all[n-1]
				last.Duration, last.File.Through, last.File.Frames = last.Duration+g.Duration, g.File.Sequence, g.File.Frames
			} else {
				all, size = append(all, g), g.Next.Previous.Bytes
			}
		}
	}
	return all
}

// continues reports whether a segment goes on with the group of the one before.
func continues(before, g playlist.Segment) bool {
	return !g.BeginsGroup() && !g.Missing && !before.Missing && g.Discontinuity == before.Discontinuity &&
		g.File.Sequence-before.File.Sequence < MaxJoined
}

// audio returns the segments of an audio rendition, with silence before and after them wherever the first rendition plays.
func audio(spans []Span, of Rendition) (all []playlist.Segment) {
	format := of.Segments[0]
	for _, s := range spans {
		var own []playlist.Segment
		if r, ok := s.rendition(of.HLS.Name); ok {
			own = s.segments(r)
		}
		lead := s.segments(s.Renditions[0])
		if len(own) == 0 {
			all = append(all, silence(format, lead, nil, nil)...)
			continue
		}
		format = own[len(own)-1]
		all = append(append(all, silence(own[0], lead, nil, &own[0])...), own...)
		all = append(all, silence(format, lead, &format, nil)...)
	}
	return all
}

// silence returns silent segments in the format of one, for the part of lead that is after one segment and before another; nil
// means no bound. If the codec has no silent frame they are gaps, which are listed only where a discontinuity would otherwise
// have no segment.
func silence(format playlist.Segment, lead []playlist.Segment, after, before *playlist.Segment) (all []playlist.Segment) {
	units := func(at time.Duration) int64 { return hlsindex.Units(at+time.Nanosecond, format.Timescale) } // both conversions round down
	for _, g := range lead {
		from, to := units(g.Start()), units(hlsindex.Time(g.Next.Previous.End, g.Timescale))
		dated := g // the dates of video include its reordering delay, so adjacent audio is the better guide
		switch {
		case after != nil && g.Discontinuity < after.Discontinuity, before != nil && g.Discontinuity > before.Discontinuity:
			continue
		case after != nil && g.Discontinuity == after.Discontinuity:
			from, dated = max(from, after.Next.Previous.End), *after
		case before != nil && g.Discontinuity == before.Discontinuity:
			to, dated = min(to, before.DTS), *before
		}
		if adjoins := dated.Record != g.Record; to <= from || adjoins && !format.HasSilence {
			continue
		}
		r := *format.Record
		r.Sequence, r.DTS, r.Discontinuity, r.Duration = g.Sequence, from, g.Discontinuity, new(int64)
		r.Date = dated.Date + (r.Start() - dated.Start()).Milliseconds()
		s := format
		s.Record, s.File.Shift = &r, g.File.Shift
		s = s.Until(&hlsindex.Record{Previous: hlsindex.Summary{End: to}})
		if !format.HasSilence { // ffmpeg ignores EXT-X-GAP, and must not find the audio of format at the gap's URL
			s.File.Silence = [2]int64{from, to}
		}
		all = append(all, s)
	}
	if len(all) == 1 && all[0].Duration < minSilence && (after != nil || before != nil) {
		return nil
	}
	return all
}
