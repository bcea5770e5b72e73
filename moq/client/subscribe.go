package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Subscribe connects to the relay at url and yields the frames of a track in order, from the newest group on. It waits
// for the relay and the broadcast, connects again when the session is lost, and continues after the last frame. If a
// standby replaces the publisher, it continues at the standby's newest group, with its numbers and timestamps. The loop
// ends when the track is over, and after an error: that of ctx, or one that a retry would not fix.
func Subscribe(ctx context.Context, url, name, track string, opts *Options) iter.Seq2[Frame, error] {
	if opts == nil {
		opts = new(Options)
	}
	return func(yield func(Frame, error) bool) {
		if err := follow(ctx, url, name, track, opts, func(f Frame) bool { return yield(f, nil) }); err != nil {
			yield(Frame{}, err)
		}
	}
}

// follow reads a track, and subscribes again after temporary errors. It returns nil when the track or the loop ends.
func follow(ctx context.Context, url, name, track string, opts *Options, yield func(Frame) bool) error {
	name, err := wire.ParsePath(name)
	if err != nil {
		return fmt.Errorf("name of the broadcast: %w", err)
	}
	ctx, u, err := stayConnected(ctx, url, lite.RoleSubscriber, opts, name)
	if err != nil {
		return err
	}
	defer u.close()
	options := moq.SubscribeOptions{Priority: 128, MaxAge: cmp.Or(opts.MaxAge, 5*time.Second)}
	f := &Follower{Origin: u.origin, Name: name, Unordered: opts.Unordered}
	for {
		if _, _, _, err := f.Find(ctx); err != nil {
			return err
		}
		switch err := f.read(ctx, track, options, yield); {
		case errors.Is(err, errEnough), err == nil && !f.Succeeded(ctx):
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && !Temporary(err):
			return fmt.Errorf("track %q of %q: %w", track, name, err)
		}
		if err := f.Pause(ctx); err != nil {
			return err
		}
	}
}

// Temporary reports whether a track that ended with err may be there again later.
func Temporary(err error) bool {
	for _, e := range []error{moq.ErrUnroutable, moq.ErrCancelled, moq.ErrClosed, moq.ErrGoingAway, moq.ErrTimeout} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}
