package live

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
)

// A takeover can cut the open segment before parts that are listed already, or drop it. Players that have read such a
// playlist still ask for them, and must get them for three more target durations (RFC 8216bis, section 6.2.2). This
// file keeps them, whatever has taken them out of the playlist.

// withdrawal is an open segment as it was listed, before the playlist lost some of its parts.
type withdrawal struct {
	playlist.Segment
	until time.Time
}

// noteWithdrawalLocked keeps the open segment that players have last been shown, unless the playlist still has all its
// parts. It must follow each change of the open segment.
func (x *rendition) noteWithdrawalLocked() {
	now := time.Now()
	x.withdrawn = slices.DeleteFunc(x.withdrawn, func(w withdrawal) bool { return now.After(w.until) })
	if len(x.shown.Parts) > 0 && !x.hasPartsOfLocked(x.shown) {
		x.withdrawn = append(x.withdrawn, withdrawal{x.shown, now.Add(x.availabilityLocked())})
	}
	x.shown = playlist.Segment{}
	if len(x.Media.Open) > 0 {
		x.shown = x.Media.Open[0]
	}
}

// hasPartsOfLocked reports whether the playlist has the parts of a segment that was open, under the same names.
func (x *rendition) hasPartsOfLocked(open playlist.Segment) bool {
	s, complete := x.Media.Listed(open.Sequence)
	if !complete && len(x.Media.Open) > 0 {
		s = x.Media.Open[0]
	}
	last := len(open.Parts) - 1
	return s.Folder == open.Folder && last < len(s.Parts) && s.Parts[last].Data != nil && s.FileOf(last) == open.FileOf(last)
}

// withdrawnSizeLocked returns the bytes of the segments that are kept for their withdrawn parts.
func (x *rendition) withdrawnSizeLocked() (size int) {
	for _, w := range x.withdrawn {
		size += parts.Size(w.Parts)
	}
	return size
}

// findWithdrawn returns the segment that is kept for the part of a request.
func (x *rendition) findWithdrawn(q message.Request) (s playlist.Segment, ok bool) {
	x.stream.Mu.Lock()
	defer x.stream.Mu.Unlock()
	for _, w := range x.withdrawn {
		if checkFile(w.Segment, q) == nil {
			return w.Segment, true
		}
	}
	return s, false
}
