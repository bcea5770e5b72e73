package client

import (
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"time"

	"github.com/moqmesh/moqmesh/internal/ordered"
	"github.com/moqmesh/moqmesh/moq"
)

// Frame is a frame of a track, and where it stands there.
type Frame struct {
	moq.Frame
	Timescale uint64 // units of the timestamp in a second
	Group     uint64 // number of its group within the track
	Index     int    // within the group
	// Gap is what is missing directly before this frame; nil = nothing. [Subscribe] and [Follower] set it. With
	// Unordered it spans the groups that were given up since the last frame, and may include some that have arrived.
	Gap *Gap
}

// Frames subscribes to a track of b and yields each frame once, in order, until the track ends, followed by the error
// if it ended early. It waits up to 3 s for groups that arrive out of order, and skips those that are too old or
// arrive after a later one has begun. Of a replay it reads every group from opts.Start on, if that names one, as fast
// as the caller takes them. [ReadOptions.Frames] can also report what it skips, wait longer, and fetch.
func Frames(ctx context.Context, b *moq.Broadcast, key moq.TrackKey, opts moq.SubscribeOptions) iter.Seq2[Frame, error] {
	return ReadOptions{}.Frames(ctx, b, key, opts)
}

// ReadOptions say what to do about groups that are late or missing.
type ReadOptions struct {
	// Deadline is how long a missing group is awaited after the next one has arrived; 0 = 3 s. The wait ends earlier
	// when the subscription's MaxAge has passed. A group that was reset is awaited for at most a second.
	Deadline time.Duration
	// Fetch requests a group that was reset, or is a second late. Then a reader gets all that is younger than MaxAge,
	// as long as the relay or the publisher has it. An ordered reader whose MaxAge is below [moq.CacheExpiry] avoids
	// adding to congestion: it treats a group that was reset as too old like a late one, and does not request the rest
	// of one of which it has yielded a frame.
	Fetch bool
	// MaxBytes is how much may wait behind a group before that is given up; 0 = 64 MiB.
	MaxBytes int64
	// Unordered yields each frame as soon as it arrives, so frames of different groups can be interleaved.
	Unordered bool
	// OnGap is called for whatever is given up, between the frames and in their goroutine; nil = nobody is told. A
	// group that arrives after all is still yielded if no later one has been, or with Unordered.
	OnGap func(Gap)

	onAnswer func()             // is called when the publisher has described a live track; can be nil
	onEnd    func(group uint64) // is called after the last frame of a complete group; can be nil
	declared bool               // OnGap is also told of the numbers that the publisher has declared unused
}

// Frames is [Frames] with options.
func (o ReadOptions) Frames(ctx context.Context, b *moq.Broadcast, key moq.TrackKey,
	opts moq.SubscribeOptions) iter.Seq2[Frame, error] {
	return func(yield func(Frame, error) bool) {
		err := read(ctx, b, key, opts, o, func(f Frame) error {
			if !yield(f, nil) {
				return errEnough
			}
			return nil
		})
		if err != nil && !errors.Is(err, errEnough) {
			yield(Frame{}, err)
		}
	}
}

// errEnough ends a subscription whose reader has what it wanted.
var errEnough = errors.New("enough frames")

const (
	// reorderWait is how long a group may take to come after those that have overtaken it:
	// what is lost at the beginning of a connection is repeated after a second, then two.
	reorderWait = 3 * time.Second
	// firstGroupWait is the same for a group of which nobody has said that there is one: the
	// first that comes may well be the first of all, and one that was reset may not be sent again.
	firstGroupWait = time.Second
	// With Fetch, fetchWindow groups are requested at a time, each for fetchTimeout. A request that fails is repeated
	// maxRefetches times, after refetchWait.
	fetchWindow               = 16
	fetchTimeout, refetchWait = 10 * time.Second, 250 * time.Millisecond
)

func (o ReadOptions) reader(wanted moq.SubscribeOptions) ordered.Options {
	deadline := min(cmp.Or(o.Deadline, reorderWait), wanted.MaxAge)
	opts := ordered.Options{MaxBytes: o.MaxBytes, FetchPriority: wanted.Priority, FetchTimeout: fetchTimeout}
	opts.Policy = ordered.Policy{Deadline: deadline, Grace: min(deadline, firstGroupWait), Unordered: o.Unordered}
	if o.Fetch {
		opts.Fetches, opts.FetchAfter = fetchWindow, opts.Grace
		opts.Retries, opts.RetryAfter = maxRefetches, refetchWait
		opts.FetchExpired = true
		opts.Patient = wanted.MaxAge >= moq.CacheExpiry // such a reader would rather be late than lose frames
	}
	return opts
}

// read subscribes to a track of b and hands each frame to frame, until the track ends, frame fails or ctx ends. It
// returns nil only if the track is complete.
func read(ctx context.Context, b *moq.Broadcast, key moq.TrackKey, opts moq.SubscribeOptions, how ReadOptions,
	frame func(Frame) error) error {
	if opts.Start.Kind == moq.StartAt && b.IsReplay() {
		return readReplay(ctx, b, key, opts, how, frame)
	}
	r, err := ordered.Subscribe(b, key, opts, how.reader(opts))
	if err != nil {
		return err
	}
	defer r.Close()
	if err := r.Answered(ctx); err != nil {
		return err
	}
	if how.onAnswer != nil {
		how.onAnswer()
	}
	for {
		switch item, err := r.Next(ctx); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case item.Kind == ordered.IsGap:
			if !item.Gap.Declared || how.declared {
				how.report(gapOf(item.Gap))
			}
		case item.Kind == ordered.IsGroupEnd:
			how.ended(item.Group)
		case item.Kind == ordered.IsFrame:
			f := Frame{Frame: item.Frame, Timescale: item.Timescale, Group: item.Group, Index: item.Index}
			if err := frame(f); err != nil {
				return err
			}
		}
	}
}

func (o ReadOptions) ended(group uint64) {
	if o.onEnd != nil {
		o.onEnd(group)
	}
}

func (o ReadOptions) report(g Gap) {
	if o.OnGap != nil {
		o.OnGap(g)
	}
}
