package rewind

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// declarationWait is by how much the refusal of a fetch can overtake the news that its number is unused.
const declarationWait = 50 * time.Millisecond

// list asks the source which groups a track has around one. The result covers that group; nil = the source does not say.
func list(ctx context.Context, t *moq.Track, around uint64, priority uint8) (replay.Listing, error) {
	if !t.IsReplay() {
		return listKnown(ctx, t, around), nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, moq.ErrTimeout)
	defer cancel()
	for failures := 1; ; failures++ {
		payload, err := fetchListing(ctx, t, around, priority)
		switch {
		case t.Err() != nil:
			return nil, moq.ErrClosed
		case err == nil || errors.Is(err, moq.ErrNotFound):
			l, _ := replay.DecodeListing(payload) // anything else is from a publisher's track of that name
			if _, ok := l.Find(around); !ok {
				return nil, nil
			}
			return l, nil
		}
		if err := timing.Sleep(ctx, backoff.After(failures, 50*time.Millisecond, time.Second)); err != nil {
			return nil, context.Cause(ctx)
		}
	}
}

// listKnown lists a live track from a number on that its source lacks. A source gives up its oldest groups first, so the next
// that can be had is taken to be the next that the track knows of.
func listKnown(ctx context.Context, t *moq.Track, from uint64) replay.Listing {
	ctx, cancel := context.WithTimeout(ctx, declarationWait)
	defer cancel()
	_ = t.AwaitUnused(ctx, from) // the cursor looks for itself
	next, _, _ := t.Largest()
	if held := t.Sequences(from+1, next); len(held) > 0 {
		next = held[0]
	}
	if unused, ok := t.Unused(from + 1); ok {
		next = min(next, unused.First-1)
	}
	return replay.Listing{{First: from, Last: max(next, from+1) - 1, Presence: replay.Missing}}
}

// fetchListing makes one attempt to get an encoded listing.
func fetchListing(ctx context.Context, t *moq.Track, around uint64, priority uint8) ([]byte, error) {
	key := t.Key()
	key.Name = replay.ListingTrack(key.Name)
	listings, err := t.Broadcast().Hold(key)
	if err != nil {
		return nil, err
	}
	defer listings.Drop()
	var frame moq.Frame
	f, err := listings.Fetch(ctx, around, 0, priority)
	if err == nil {
		defer f.Close()
		frame, _, err = f.ReadFrame(ctx)
	}
	if err != nil && listings.Err() != nil { // its fetches then end with ErrNotFound, whatever the reason
		return nil, listings.Err()
	}
	return frame.Payload, err
}
