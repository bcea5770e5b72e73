package client

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// ErrIncomplete ends the loop over a track whose publisher has finished it, but whose last frames have not arrived.
var ErrIncomplete = errors.New("the end of the track is missing")

// Subscribe connects to the relay at url and yields the frames of a track in order. It waits for the relay and the
// broadcast, connects again when the session is lost, and continues after the last frame. [Frame.Gap] says what it had
// to skip. It begins with the newest group, or with earlier ones if the relay sends them; see Backlog in [Options]. If
// a standby replaces the publisher, it continues at the standby's newest group, with its numbers and timestamps.
// If the track breaks off and is not resumed within MaxAge, it tells OnGap in [Options], and keeps waiting.
//
// The loop ends when the track is complete, and after an error: that of ctx, [ErrIncomplete], or one that a retry would
// not fix. Each call has a session of its own; a [Subscriber] shares one.
func Subscribe(ctx context.Context, url, name, track string, opts *Options) iter.Seq2[Frame, error] {
	return func(yield func(Frame, error) bool) {
		s, err := Connect(ctx, url, opts, name)
		if err != nil {
			yield(Frame{}, err)
			return
		}
		defer s.Close()
		s.Subscribe(ctx, name, track)(yield)
	}
}

// Subscriber reads any number of tracks over one session. Its methods are safe for concurrent use.
type Subscriber struct {
	connection *connection
	alive      context.Context // ends when there will be no more sessions, and says why
	opts       Options
}

// Connect connects to the relay at url. It waits for the relay, and connects again when the session is lost, until ctx
// ends or [Subscriber.Close] is called. expect are broadcasts that will be read: name those that are hidden, and those
// for whose lack it should move to another of [Options.Relays].
func Connect(ctx context.Context, url string, opts *Options, expect ...string) (*Subscriber, error) {
	s, cfg := new(Subscriber), Config{Role: lite.RoleSubscriber}
	if opts != nil {
		s.opts = *opts
	}
	for _, name := range expect {
		path, err := wire.ParsePath(name)
		if err != nil {
			return nil, fmt.Errorf("name of the broadcast: %w", err)
		}
		cfg.Expect = append(cfg.Expect, path)
	}
	var err error
	s.alive, s.connection, err = stayConnected(ctx, url, cfg, &s.opts)
	if err != nil {
		return nil, err
	}
	return s, nil
}

// Close disconnects. Loops that still run end with an error that wraps [context.Canceled].
func (s *Subscriber) Close() { s.connection.close() }

// Subscribe is [Subscribe] on the subscriber's session.
func (s *Subscriber) Subscribe(ctx context.Context, name, track string) iter.Seq2[Frame, error] {
	return func(yield func(Frame, error) bool) {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		defer context.AfterFunc(s.alive, func() { cancel(context.Cause(s.alive)) })()
		if err := s.follow(ctx, name, track, func(f Frame) bool { return yield(f, nil) }); err != nil {
			yield(Frame{}, err)
		}
	}
}

// follow reads a track, and subscribes again after temporary errors. It returns nil when the track or the loop ends.
func (s *Subscriber) follow(ctx context.Context, name, track string, yield func(Frame) bool) error {
	name, err := wire.ParsePath(name)
	if err != nil {
		return fmt.Errorf("name of the broadcast: %w", err)
	}
	options := moq.SubscribeOptions{Priority: 128, MaxAge: s.opts.maxAge()}
	if s.opts.Backlog {
		options.Start.Kind = moq.StartAt
	}
	f := &Follower{Origin: s.connection.origin, Name: name, backlog: s.opts.Backlog}
	f.Unordered, f.Fetch = s.opts.Unordered, !s.opts.Unordered || s.opts.Backlog
	p := f.track(track)
	defer p.outage.forget()
	deliver := func(frame Frame) bool {
		if frame.Gap != nil {
			s.report(name, track, *frame.Gap)
		}
		return yield(frame)
	}
	for {
		if _, _, _, err := f.Find(ctx); err != nil {
			return err
		}
		switch err := f.read(ctx, track, options, deliver); {
		case errors.Is(err, errEnough):
			return nil
		case err == nil && !f.Succeeded(ctx):
			if gap := f.FinalGap(track); gap != nil {
				return fmt.Errorf("track %q of %q, groups %d to %d: %w", track, name, gap.First, gap.Last, ErrIncomplete)
			}
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && !Temporary(err):
			return fmt.Errorf("track %q of %q: %w", track, name, err)
		case err == nil: // the track is complete, and another publisher follows
			p.outage.forget()
		default:
			group, frame := p.continuity.due()
			gap := Gap{First: group, Last: group, Frame: frame, Reason: GapBrokenOff}
			p.outage.begin(options.MaxAge, func() { s.report(name, track, gap) })
		}
		if err := f.Pause(ctx); err != nil {
			return err
		}
	}
}

// report tells the caller of a gap. Without OnGap it logs the one that no frame carries.
func (s *Subscriber) report(name, track string, gap Gap) {
	switch {
	case s.opts.OnGap != nil:
		s.opts.OnGap(name, track, gap)
	case gap.Reason == GapBrokenOff && s.opts.Log != nil:
		s.opts.Log.Warn("track has broken off; its last frames may be missing",
			"broadcast", name, "track", track, "group", gap.First)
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
