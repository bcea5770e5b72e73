package recorded

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/aligned"
	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/transcoded"
)

// This file serves the AAC that an archive has recorded of audio such as AC-3. Its playlist follows from that of the source, and
// has silence wherever no transcoder was at work.

const (
	// aacPrefix precedes the name of a rendition in that of its AAC.
	aacPrefix = "aac-of-"
	aacCodec  = "mp4a.40.2"
	// aacLag is by how much the AAC of a live run may be stored later than its source.
	aacLag = 3 * time.Second
)

// aacFormat is the AAC that every transcoder makes for a number of channels.
type aacFormat struct {
	container.Track
	file string // of its init segment
}

// aacFormats are those of mono and stereo.
var aacFormats = sync.OnceValue(func() (all [2]aacFormat) {
	for i := range all {
		t, err := container.Describe(catalog.Rendition{
			Codec: aacCodec, Container: catalog.LOC, SampleRate: transcoded.AACSampleRate, Channels: i + 1, Bitrate: (i + 1) * transcoded.AACChannelBitrate,
		}, nil)
		if err != nil {
			panic(err)
		}
		t.Parsed.Timescale, t.Parsed.Note = transcoded.AACSampleRate, nil
		t.Container, t.Init = catalog.CMAF, t.Parsed.Segment()
		if t, err = container.Describe(t.Rendition, nil); err != nil {
			panic(err)
		}
		all[i] = aacFormat{t, fmt.Sprintf("init-%d.mp4", i+1)}
	}
	return all
})

// aacFormatOf returns the format for the init segment of a source.
func aacFormatOf(source []byte) aacFormat {
	var channels int
	if init, err := cmaf.ParseInit(source); err == nil {
		_, channels = init.Audio()
	}
	return aacFormats()[transcoded.AACChannels(channels)-1]
}

func (f aacFormat) trackFor(source playlist.Segment) hlsindex.Track {
	return hlsindex.Track{Name: source.Track + transcoded.RecordedSuffix, Timescale: transcoded.AACSampleRate, Init: f.Init}
}

// segmentFor returns the segment of AAC for a complete one of the source.
func (f aacFormat) segmentFor(source playlist.Segment) playlist.Segment {
	s := aligned.Describe(source, f.trackFor(source))
	s.Folder.Rendition, s.Map, s.File.Encoding = aacPrefix+source.Folder.Rendition, f.file, 0
	if source.Missing || source.File.Silent() {
		return s.Lost()
	}
	return s
}

// sourceRendition returns the name of the rendition that another is the AAC of, or else that name itself.
func sourceRendition(name string) (source string, isAAC bool) {
	return strings.CutPrefix(name, aacPrefix)
}

// aacSegments turns the segments of a source into those of its AAC, in place.
func aacSegments(segments []playlist.Segment) {
	var format aacFormat
	var sourceMap string
	for i, s := range segments {
		if s.Map != sourceMap {
			format, sourceMap = aacFormatOf(s.Init), s.Map
		}
		segments[i] = format.segmentFor(s)
	}
}

// aacReports returns the reports on the AAC of those renditions that have any.
func aacReports(spans []Span, sources []playlist.Report) (all []playlist.Report) {
	for _, report := range sources {
		if slices.ContainsFunc(spans, func(s Span) bool {
			r, ok := s.rendition(report.Name)
			return ok && s.HasAAC && transcoded.Required(r.Codec)
		}) {
			all = append(all, playlist.Report{Name: aacPrefix + report.Name, Sequence: report.Sequence})
		}
	}
	return all
}

// aacVariant returns the variant for the AAC of another.
func aacVariant(source playlist.Variant) playlist.Variant {
	return playlist.Transcoded(aacPrefix+source.HLS.Name, aacFormatOf(source.Init).Rendition, source.Rendition)
}

// answerAAC returns an init segment or a segment of the AAC of a rendition.
func (x *rendition) answerAAC(ctx context.Context, q message.Request) (message.Response, error) {
	formats := aacFormats()
	if i := slices.IndexFunc(formats[:], func(f aacFormat) bool { return f.file == q.File }); i >= 0 {
		return message.Response{Media: []parts.Part{{Data: formats[i].Init}}}, nil
	}
	file := q.Media
	if q.Kind != message.SegmentFile || file.Encoding != 0 || file.Kept != 0 || file.Through != 0 {
		return message.Response{}, message.ErrNotFound
	}
	source, err := x.sourceOfAAC(ctx, file)
	if err != nil {
		return message.Response{}, err
	}
	format := aacFormatOf(source.Init)
	s := format.segmentFor(source)
	switch {
	case file.Silent():
		s.File = file
		s.Parts = s.SilentParts(x.Field)
	case !s.File.Silent():
		s.Next.Previous.Bytes = int64(s.Duration.Seconds() * float64(format.Bitrate) / 4) // twice what is usual
		s.Parts, err = x.aac.Load(ctx, func(playlist.Segment) ([]parts.Part, error) { return x.fetchAAC(source, format) }, s)
	}
	if err == nil && s.Parts == nil {
		err = message.ErrNotFound
	}
	return message.MediaResponse(s, q), err
}

// sourceOfAAC returns the segment of the source that a file of its AAC names. That of silence may be open.
func (x *rendition) sourceOfAAC(ctx context.Context, file playlist.File) (playlist.Segment, error) {
	if file.Frames > 0 {
		return x.cutSegment(ctx, file.Sequence, file.Frames)
	}
	if s, ok := x.begun(file.Sequence); ok && file.Silent() {
		s.Missing, s.File.Silence = false, [2]int64{}
		return s, nil
	}
	return x.AwaitSegment(ctx, file.Sequence, -1)
}

// fetchAAC makes the parts of AAC for a complete segment of the source.
func (x *rendition) fetchAAC(source playlist.Segment, format aacFormat) ([]parts.Part, error) {
	r := x.recording
	for began := time.Now(); ; {
		r.Mu.Lock()
		from, growing := r.attached, !r.Catalog.Ended && source.Sequence+2 >= x.Media.Next()
		r.Mu.Unlock()
		if from == nil {
			return nil, message.ErrDetached
		}
		cutter := aligned.NewCutter(source, format.trackFor(source), format.Parsed, x.Field.PartTarget())
		err := readAAC(from, cutter, source, format)
		if err != nil {
			return nil, err
		}
		s, missing := cutter.Finish(source)
		if missing > 0 && growing && time.Since(began) < aacLag && timing.Sleep(from.Ctx, upstream.RetryPeriod) == nil {
			continue
		}
		if s.Parts == nil {
			return s.SilentParts(x.Field), nil
		}
		return s.Parts, nil
	}
}

// readAAC gives a cutter the frames that are recorded for a segment. It is no error if some are not.
func readAAC(from *upstream.Attachment, cutter *aligned.Cutter, source playlist.Segment, format aacFormat) error {
	ctx, cancel := context.WithTimeout(from.Ctx, upstream.FetchTimeout)
	defer cancel()
	track, err := from.Media.Hold(format.trackFor(source).Name)
	if err == nil {
		defer track.Close()
		for f, failure := range track.SparseFrames(ctx, format.Parsed, source.Group, 0, source.Groups(source.Next)...) {
			if err = failure; err != nil || cutter.Offer(aligned.Source{Segment: source}, f.Frame, f.Media) != aligned.Consumed {
				break
			}
		}
	}
	switch {
	case err == nil:
	case message.Interrupted(err) || from.Ctx.Err() != nil || from.Media.Broadcast.Err() != nil:
		return message.ErrDetached
	case ctx.Err() != nil:
		return message.ErrLate
	}
	return nil
}
