package media

import (
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/hlsindex"
)

// indexer publishes where the HLS segments of a Writer's tracks begin.
type indexer struct {
	*hlsindex.Author
	now   time.Time // of the current sample
	named bool      // the catalog names the index tracks
}

func newIndexer(w *Writer) *indexer {
	warned := false
	longGroup := func(track string, target time.Duration) {
		if !warned {
			warned = true
			w.warn(Warning{WarnLongGroup, fmt.Sprintf("%s: key frames are more than %v apart, so some HLS segments begin without one", track, target),
				"have the encoder send key frames at a fixed interval, such as 2 s"})
		}
	}
	return &indexer{Author: hlsindex.NewAuthor(w.b, hlsindex.Options{Target: w.HLSTarget, Part: w.HLSPart, LongGroup: longGroup})}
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
	first, last := samples[0], samples[len(samples)-1]
	return indexError(x.Frame(x.now, o.name, hlsindex.Frame{
		Group: o.number, Index: o.frames - 1, DTS: first.DTS, PTS: first.PTS, Last: last.DTS, End: last.DTS + int64(last.Duration),
		Samples: len(samples), Size: size,
	}))
}

// close ends the index. A broadcast that was too short to name it in a catalog does so now, for its recording.
func (x *indexer) close(w *Writer) error {
	err := indexError(x.Decide())
	if err == nil && x.Decided() && !x.named {
		err = w.hang.write(x.now, hangCatalog(w.tracks, w.clock.hang(), w.run))
	}
	return errors.Join(err, indexError(x.Close()))
}

// indexError returns the errors that end a broadcast. A frame that HLS cannot place is still good for everybody else.
func indexError(err error) error {
	if err == nil || errors.Is(err, hlsindex.ErrTime) {
		return nil
	}
	return fmt.Errorf("HLS index: %w", err)
}
