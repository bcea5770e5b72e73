// Package encode makes one rendition of a source's track, with the source's groups and timestamps.
package encode

import (
	"bytes"
	"context"
	"errors"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
)

// MaxAge is how long relays keep the groups of a rendition, as they do those of our publishers.
const MaxAge = 30 * time.Second

// Priority is that of a track of video or audio.
func Priority(video bool) uint8 {
	if video {
		return 60
	}
	return 80
}

var (
	// ErrSource marks the failure of a subscription to the source.
	ErrSource = errors.New("the source is not available")
	// ErrFormatChanged means that the rendition has a new Format, and needs a new track.
	ErrFormatChanged = errors.New("the encoder's format has changed")
)

// Encoder makes a rendition. Call Prepare first. One goroutine uses it.
type Encoder struct {
	Program   ffmpeg.Program
	Broadcast *moq.Broadcast
	From      container.Track
	Output    ffmpeg.Output
	// Skipped is called for each group of the source that is left out or cut short, from any goroutine.
	Skipped func()
	// Measured is called with the memory of the running ffmpeg in bytes, several times a second, from any goroutine.
	Measured func(bytes int64)
	// Worked is called likewise, but only during Run; nil = nobody is told.
	Worked func(Effort)

	// Format describes the rendition, without a name.
	Format container.Track

	input  ffmpeg.Input
	config []byte // as ffmpeg gave it for Format
	floor  uint64 // above the groups that were begun: another process would not continue one with the same bytes
}

// Run encodes from the source's newest group on, until ctx ends or something fails. It returns nil at the end of the source's
// track. It can be called again, and never writes a group twice.
func (e *Encoder) Run(ctx context.Context, w *moq.TrackWriter) error {
	for {
		floor := e.floor
		if err := e.runOnce(ctx, w); errors.Is(err, io.EOF) {
			return nil
		} else if !errors.Is(err, errJump) || e.floor == floor { // the same group would jump again
			return err
		}
	}
}

func (e *Encoder) runOnce(ctx context.Context, w *moq.TrackWriter) error {
	effort := new(effortMeter)
	in, err := openSource(e.Broadcast, e.From, e.floor, func() {
		effort.skipped(time.Now())
		e.Skipped()
	})
	if err != nil {
		return errors.Join(ErrSource, err)
	}
	defer in.frames.Close()
	out := groupWriter{Encoder: e, source: in.frames.Track(), track: w}
	defer out.endGroup()
	var lost error
	err = e.transcode(ctx, effort, func(ctx context.Context) (Sample, error) {
		s, err := in.next(ctx)
		if ctx.Err() == nil {
			lost = err
		}
		return s, err
	}, out.write)
	if lost != nil { // whatever ffmpeg makes of the end of its input
		return errors.Join(ErrSource, lost)
	}
	return err
}

func (e *Encoder) newStamper() stamper {
	if e.From.Video {
		return &videoStamper{
			timescale: int64(e.From.Parsed.Timescale),
			captions:  func(frame []byte) []byte { return captionsOf(e.From.Parsed, frame) },
		}
	}
	return &audioStamper{timescale: int64(e.From.Parsed.Timescale)}
}

// groupWriter writes the samples of one process, each as a fragment.
type groupWriter struct {
	*Encoder
	source *moq.Track
	track  *moq.TrackWriter
	group  *moq.GroupWriter // nil = samples are left out up to the next key frame
}

// write begins a group only with a key frame. So the leading pictures of an open GOP, which are shown before that, end the
// previous group.
func (w *groupWriter) write(s Sample, config []byte) (err error) {
	if w.From.Video && !bytes.Equal(config, w.config) {
		if err := w.describeVideo(s, config); err != nil {
			return err
		}
		return ErrFormatChanged
	}
	if s.Key && s.Group >= w.floor {
		w.endGroup()
		w.skipUnused(s.Group)
		w.floor = s.Group + 1
		if w.group, err = w.track.Group(s.Group); err != nil {
			return err
		}
	}
	if w.group == nil {
		return nil
	}
	s.PTS, s.DTS = max(s.PTS, 0), max(s.DTS, 0)
	fragment := cmaf.AppendFragment(nil, uint32(s.Group), 1, []cmaf.Sample{s.Sample})
	if w.group.WriteFrame(moq.Frame{Timestamp: uint64(s.PTS), Payload: fragment}) != nil { // it is full or was evicted
		w.Skipped()
		w.endGroup()
	}
	return nil
}

// skipUnused declares the source's unused numbers between the last group and the next.
func (w *groupWriter) skipUnused(next uint64) {
	for r, ok := w.source.Unused(w.floor); ok && r.Last < next; r, ok = w.source.Unused(r.Last + 1) {
		w.track.SkipGroups(r.First, r.Last)
	}
}

func (w *groupWriter) endGroup() {
	if w.group != nil {
		_ = w.group.Close() // it fails only if the track has ended
		w.group = nil
	}
}
