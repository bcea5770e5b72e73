// Package feed reads a broadcast: its catalogs for every live output, and for HLS its indexes and the frames of its media.
package feed

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/ordered"
	"github.com/moqmesh/moqmesh/moq"
)

// Source is a broadcast as [moq.Origin.Find] returns it.
type Source struct {
	Broadcast *moq.Broadcast
	Suffix    string
	Location  *Location // nil = renditions in other broadcasts are left out
}

// Priorities of requests.
const (
	catalogPriority  = 255
	metadataPriority = 90
	mediaPriority    = 60
)

// maxAge keeps relays from dropping groups that arrive late.
const maxAge = 30 * time.Second

func (s Source) key(track string) moq.TrackKey { return moq.TrackKey{Suffix: s.Suffix, Name: track} }

// newest are the options of a subscription that begins with the newest group.
func newest(priority uint8) moq.SubscribeOptions {
	return moq.SubscribeOptions{Priority: priority, MaxAge: maxAge, Start: moq.Start{NoEarlier: true}}
}

// Follow reads a track whose newest group makes the others obsolete. It calls take for each frame, one call at a time. It returns
// nil at the end of the track, or else the error of the track or of take.
func (s Source) Follow(ctx context.Context, track string, take func(group uint64, index int, frame []byte) error) error {
	return s.follow(ctx, track, metadataPriority, take)
}

func (s Source) follow(ctx context.Context, track string, priority uint8, take func(group uint64, index int, frame []byte) error) error {
	b, key, err := s.locate(track)
	if err != nil {
		return err
	}
	opts := ordered.Options{Policy: ordered.Policy{Stall: ordered.AtOnce}, Prompt: true}
	frames, err := ordered.Subscribe(b, key, newest(priority), opts)
	if err != nil {
		return err
	}
	defer frames.Close()
	for {
		switch item, err := frames.Next(ctx); {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case item.Kind == ordered.IsFrame: // the next group restates what a gap has lost
			if err := take(item.Group, item.Index, item.Payload); err != nil {
				return err
			}
		}
	}
}

// Done ends Follow and its relatives without a fault, when take returns it.
var Done = errors.New("done") //nolint:staticcheck // like fs.SkipAll, it is no error

// Catalog waits for the first catalog that want accepts. With an error it returns the last one that it has seen.
func (s Source) Catalog(ctx context.Context, want func(hlsindex.Catalog) bool) (last hlsindex.Catalog, err error) {
	err = s.Catalogs(ctx, func(c hlsindex.Catalog) error {
		if last = c; want(c) {
			return Done
		}
		return nil
	})
	switch {
	case errors.Is(err, Done):
		return last, nil
	case err == nil:
		return last, moq.ErrClosed
	}
	return last, err
}

// Records calls take with the records of an index as they come, and the number of their group. Groups repeat records, and some
// may be missing between two groups. It returns as Follow does.
func (s Source) Records(ctx context.Context, track string, take func(group uint64, records []*hlsindex.Record)) error {
	var d hlsindex.Decoder
	return s.Follow(ctx, track, func(group uint64, index int, frame []byte) error {
		if index == 0 {
			d = hlsindex.Decoder{}
		}
		records, err := d.Decode(frame)
		if len(records) > 0 {
			take(group, records)
		}
		return err
	})
}

// FetchRecords returns the records of a group of an index, up to the number last. With an error they are those before it.
func (s Source) FetchRecords(ctx context.Context, track string, group, last uint64) (all []*hlsindex.Record, err error) {
	const maxRecords = 4096
	t, err := s.Broadcast.Hold(s.key(track))
	if err != nil {
		return nil, err
	}
	defer t.Drop()
	g, err := fetch(ctx, t, group)
	if err != nil {
		return nil, err
	}
	defer g.Close()
	var d hlsindex.Decoder
	for len(all) < maxRecords {
		f, ok, err := g.ReadFrame(ctx)
		if !ok {
			return all, err
		}
		records, err := d.Decode(f.Payload)
		for _, r := range records {
			if all = append(all, r); r.Sequence == last {
				return all, nil
			}
		}
		if err != nil {
			return all, err
		}
	}
	return all, moq.ErrGroupTooLarge
}

func fetch(ctx context.Context, t *moq.Track, group uint64) (*moq.Fetched, error) {
	if _, err := t.Info(ctx); err != nil {
		return nil, err
	}
	return t.Fetch(ctx, group, 0, mediaPriority)
}
