package simmesh

import (
	"bytes"
	"time"

	"github.com/moqmesh/moqmesh/moq/client"
)

// nobody is the publisher of a track that has had no frame.
const nobody = -1

// reader checks the sequence of frames that a viewer gets on one track.
type reader struct {
	format
	subgroups bool          // it reads objects as they arrive
	publisher int           // of the last frame
	since     time.Duration // when the frames of that publisher began to arrive
	frame     int           // the highest of them
	seen      map[int]bool
	last      time.Duration // when the last frame arrived
	ended     bool          // the subscription that brought it is over
	exited    bool

	delays map[int]time.Duration // of the video frames of the first publisher, by frame

	skipped []int      // frames that were left out, until they are judged
	ends    []delivery // likewise, the ends of subscriptions
	resets  int        // ends that no fault explains
}

func newReader(f format) *reader {
	return &reader{format: f, publisher: nobody, seen: map[int]bool{}, delays: map[int]time.Duration{}}
}

// number returns the position of a frame in its track.
func (r *reader) number(f client.Frame) int {
	if r.layout != "" && !r.subgroups {
		return r.mergedFrame(f)
	}
	return int(f.Group)*r.groupSize + f.Index
}

// take records a frame, and returns the check that it fails, or "".
func (r *reader) take(now time.Duration, f client.Frame) (failed Check) {
	n := r.number(f)
	if len(f.Payload) == 0 || !bytes.Equal(f.Payload, r.payload(int(f.Payload[0]), n)) {
		return Corrupt
	}
	switch publisher := int(f.Payload[0]); {
	case publisher != r.publisher:
		if r.publisher != nobody && !r.ended {
			failed = Spliced
		}
		r.publisher, r.since, r.frame = publisher, now, n
		clear(r.seen)
	case r.seen[n]:
		failed = Duplicate
	case n < r.frame && !r.subgroups:
		failed = Order
	}
	for missing := r.frame + 1; missing < n; missing++ {
		r.skipped = append(r.skipped, missing)
	}
	r.seen[n], r.frame, r.last, r.ended = true, max(r.frame, n), now, false
	return failed
}

// next returns the first frame of a publisher that would be new to the reader.
func (r *reader) next(publisher int) int {
	if publisher != r.publisher {
		return 0
	}
	return r.frame + 1
}
