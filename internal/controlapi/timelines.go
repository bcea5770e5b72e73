package controlapi

import (
	"context"
	"net/http"
	"net/url"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Timelines returns those of a stream, or of an account if stream is "". scope is "" for the account of the key.
func (a *Client) Timelines(ctx context.Context, scope, stream string) ([]apitypes.Timeline, error) {
	return a.timelines(ctx, url.Values{"scope": {scope}, "stream": {stream}})
}

// KeptTimelines returns those whose stream or account has been deleted. scope is "" for all that the key reaches.
func (a *Client) KeptTimelines(ctx context.Context, scope string) ([]apitypes.Timeline, error) {
	return a.timelines(ctx, url.Values{"scope": {scope}, "kept": {"true"}})
}

func (a *Client) timelines(ctx context.Context, q url.Values) ([]apitypes.Timeline, error) {
	all := []apitypes.Timeline{}
	for {
		page, _, err := call[apitypes.TimelinePage](ctx, a, http.MethodGet, "/v1/timelines?"+q.Encode(), nil)
		if all = append(all, page.Timelines...); err != nil || page.Next == "" || page.Next == q.Get("after") {
			return all, err
		}
		q.Set("after", page.Next)
	}
}

func timelinePath(id string) string { return "/v1/timelines/" + url.PathEscape(id) }

// Timeline returns one.
func (a *Client) Timeline(ctx context.Context, id string) (apitypes.Timeline, []byte, error) {
	return call[apitypes.Timeline](ctx, a, http.MethodGet, timelinePath(id), nil)
}

// TimelineRuns returns the recordings that make up a timeline.
func (a *Client) TimelineRuns(ctx context.Context, id string) ([]apitypes.ListedRecording, error) {
	return a.recordings(ctx, url.Values{"timeline": {id}})
}

// TimelineClip returns addresses of a timeline.
func (a *Client) TimelineClip(ctx context.Context, id string, fields Fields) (apitypes.Clip, []byte, error) {
	return call[apitypes.Clip](ctx, a, http.MethodPost, timelinePath(id)+"/clip", fields)
}

// SetTimelinePublic opens a timeline to the anonymous viewers of its stream, or closes it.
func (a *Client) SetTimelinePublic(ctx context.Context, id string, public bool) error {
	_, err := a.Send(ctx, http.MethodPatch, timelinePath(id), Fields{"public": public})
	return err
}

// DeleteTimeline has archives delete the runs of one.
func (a *Client) DeleteTimeline(ctx context.Context, id string) (apitypes.DeletedRecordings, []byte, error) {
	return call[apitypes.DeletedRecordings](ctx, a, http.MethodDelete, timelinePath(id), nil)
}
