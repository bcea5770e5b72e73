package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

const (
	shownTimelines = 100
	maxNamespace   = 1024 // as in the schema of newStream, which forms do not pass through
)

// operatorViewing is how long the button on a stream's page lets an operator watch. The audit trail has no entries for renewals.
const operatorViewing = 12 * time.Hour

// streamDesk adds streams and their setup to the pages.
type streamDesk struct {
	desk
	*livePages
	gate       gate
	viewers    viewerAPI
	recordings recordingAPI
	setups     pageCache[*accountuse.Setup]
	started    time.Time // when this instance of the API started
}

// Playback returns what players report. An instance has no reports from before its start.
func (d *streamDesk) Playback() (apitypes.Playback, bool) {
	v, ok := d.desk.Playback()
	if v.From.Before(d.started) {
		v.From = d.started
	}
	return v, ok
}

// OriginRegions returns the regions to choose from for a new stream; none unless the choice has an effect.
func (d *streamDesk) OriginRegions() []string {
	if file := d.tracker.Fleet(); file != nil && file.NearOrigins {
		return file.OriginRegions()
	}
	return nil
}

// Setup returns nil if there is no such stream.
func (d *streamDesk) Setup(ctx context.Context, id string) (*accountuse.Setup, error) {
	return d.setups.get(ctx, id, func(ctx context.Context, _ time.Time) (*accountuse.Setup, error) {
		stream, err := d.streams.oneStream(ctx, &streamPath{id})
		if err != nil {
			return nil, unlessMissing(err)
		}
		keys, err := d.streams.listStreamKeys(ctx, &streamKeyFilter{ID: id})
		if err != nil {
			return nil, err
		}
		v := &accountuse.Setup{Stream: stream.Body, Keys: keys.Body.Keys}
		newest, err := d.recordings.store.Inventory().NewestTimelines(ctx, now(), id, shownTimelines+1)
		v.Timelines, v.More = newest[:min(len(newest), shownTimelines)], len(newest) > shownTimelines
		return v, err
	})
}

// AddStream creates a stream with a key.
func (d *streamDesk) AddStream(ctx context.Context, v accountuse.NewStream) (made Stream, err error) {
	defer d.details.forget(v.Scope)
	err = d.does(ctx, "add-stream", "streams", func(ctx context.Context) error {
		if v.Namespace == "" || utf8.RuneCountInString(v.Namespace) > maxNamespace {
			return problem(http.StatusBadRequest, "the name is empty or too long")
		}
		if err := json.NewEncoder(callerOf(ctx).request).Encode(v); err != nil { // the details in the audit trail
			return err
		}
		in := &newStream{Scope: v.Scope}
		in.Body.Namespace, in.Body.Public, in.Body.Record, in.Body.Rewind, in.Body.WithKey = v.Namespace, v.Public, v.Record, v.Rewind, true
		in.Body.Transcode, in.Body.Region, in.Body.HLSAccess = v.Transcode, v.Region, apitypes.HLSUnlessLimited
		out, err := d.streams.addStream(ctx, in)
		if errors.Is(err, store.ErrExists) {
			return problem(http.StatusConflict, fmt.Sprintf("this account already has a stream named %q", v.Namespace)).as(codeExists)
		}
		if err == nil {
			made = out.Body
		}
		return err
	})
	return made, err
}

// submitted makes the fields of a form the body of a call: it checks them as the API would, and keeps them for the audit trail.
func submitted(ctx context.Context, fields map[string]any, body any) error {
	document, err := json.Marshal(fields)
	if err != nil {
		return err
	}
	if faults := huma.NewModelValidator().Validate(reflect.TypeOf(body).Elem(), fields); len(faults) > 0 {
		return problem(http.StatusBadRequest, faults[0].Error())
	}
	if _, err := callerOf(ctx).request.Write(document); err != nil {
		return err
	}
	return json.Unmarshal(document, body)
}

// ChangeStream sets the fields of a stream that PATCH takes.
func (d *streamDesk) ChangeStream(ctx context.Context, stream string, fields map[string]any) error {
	defer d.setups.forget(stream)
	return d.does(ctx, "change-stream", "streams/"+stream, func(ctx context.Context) error {
		in := &streamChange{ID: stream}
		if err := submitted(ctx, fields, &in.Body); err != nil {
			return err
		}
		_, err := d.streams.changeStream(ctx, in)
		return err
	})
}

// RemoveStream deletes a stream. recordings is the parameter of that call.
func (d *streamDesk) RemoveStream(ctx context.Context, stream, recordings string) error {
	if r, ok := d.routeOf(ctx, stream); ok {
		defer d.details.forget(r.Scope)
	}
	return d.does(ctx, "remove-stream", "streams/"+stream, func(ctx context.Context) (err error) {
		_, err = d.streams.removeStream(ctx, &streamRemoval{stream, recordings})
		return err
	})
}

// Link seats a viewer, whose subject is random if it is "".
func (d *streamDesk) Link(ctx context.Context, stream, subject string, life time.Duration) (made accountuse.Link, err error) {
	made.Subject = cmp.Or(subject, access.NewID("vw_"))
	err = d.does(ctx, "viewer-token", "streams/"+stream, func(ctx context.Context) error {
		fields := map[string]any{"stream": stream, "subject": made.Subject, "ends_at": now().Add(life).Unix()}
		if err := submitted(ctx, fields, &new(viewerRequest).Body); err != nil {
			return err
		}
		v, err := d.streams.oneStream(ctx, &streamPath{stream})
		if err != nil {
			return err
		}
		link, ends, err := d.viewers.watchLink(ctx, stream, made.Subject, life)
		_, made.Token, _ = strings.Cut(link, "#token=")
		made.Stream, made.Ends = v.Body, ends
		return err
	})
	return made, err
}

// AddKey returns a stream with a new key.
func (d *streamDesk) AddKey(ctx context.Context, stream string) (made Stream, err error) {
	defer d.setups.forget(stream)
	err = d.does(ctx, "add-stream-key", "streams/"+stream+"/keys", func(ctx context.Context) error {
		v, err := d.streams.oneStream(ctx, &streamPath{stream})
		if err != nil {
			return err
		}
		key, err := d.streams.addStreamKey(ctx, &newStreamKey{ID: stream})
		if err == nil {
			made = v.Body
			made.Key, made.Ingest = key.Body.Key, key.Body.Ingest
		}
		return err
	})
	return made, err
}

func (d *streamDesk) RemoveKey(ctx context.Context, stream, key string) error {
	defer d.setups.forget(stream)
	return d.does(ctx, "remove-stream-key", "streams/"+stream+"/keys/"+key, func(ctx context.Context) (err error) {
		_, err = d.streams.removeStreamKey(ctx, &streamKeyPath{stream, key})
		return err
	})
}

// ViewerToken gives the operator a seat, the same one each time.
func (d *streamDesk) ViewerToken(ctx context.Context, stream string) (token string, err error) {
	in := new(viewerRequest)
	in.Body.Stream, in.Body.Subject = stream, "operator:"+callerOf(ctx).operator.Name
	in.Body.EndsAt = now().Add(operatorViewing).Unix()
	err = d.does(ctx, "viewer-token", "streams/"+stream, func(ctx context.Context) error {
		out, err := d.viewers.viewerToken(ctx, in)
		if err != nil {
			return err
		}
		seat, ok := out.Body.(Descriptor)
		if !ok {
			return problem(http.StatusConflict, "all seats of this stream are taken")
		}
		token = seat.Token
		return nil
	})
	return token, err
}

func (d *streamDesk) Clip(ctx context.Context, timeline string) (clip apitypes.Clip, err error) {
	err = d.does(ctx, "timeline-clip", "timelines/"+timeline, func(ctx context.Context) error {
		out, err := d.recordings.timelineClip(ctx, &timelineClipRequest{ID: timeline})
		if err == nil {
			clip = out.Body
		}
		return err
	})
	return clip, err
}

// IncompleteRuns returns the runs of a timeline that have media which it lacks.
func (d *streamDesk) IncompleteRuns(ctx context.Context, timeline string) ([]apitypes.ListedRecording, error) {
	const mostRuns = 1000
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	inventory := d.recordings.store.Inventory()
	scope, err := inventory.ScopeOf(ctx, timeline)
	if err != nil {
		return nil, err
	}
	page, err := inventory.Recordings(ctx, scope, timeline, "", mostRuns)
	return slices.DeleteFunc(page.Recordings, func(r apitypes.ListedRecording) bool { return r.LeftOut == 0 }), err
}

// RunClip returns the addresses of all that is stored of a run from a position on.
func (d *streamDesk) RunClip(ctx context.Context, run, from string) (clip apitypes.Clip, err error) {
	err = d.does(ctx, "clip", "recordings/"+run, func(ctx context.Context) error {
		out, err := d.recordings.clip(ctx, &clipRequest{ID: run, Body: &clipBody{From: from, OffAir: true}})
		if err == nil {
			clip = out.Body
		}
		return err
	})
	return clip, err
}

func (d *streamDesk) RemoveTimeline(ctx context.Context, stream, timeline string) error {
	defer d.setups.forget(stream)
	return d.does(ctx, "remove-timeline", "timelines/"+timeline, func(ctx context.Context) (err error) {
		_, err = d.recordings.removeTimeline(ctx, &timelinePath{timeline})
		return err
	})
}

// SetTimelinePublic opens a timeline to the anonymous viewers of its stream, or closes it.
func (d *streamDesk) SetTimelinePublic(ctx context.Context, stream, timeline string, public bool) error {
	defer d.setups.forget(stream)
	in := &accessChange{ID: timeline}
	in.Body.Public = public
	return d.does(ctx, "change-timeline", "timelines/"+timeline, func(ctx context.Context) error {
		if err := json.NewEncoder(callerOf(ctx).request).Encode(in.Body); err != nil { // the details in the audit trail
			return err
		}
		_, err := d.recordings.changeTimeline(ctx, in)
		return err
	})
}
