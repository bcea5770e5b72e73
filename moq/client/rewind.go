package client

import (
	"context"
	"errors"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/internal/rewind"
)

// maxRefetches is how often in a row a group is fetched again after it has broken off.
const maxRefetches = 3

// readReplay is read for a replay, from a given group on. It fetches the groups, so it goes as fast as the reader and the link
// allow, and a slow reader loses nothing.
func readReplay(ctx context.Context, b *moq.Broadcast, key moq.TrackKey, opts moq.SubscribeOptions, how ReadOptions,
	frame func(Frame) error) error {
	feed, err := rewind.Follow(b, key, opts)
	if err != nil {
		return err
	}
	defer feed.Close()
	info, err := feed.Track().Info(ctx)
	if err != nil {
		return err
	}
	cursor := rewind.Forward(feed.Track(), opts.Start.Group, opts.Priority)
	defer cursor.Close()
	for !opts.End.Set || cursor.Position() <= opts.End.V {
		last, ok, err := feed.Await(ctx, cursor.Position())
		if err != nil || !ok {
			return err
		}
		if opts.End.Set {
			last = min(last, opts.End.V)
		}
		from := cursor.Position()
		f, err := cursor.Next(ctx, last)
		if err != nil {
			return err
		}
		if first, last, ok := cursor.Missed(); ok {
			how.report(Gap{First: first, Last: last, Reason: GapMissing})
		} else if how.declared && f != nil && f.Sequence() > from {
			how.report(Gap{First: from, Last: f.Sequence() - 1, Reason: GapUnused})
		}
		if f == nil {
			continue
		}
		next := Frame{Timescale: info.Timescale, Group: f.Sequence()}
		if err := readFetched(ctx, feed.Track(), f, next, opts, how, frame); err != nil {
			return err
		}
	}
	return nil
}

// readFetched hands on the frames of a group, and closes it. next is the frame that is due.
func readFetched(ctx context.Context, t *moq.Track, f *moq.Fetched, next Frame, opts moq.SubscribeOptions,
	how ReadOptions, frame func(Frame) error) error {
	if next.Group == opts.Start.Group {
		next.Index = int(min(opts.Start.Frame, moq.MaxFrames))
	}
	for index, failures := 0, 0; ; index++ {
		got, ok, err := f.ReadFrame(ctx)
		if ok && index == next.Index {
			next.Frame = got
			if err := frame(next); err != nil {
				f.Close()
				return err
			}
			next.Index, failures = index+1, 0
		}
		if ok {
			continue
		}
		f.Close()
		if err == nil {
			how.ended(next.Group)
			return nil
		}
		if failures++; ctx.Err() != nil || failures > maxRefetches {
			return err
		}
		if f, err = rewind.Open(ctx, t, next.Group, 0, opts.Priority); errors.Is(err, moq.ErrNotFound) {
			// The recording has lost it meanwhile.
			how.report(Gap{First: next.Group, Last: next.Group, Frame: next.Index, Reason: GapReset})
			return nil
		} else if err != nil {
			return err
		}
		index = -1
	}
}
