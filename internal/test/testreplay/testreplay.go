// Package testreplay is a recording in memory that answers as an archive does, and counts what is read. It is for tests only.
package testreplay

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
)

// Path is where tests publish a recording.
var Path = replay.Path("cam", "run")

// Key is its track.
var Key = moq.TrackKey{Name: "v"}

var listingKey = moq.TrackKey{Name: replay.ListingTrack(Key.Name)}

// listed is how many groups a listing has in each direction.
const listed = 40

// Frames is the number of frames in a group.
const Frames = 2

// Recording is a [moq.Source] of one track. Set its fields before it is published.
type Recording struct {
	Newest uint64                     // the newest group; Grow raises it
	Every  time.Duration              // the length of a group
	Size   int                        // least size of a frame
	Lost   func(sequence uint64) bool // which groups it lacks; nil = none
	Ended  bool                       // the track ends after Newest

	// Numbers, if not nil, are the only ones that the publisher has used, in ascending order and up to Newest. Do not call Grow.
	Numbers []uint64
	// Unlisted: it has no track with listings.
	Unlisted bool
	// Lag is how long after its first frame a feed gets the rest of the newest group. Do not set Ended with it.
	Lag time.Duration

	mu      sync.Mutex // guards Newest, Ended and what follows
	feeds   []*moq.TrackWriter
	reads   map[uint64]int
	misses  int
	lowered bool
}

// Publish announces the recording at Path.
func (r *Recording) Publish(o *moq.Origin) { o.Publish(Path, moq.NewBroadcast(o.Cache(), r)) }

// Frame returns a frame of a group.
func (r *Recording) Frame(sequence uint64, index int) moq.Frame {
	payload := fmt.Appendf(nil, "(%d.%d)", sequence, index)
	place := sequence
	if i, ok := slices.BinarySearch(r.Numbers, sequence); ok {
		place = uint64(i)
	}
	at := time.Duration(place)*r.Every + time.Duration(index)*r.Every/Frames
	return moq.Frame{Timestamp: uint64(at.Milliseconds()), Payload: append(payload, make([]byte, max(0, r.Size-len(payload)))...)}
}

// Check reads a group to its end, and returns an error unless it is the recorded one.
func (r *Recording) Check(ctx context.Context, g *moq.GroupReader) error {
	for i := 0; ; i++ {
		f, ok, err := g.ReadFrame(ctx)
		if err != nil || !ok && i == Frames {
			return err
		}
		if want := r.Frame(g.Sequence(), i); !bytes.Equal(f.Payload, want.Payload) {
			return fmt.Errorf("frame %d of group %d is %.20q", i, g.Sequence(), f.Payload)
		}
	}
}

// Open starts a feed at the newest group.
func (r *Recording) Open(w *moq.TrackWriter) {
	if w.Key() == listingKey && !r.Unlisted {
		_ = w.SetInfo(moq.TrackInfo{Timescale: 1000}) // it is always the same
		return
	}
	if w.Key() != Key {
		w.Abort(moq.ErrNotFound)
		return
	}
	_ = w.SetInfo(moq.TrackInfo{Priority: 60, MaxAge: 30 * time.Second, Timescale: 1000}) // it is always the same
	r.mu.Lock()
	defer r.mu.Unlock()
	r.feeds = append(r.feeds, w)
	r.feedLocked(w)
}

func (r *Recording) feedLocked(w *moq.TrackWriter) {
	if d, _ := w.Demand(); d.Named.Set {
		r.lowered = true
	}
	if r.Lag > 0 {
		r.feedSlowlyLocked(w)
		return
	}
	_ = w.WriteGroup(r.Newest, r.Frame(r.Newest, 0), r.Frame(r.Newest, 1)) // nobody may want the feed any more
	if r.Ended {
		w.Finish()
	}
}

func (r *Recording) feedSlowlyLocked(w *moq.TrackWriter) {
	g, err := w.Group(r.Newest)
	if err != nil { // nobody wants the feed any more
		return
	}
	last := r.Frame(r.Newest, 1)
	_ = g.WriteFrame(r.Frame(r.Newest, 0)) // the feed may have ended
	time.AfterFunc(r.Lag, func() {
		_ = g.WriteFrame(last)
		_ = g.Close()
	})
}

// Grow records a group for each Every, until the recording or the test ends.
func (r *Recording) Grow(t *testing.T) {
	done := make(chan struct{})
	t.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		for {
			select {
			case <-time.After(r.Every):
			case <-t.Context().Done():
				return
			}
			r.mu.Lock()
			if !r.Ended {
				r.Newest++
				for _, w := range r.feeds {
					r.feedLocked(w)
				}
			}
			r.mu.Unlock()
		}
	}()
}

// End ends the track, and returns its last group.
func (r *Recording) End() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Ended = true
	for _, w := range r.feeds {
		w.Finish()
	}
	return r.Newest
}

// Groups returns the recorded groups from one to another.
func (r *Recording) Groups(from, to uint64) (list []uint64) {
	list = slices.Clone(r.Numbers)
	for n := from; r.Numbers == nil && n <= to; n++ {
		if !r.lost(n) {
			list = append(list, n)
		}
	}
	return slices.DeleteFunc(list, func(n uint64) bool { return n < from || n > to || r.lost(n) })
}

func (r *Recording) lost(sequence uint64) bool { return r.Lost != nil && r.Lost(sequence) }

func (r *Recording) listingLocked(around uint64) replay.Listing {
	groups, first, last := r.Groups(0, r.Newest), uint64(0), uint64(replay.LastGroup)
	i, _ := slices.BinarySearch(groups, around)
	if len(groups) > i+listed {
		groups, last = groups[:i+listed], groups[i+listed-1]
	}
	if i > listed {
		groups, first = groups[i-listed:], groups[i-listed]
	}
	return replay.NewListing(first, last, groups, func(first, last uint64) replay.Presence {
		if i, _ := slices.BinarySearch(r.Numbers, first); r.Numbers == nil || r.Numbers[i] <= last {
			return replay.Missing
		}
		return replay.Unused
	})
}

// Fetch writes a recorded group, or a listing.
func (r *Recording) Fetch(key moq.TrackKey, g *moq.GroupWriter, frame uint64, _ uint8) (cancel func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	sequence := g.Sequence()
	if key == listingKey && !r.Unlisted {
		_ = g.WriteFrame(moq.Frame{Payload: r.listingLocked(sequence).Append(nil)}) // the fetch may have been cancelled
		_ = g.Close()
		return func() {}
	}
	_, used := slices.BinarySearch(r.Numbers, sequence)
	if key != Key || sequence > r.Newest || r.lost(sequence) || r.Numbers != nil && !used {
		r.misses++
		g.Abort(moq.ErrNotFound)
		return func() {}
	}
	if r.reads == nil {
		r.reads = make(map[uint64]int)
	}
	r.reads[sequence]++
	for i := int(frame); i < Frames; i++ {
		_ = g.WriteFrame(r.Frame(sequence, i)) // the fetch may have been cancelled
	}
	_ = g.Close()
	return func() {}
}

// Counts says what was asked of a recording.
type Counts struct {
	Groups  int  // that were read
	Most    int  // reads of one group
	Misses  int  // fetches of groups that it lacks
	Lowered bool // a feed was asked to start at a given group
}

// Counts returns them.
func (r *Recording) Counts() Counts {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := Counts{Groups: len(r.reads), Misses: r.misses, Lowered: r.lowered}
	for _, n := range r.reads {
		c.Most = max(c.Most, n)
	}
	return c
}
