// Package recorded keeps the playlists of recordings. A [Recording] lists one run from its index, and loads a segment
// when somebody asks for it. The playlists of a timeline are joined from those of its runs.
package recorded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/moq"
)

// state is where a recording is in its life. It reads from one replay only: if that goes away, the next request begins
// a new recording.
//
//	opening ──first catalog──▶ reading ──the replay ends or fails, or the recording stops──▶ closed
type state uint8

const (
	opening state = iota // it waits for a catalog with an index
	reading              // it lists the index, and can load segments; also after the run has ended
	closed               // requests are answered with the reason
)

func (s state) String() string { return [...]string{"opening", "reading", "closed"}[s] }

// Recording is a recorded run. The mutex of its Base guards the fields from state on, and the renditions.
type Recording struct {
	*presentation.Base
	ID   string        // of the run
	span timeline.Span // has the whole run, with the numbers of its index

	state      state
	attached   *upstream.Attachment // while it is reading
	renditions presentation.Renditions[*rendition]
	timeline   *timeline.Timeline // that has the run; nil = not known yet
	views      map[viewKey]*view
	events     recordedEvents
	leftOut    map[string]bool // the runs that have been reported as missing from its playlists
}

// New returns the recording of a run, which begins to read with Serve.
func New(base *presentation.Base, id string) *Recording {
	return &Recording{Base: base, ID: id, span: timeline.First("", id, id), views: make(map[viewKey]*view), leftOut: make(map[string]bool)}
}

// Serve keeps the playlists up to date until the replay is gone, which stops the recording, or until it is stopped.
func (r *Recording) Serve() {
	err := cmp.Or(r.follow(r.Ctx), message.ErrNotFound)
	r.Mu.Lock()
	defer r.Mu.Unlock()
	if !r.Stopped() {
		r.Over = err
		r.Stop(err)
	}
	r.state, r.attached = closed, nil
	r.Changed.Open()
}

func (r *Recording) follow(ctx context.Context) error {
	b, err := r.Find()
	if err != nil {
		return err
	}
	c, err := upstream.FirstCatalog(ctx, b, func(c hlsindex.Catalog) bool { return c.Indexed() || c.Ended })
	if !c.Indexed() {
		return cmp.Or(err, message.ErrNoCMAF)
	}
	var timelines presentation.EventTracks
	return upstream.SourcesOf(b).Follow(ctx, func(a *upstream.Attachment, c hlsindex.Catalog, first bool) error {
		if c.Run != r.ID {
			return errors.New("the catalog names another run")
		}
		if first {
			a.Go(func() error { return r.watchTimeline(a.Ctx, a.Media) })
		}
		r.readEvents(a, c, &timelines) // before the renditions, so that no recording is served without its events
		for _, x := range r.setCatalog(a, c, first) {
			a.Go(func() error { return x.serve(a.Ctx, a.Sources) })
		}
		return nil
	})
}

// setCatalog takes a catalog, and returns the renditions that it adds.
func (r *Recording) setCatalog(from *upstream.Attachment, c hlsindex.Catalog, first bool) (added []*rendition) {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	r.state, r.attached, r.Catalog, r.Source = reading, from, c, from.Announced
	r.renditions.Update(slices.Concat(c.Former, c.Renditions), first, func(f hlsindex.Field) *rendition {
		x := &rendition{Rendition: presentation.NewRendition(r.Base, f), recording: r, aac: presentation.NewRendition(r.Base, f)}
		added = append(added, x)
		return x
	})
	r.reviewLocked()
	return added
}

func (r *Recording) reviewLocked() { r.renditions.ReviewLocked(r.Base) }

// watchTimeline keeps the timeline up to date. If the archive has none, it is the zero value.
func (r *Recording) watchTimeline(ctx context.Context, replay feed.Source) error {
	set := func(t *timeline.Timeline) {
		r.Mu.Lock()
		defer r.Mu.Unlock()
		r.timeline = t
		r.ChangeLocked()
	}
	held := 0
	err := upstream.FollowTimeline(ctx, replay, func(t timeline.Timeline, size int) error {
		// Until the next run has a span, the archive may resume this one.
		if n := len(t.Spans); n > 0 && !t.Spans[n-1].Ended {
			t.Spans[n-1].Open = true
		}
		set(&t)
		size, held = size-held, size
		return r.Hold(int64(size))
	})
	if errors.Is(err, moq.ErrNotFound) {
		set(&timeline.Timeline{})
		return nil
	}
	return err
}

func (r *Recording) awaitTimeline(ctx context.Context) (t *timeline.Timeline, err error) {
	err = r.Await(ctx, func() bool {
		t = r.timeline
		return t != nil
	})
	return t, err
}

// CheckTimeline returns ErrNotFound unless the run is in the timeline with an ID.
func (r *Recording) CheckTimeline(ctx context.Context, id string) error {
	t, err := r.awaitTimeline(ctx)
	if err == nil && t.ID != id {
		return message.ErrNotFound
	}
	return err
}

// Admit reports whether the recording may answer a token of a stream; "" = the request is not limited to one.
func (r *Recording) Admit(owner string) bool {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	return r.AdmitLocked(owner, true)
}

// Validate stops the recording and returns ErrDetached if the run may have been deleted, which an archive shows by
// withdrawing its replay.
func (r *Recording) Validate() error {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	if now, _ := r.Find(); r.Source == nil || now.Broadcast == r.Source {
		return nil
	}
	r.Stop(message.ErrDetached)
	return message.ErrDetached
}

// Sweep stops a recording that nobody asks for, or that may no longer be served.
func (r *Recording) Sweep(now time.Time) {
	if r.Validate() == nil && r.Idle(now) {
		r.Stop(message.ErrStopped)
	}
}

// Close frees what a recording that has stopped holds.
func (r *Recording) Close(cause error) {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	r.CloseLocked(cause)
}

// Check returns the invariant that the recording breaks, if any. They hold whenever its lock is free.
func (r *Recording) Check() error {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	var err error
	switch {
	case (r.attached != nil) != (r.state == reading):
		err = errors.New("only a recording that is reading has an attachment")
	case r.state == opening && len(r.renditions) > 0:
		err = errors.New("renditions without a catalog")
	case r.state == closed && !r.Stopped(), r.Over != nil && r.state != closed:
		err = errors.New("it is over, and has not been stopped and closed")
	case r.events.loading < 0 || r.events.loading > r.events.reading:
		err = fmt.Errorf("%d of %d event timelines are loading", r.events.loading, r.events.reading)
	}
	for _, x := range r.renditions {
		err = cmp.Or(err, x.CheckLocked(), x.checkListLocked())
	}
	if err != nil {
		return fmt.Errorf("recording %s of %s, %v: %w", r.ID, r.Broadcast, r.state, err)
	}
	return nil
}

// checkListLocked demands a playlist that holds no media, has the numbers of its run, and ends with its index.
func (x *rendition) checkListLocked() error {
	if len(x.Media.Open) > 0 || len(x.Media.Segments) > MaxSegments || x.Drained && !x.Media.Ended {
		return fmt.Errorf("playlist %s has an open segment, is too long, or outlasts its index", x.Field.Name)
	}
	for _, s := range x.Media.Segments {
		if s.Parts != nil || s.File.Sequence != s.Sequence || s.Folder.Run != x.recording.ID {
			return fmt.Errorf("segment %d of %s has parts, or another URL than its own", s.Sequence, x.Field.Name)
		}
	}
	return nil
}
