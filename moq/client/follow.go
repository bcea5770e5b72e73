package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/internal/rewind"
)

// Follower reads the tracks of a name while sessions, routes and publishers change. With the same publisher each track
// continues after the last frame that was handed on. A standby has its own group numbers and clock, so there it
// continues at the newest group. [Subscribe] shows the loop: Find, Frames, and then Succeeded or Pause.
//
// Several tracks can be read at the same time, but not while another method runs.
type Follower struct {
	// Origin has the announcements, and Name is the path of the broadcast.
	Origin *moq.Origin
	Name   string
	// Unordered is that of [Options].
	Unordered bool
	// Repeats also hands on the frames that a new subscription brings again, for a reader that recognises them itself.
	Repeats bool
	// Fetch is that of [ReadOptions].
	Fetch bool

	broadcast *moq.Broadcast
	backlog   bool // a new publisher is read from opts.Start on, not from its newest group
	suffix    string
	publisher uint64 // its hop id; 0 = the protocol does not say

	mu       sync.Mutex // guards what follows
	tracks   map[string]*followed
	failures int // attempts since the last new frame
}

// followed is what a [Follower] knows of one track.
type followed struct {
	place
	continuity continuity
	outage     outage
	wentBack   bool      // since the last frame, a subscription was ended with errSkipped
	returns    int       // since the last frame, so many were ended by confirm
	missing    time.Time // when a publisher first lacked the track, since the last frame; zero = none has
	// former is where the reader was when it concluded without proof that the track is numbered anew; nil = it has not.
	former *followed
}

const (
	// resumeWait is how long subscriptions at a place may bring nothing until we conclude that the track has been
	// numbered anew. Otherwise the last group that was handed on would come again, or a later one.
	resumeWait = 3 * time.Second
	// successorWait is how long the announcement of a standby may follow the end of a track.
	successorWait = 250 * time.Millisecond
	// trackWait is how long a new publisher may lack a track that has been read before. An ingest announces a broadcast as soon as
	// its encoder has connected, and learns of the tracks later.
	trackWait = 10 * time.Second
	// maxReturns is how often in a row a reader returns to a place that can be fetched, but where subscriptions bring
	// nothing. Then it concludes that the fetched group is left over from earlier numbers.
	maxReturns = 5
)

var (
	errReplaced   = fmt.Errorf("the broadcast was announced anew: %w", moq.ErrUnroutable)
	errRenumbered = fmt.Errorf("the track has other group numbers: %w", moq.ErrCancelled)
	errSkipped    = fmt.Errorf("the track continues beyond the reader's place: %w", moq.ErrCancelled)
	errNotYet     = fmt.Errorf("the new publisher does not have the track yet: %w", moq.ErrCancelled)
	errBehind     = fmt.Errorf("the relay is behind the reader's place: %w", moq.ErrCancelled)
)

// Find is [Find] for the name. replaced: the broadcast is known to have another publisher than the one before.
func (f *Follower) Find(ctx context.Context) (b *moq.Broadcast, suffix string, replaced bool, err error) {
	former := f.publisher
	for b == nil {
		if _, _, err := Find(ctx, f.Origin, f.Name); err != nil {
			return nil, "", false, err
		}
		var publisher uint64
		if b, suffix, publisher = f.current(); b != nil {
			replaced = f.publisher != 0 && publisher != 0 && publisher != f.publisher
			f.broadcast, f.suffix, f.publisher = b, suffix, publisher
		}
	}
	if replaced {
		f.changePublisher(former)
	}
	return b, suffix, replaced, nil
}

// current returns the broadcast that has the name now; nil = none.
func (f *Follower) current() (b *moq.Broadcast, suffix string, publisher uint64) {
	w := f.Origin.Watch(f.Name, moq.Reader{Hidden: true})
	defer w.Close()
	b, suffix, err := f.Origin.Find(f.Name, moq.Reader{Hidden: true})
	if err != nil || b.Err() != nil {
		return nil, "", 0
	}
	for ev, ok := w.Next(); ok; ev, ok = w.Next() {
		if hops := ev.Route.Hops; ev.Broadcast == b && len(hops) > 1 && !slices.Contains(hops, 0) { // else it stands for our session
			return b, suffix, ev.Route.Publisher()
		}
	}
	return b, suffix, 0
}

func (f *Follower) changePublisher(former uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, p := range f.tracks {
		p.changePublisher(former, f.publisher)
	}
}

func (f *Follower) lose() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, p := range f.tracks {
		p.lose()
	}
}

// Frames is [Frames] for the broadcast that Find has returned. opts.Start applies until the track has had a frame.
func (f *Follower) Frames(ctx context.Context, track string, opts moq.SubscribeOptions) iter.Seq2[Frame, error] {
	return func(yield func(Frame, error) bool) {
		if err := f.read(ctx, track, opts, func(frame Frame) bool { return yield(frame, nil) }); err != nil && !errors.Is(err, errEnough) {
			yield(Frame{}, err)
		}
	}
}

// FinalGap returns what is missing after the last frame of a track whose loop has ended without an error, or nil.
func (f *Follower) FinalGap(track string) *Gap { return f.track(track).continuity.rest() }

func (f *Follower) read(ctx context.Context, track string, opts moq.SubscribeOptions, yield func(Frame) bool) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if f.publisher != 0 { // a subscription to a publisher that is gone may never end
		watching.Go(func() {
			if f.await(ctx, f.another) {
				cancel(errReplaced)
			}
		})
	}
	p := f.track(track)
	if anew := p.lost && !p.same && f.publisher != 0; !anew || !f.backlog {
		opts.Start = p.start(opts.Start, f.Unordered)
	}
	p.continuity.reported = nil // this subscription may yet bring it
	how := ReadOptions{Unordered: f.Unordered, Fetch: f.Fetch, OnGap: func(g Gap) { p.continuity.report(g, f.Unordered) }}
	how.declared = true      // continuity would take them for missing
	if !p.continuity.begun { // otherwise the last group comes again, which is better proof
		how.onAnswer = p.outage.resume
	}
	how.onEnd = func(group uint64) {
		if !p.lost {
			p.continuity.ended(group)
		}
	}
	var floor uint64 // while the numbers stay the same, earlier groups are behind the reader
	if p.lost && p.same {
		floor = p.resumeAt(f.Unordered)
	}
	resuming, began := !p.lost && len(p.groups) > 0, time.Now() // until the first frame
	b, key, identified := f.broadcast, moq.TrackKey{Suffix: f.suffix, Name: track}, f.publisher != 0
	giveUp := time.AfterFunc(moq.Unlimited, func() {
		if !identified || !hasGroupAfter(b, key, opts.Start.Group) { // such a group only waits for earlier ones
			cancel(errRenumbered)
		}
	})
	defer giveUp.Stop()
	if resuming {
		giveUp.Reset(resumeWait - p.stuck)
	}
	err := read(ctx, b, key, opts, how, func(frame Frame) error {
		v := p.judge(frame)
		unproven := resuming && f.publisher == 0 && !f.Unordered && v != repeated
		if resuming = false; unproven || v == foreign && !p.lost {
			return errRenumbered
		}
		giveUp.Stop()
		// The relay had nothing at our place, perhaps because its own route was down. Now that it delivers, ask once more.
		if f.Fetch && p.lost && p.same && v == fresh && !p.wentBack && p.continuity.skips(frame) {
			p.lost, p.wentBack = false, true
			return errSkipped
		}
		if !p.lost && frame.Group < floor {
			return nil
		}
		confirm := func() error { return p.confirm(ctx, b, key, opts.Priority) }
		if old, err := p.screen(frame, v, f.Unordered, confirm); old {
			return err
		}
		p.outage.resume()
		if v != repeated {
			renumbered := p.lost && (!p.same || frame.Group <= p.newest && frame.Index == 0)
			frame.Gap, p.wentBack = p.continuity.pass(frame, renumbered, f.Unordered), false
			p.returns = 0
			if p.lost && frame.Group <= p.newest {
				floor = 0
			}
		}
		p.pass(time.Now(), frame, v)
		p.same, p.missing = identified, time.Time{}
		if v != repeated {
			f.progress()
		}
		if (v != repeated || f.Repeats) && !yield(frame) {
			return errEnough
		}
		return nil
	})
	if resuming {
		p.stuck += time.Since(began)
	}
	switch {
	case errors.Is(err, moq.ErrNotFound) && p.awaitsTrack(time.Now()):
		f.progress() // it is about to come, so the pauses stay short
		return errNotYet
	case !errors.Is(err, errRenumbered):
	case resuming && f.publisher != 0: // nothing came, so the relay may only be behind us
		p.doubt()
		f.progress() // the next attempt is a different one, and need not wait
	default:
		p.lose()
	}
	return err
}

// awaitsTrack reports whether a track that is not found is still expected.
func (p *followed) awaitsTrack(now time.Time) bool {
	if p.missing.IsZero() {
		p.missing = now
	}
	return p.continuity.begun && now.Sub(p.missing) < trackWait
}

// screen looks at a frame of the same publisher from before the reader's place. Either the track is numbered anew, or
// the relay is behind: its newest group may be an old one that it loads for another reader. old: the frame must not be
// handed on. Then err ends the subscription, unless a later frame has to decide.
func (p *followed) screen(f Frame, v verdict, unordered bool, confirm func() error) (old bool, err error) {
	if !p.same && v != repeated || v == foreign {
		p.former = nil
		return false, nil
	}
	if former := p.former; former != nil && v == fresh {
		switch former.past.recall(f) {
		case known:
			former.past.add(p.past...)
			p.place, p.continuity, p.former = former.place, former.continuity, nil
			p.lost = false
			return true, errBehind
		case plausible:
			return true, nil
		case different:
			p.former = nil
		}
	}
	if !p.lost || !p.same || f.Group >= p.newest || unordered && v == repeated { // that group may be incomplete
		return false, nil
	}
	switch m := p.past.recall(f); {
	case m == known || v == repeated:
		p.lost = false
		return true, errBehind
	case m == plausible:
		return true, nil
	case m == different:
		return false, nil
	}
	if p.returns < maxReturns {
		if err := confirm(); err != nil {
			p.returns++
			return true, err
		}
	}
	former := &followed{place: p.place, continuity: p.continuity}
	if p.former != nil { // the older place is the one to return to
		former = p.former
		former.past.add(p.past...)
	}
	p.former = former
	return false, nil
}

// confirm fetches the newest group of a place that is in doubt. If that is unchanged, it ends the doubt and returns
// errBehind. It returns nil if the group is different or cannot be had, and another error if the subscription is over.
func (p *place) confirm(ctx context.Context, b *moq.Broadcast, key moq.TrackKey, priority uint8) error {
	t, err := b.Hold(key)
	if err != nil {
		return err
	}
	defer t.Drop()
	fetching, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	if g, err := rewind.Open(fetching, t, p.newest, 0, priority); err == nil {
		defer g.Close()
		if first, ok, _ := g.ReadFrame(fetching); ok && p.judge(Frame{Frame: first, Group: p.newest}) == repeated {
			p.lost = false
			return errBehind
		}
	}
	return cmp.Or(context.Cause(ctx), t.Err())
}

// hasGroupAfter reports whether a later group has arrived of a track that is being read.
func hasGroupAfter(b *moq.Broadcast, key moq.TrackKey, group uint64) bool {
	t, err := b.Hold(key)
	if err != nil {
		return false
	}
	defer t.Drop()
	largest, _, ok := t.Largest()
	return ok && largest > group
}

func (f *Follower) track(name string) *followed {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.tracks == nil {
		f.tracks = make(map[string]*followed)
	}
	if f.tracks[name] == nil {
		f.tracks[name] = new(followed)
	}
	return f.tracks[name]
}

func (f *Follower) progress() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.failures = 0
}

// Pause waits after a [Temporary] error: until the name has another broadcast, or for a time that grows with each
// attempt that brought no frame.
func (f *Follower) Pause(ctx context.Context) error {
	f.failures++
	waiting, cancel := context.WithTimeout(ctx, backoff.Jitter(backoff.After(f.failures, 125*time.Millisecond, 5*time.Second)))
	defer cancel()
	f.await(waiting, f.another)
	return context.Cause(ctx)
}

// Succeeded is called after the end of a track, and reports whether another publisher takes over within a quarter of a
// second. A moqmesh relay that knows of a standby ends the subscription with a [Temporary] error instead.
func (f *Follower) Succeeded(ctx context.Context) bool {
	coming, cancel := context.WithTimeout(ctx, successorWait)
	defer cancel()
	if !f.await(coming, func(b *moq.Broadcast) bool {
		_, _, publisher := f.current()
		return f.another(b) && (publisher == 0 || publisher != f.publisher)
	}) {
		return false
	}
	f.lose()
	return true
}

func (f *Follower) another(b *moq.Broadcast) bool { return b != nil && b != f.broadcast }

// await waits until holds is true of the name's broadcast, which is nil while there is none. It returns false if ctx
// ends first.
func (f *Follower) await(ctx context.Context, holds func(*moq.Broadcast) bool) bool {
	reader := moq.Reader{Hidden: true}
	w := f.Origin.Watch("", reader)
	defer w.Close()
	for {
		if b, _, _ := f.Origin.Find(f.Name, reader); holds(b) {
			return true
		}
		if _, err := w.Wait(ctx); err != nil {
			return false
		}
	}
}
