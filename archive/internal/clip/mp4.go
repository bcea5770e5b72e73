package clip

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// head returns what precedes media bytes of media data in the file of a clip.
func head(tracks []*track, from, to time.Duration, media int64) []byte {
	listed := make([]cmaf.ListedTrack, len(tracks))
	for i, t := range tracks {
		listed[i] = t.listed(from, to)
		listed[i].ID = uint32(i + 1)
	}
	return cmaf.ProgressiveHead(listed, to-from, media)
}

// listed describes the track for a movie that presents the times between from and to.
func (t *track) listed(from, to time.Duration) cmaf.ListedTrack {
	start, end := t.presented()
	start, end = max(start, from), min(end, to)
	chunks := make([]cmaf.Chunk, len(t.pieces))
	for i, p := range t.pieces {
		chunks[i] = cmaf.Chunk{Samples: p.samples, At: p.at}
	}
	return cmaf.ListedTrack{
		TrackHeader: t.init.Header(), Samples: t.samples, LastDuration: t.lastDuration, Chunks: chunks,
		Start: start - from, End: end - from, Hidden: max(t.scale.Units(start)-t.samples[0].DTS, 0),
	}
}
