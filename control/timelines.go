package control

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/shows"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay/position"
)

// This file has the calls for timelines, the recordings of whole shows. Those for single runs are in recordings.go.

type timelineFilter struct {
	Scope  string `query:"scope" maxLength:"200" doc:"account to ask about, for operators; it may have been deleted"`
	Stream string `query:"stream" maxLength:"200" doc:"only those of this stream, which may have been deleted"`
	Kept   bool   `query:"kept" doc:"only those whose stream or account has been deleted; an operator who names no account gets those of all"`
	params.Paging
}

type timelineList struct{ Body apitypes.TimelinePage }

func (s recordingAPI) listTimelines(ctx context.Context, in *timelineFilter) (*timelineList, error) {
	if in.Kept {
		return s.keptTimelines(ctx, in)
	}
	scope, err := s.listedScope(ctx, in.Scope, "st_", in.Stream)
	if err != nil {
		return nil, err
	}
	page, err := s.store.Inventory().Timelines(ctx, now(), scope, in.Stream, in.After, in.Size())
	return &timelineList{page}, err
}

type timelinePath struct {
	ID string `path:"id" maxLength:"200" doc:"tl_…"`
}

type oneTimeline struct{ Body apitypes.Timeline }

func (s recordingAPI) timeline(ctx context.Context, in *timelinePath) (*oneTimeline, error) {
	if _, err := s.ownScope(ctx, "tl_", in.ID); err != nil {
		return nil, err
	}
	t, _, err := s.store.Inventory().Timeline(ctx, now(), in.ID)
	return &oneTimeline{t}, err
}

type timelineClipRequest struct {
	ID   string    `path:"id" maxLength:"200" doc:"tl_…"`
	Body *clipBody // the whole body is optional
}

func (s recordingAPI) timelineClip(ctx context.Context, in *timelineClipRequest) (*oneClip, error) {
	scope, err := s.ownScope(ctx, "tl_", in.ID)
	if err != nil {
		return nil, err
	}
	t, copies, err := s.store.Inventory().Timeline(ctx, now(), in.ID)
	if err != nil {
		return nil, err
	}
	if t.Deleting {
		return nil, store.ErrNotFound
	}
	about(ctx, "timelines", in.ID)
	source := clipSource{id: in.ID, scope: scope, stream: t.Stream, broadcast: t.Broadcast, end: atDate(now()), growing: t.State != apitypes.TimelineEnded}
	chosen := s.reachable(copies)
	source.length, source.last = chosen.End(), t.Last
	if t.State == apitypes.TimelineLive { // its archive reports the length only now and then
		source.length += now().Sub(t.Last)
	}
	// The date of the last frame would not do: an ingest of 0.4.0 may send that frame only when it has given up on its encoder.
	if t.State == apitypes.TimelineWaiting {
		source.length += time.Duration(len(chosen)) * time.Millisecond // past the last frame, also if each part's length is rounded down
		source.end = position.Position{Set: true, Offset: source.length}
	}
	source.archives, source.timeline = []string{chosen[0].Archive}, chosen[0].Name
	if source.timeline == "" { // an archive of 0.4.0 reports each run by itself
		source.run = chosen.LastRun()
	}
	body := cmp.Or(in.Body, new(clipBody))
	if body.From == "" && slices.ContainsFunc(chosen, func(p shows.Part) bool { return p.Shared }) {
		body.From = "0" // a token with a range gets no HLS, which serves whole runs, and so a part of the other show
	}
	return s.issueClip(ctx, source, body)
}

// reachable returns the best copy whose archive has an address; if none has, the best copy.
func (s recordingAPI) reachable(copies []shows.Copy) shows.Copy {
	directory := s.addresses.directory()
	for _, c := range copies {
		if directory.Clip([]string{c[0].Archive}, c[0].Broadcast) != "" {
			return c
		}
	}
	return copies[0]
}

func (s recordingAPI) changeTimeline(ctx context.Context, in *accessChange) (*struct{}, error) {
	return nil, s.setPublic(ctx, "tl_", in, s.store.Inventory().SetTimelinePublic)
}

func (s recordingAPI) removeTimeline(ctx context.Context, in *timelinePath) (*deletionOrdered, error) {
	return s.orderDeletion(ctx, "tl_", in.ID)
}
