package media

import (
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// indexer publishes where the HLS segments of a Writer's tracks begin.
type indexer struct {
	*hlsindex.Author
	now     time.Time     // of the current sample
	named   bool          // the catalog names the index tracks
	warned  bool          // the current group of video has been reported as too long
	samples []cmaf.Sample // a buffer
}

func newIndexer(w *Writer) *indexer {
	x := new(indexer)
	longGroup := func(track string, target time.Duration) {
		if !x.warned {
			x.warned = true
			w.warn(Warning{WarnLongGroup, fmt.Sprintf("%s: key frames are more than %v apart, so some HLS segments begin without one", track, target),
				"have the encoder send key frames at a fixed interval, such as 2 s"})
		}
	}
	badTime := func(track string, err error) {
		w.warn(Warning{WarnTimestamp, track + ": " + err.Error(), "have the encoder keep sending audio and video when its input pauses"})
	}
	x.Author = hlsindex.NewAuthor(w.b, hlsindex.Options{Target: w.HLSTarget, Part: w.HLSPart, LongGroup: longGroup, BadTime: badTime})
	return x
}

func (x *indexer) list(tracks []*outgoing) error {
	all := make([]hlsindex.Track, len(tracks))
	for i, o := range tracks {
		all[i] = hlsindex.Track{Name: o.name, Video: o.Video, Timescale: o.Timescale, Init: o.Init}
	}
	return x.Tracks(all)
}

// add takes the frame of size bytes that a track has just written.
func (x *indexer) add(o *outgoing, size int, samples []Sample) error {
	if o.Video && o.frames == 1 {
		x.warned = false
	}
	x.samples = x.samples[:0]
	for _, s := range samples {
		x.samples = append(x.samples, cmaf.Sample{DTS: s.DTS, PTS: s.PTS, Duration: s.Duration, Payload: s.Payload})
	}
	for piece := range hlsindex.Pieces(o.number, o.frames-1, size, o.Timescale, x.samples) {
		if err := x.Frame(x.now, o.name, piece); err != nil {
			return indexError(err)
		}
	}
	return nil
}

// close ends the index. A broadcast that was too short to name it in a catalog does so now, for its recording.
func (x *indexer) close(w *Writer) error {
	err := indexError(x.Decide())
	if err == nil && x.Decided() && !x.named {
		err = w.hang.write(x.now, w.hangCatalog())
	}
	return errors.Join(err, indexError(x.Close()))
}

func indexError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("HLS index: %w", err)
}
