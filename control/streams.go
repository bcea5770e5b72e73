package control

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/limits"
	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// streamAPI has the handlers for streams and their keys.
type streamAPI struct {
	store     *store.Store
	docs      *agentdocs.Cache
	limits    *limits.Limiter
	enforcers *agentdocs.Enforcers
	addresses addressBook

	hlsWithSeats bool // new streams get HLS whatever their limits
}

// Stream is a stream as its account sees it.
type Stream = apitypes.Stream

func (s streamAPI) showStream(ctx context.Context, v store.Stream) Stream {
	return s.showStreamWith(ctx, v, s.addresses.directoryNear(v.Region))
}

func (s streamAPI) showStreamWith(ctx context.Context, v store.Stream, d services.Directory) Stream {
	out := Stream{ID: v.ID, Namespace: v.Namespace, Seats: v.Seats, Public: v.Public, Protected: v.Protected, OneViewer: v.OneViewer, Created: v.Created}
	out.SharedSeats, out.Unconfirmed = v.SharedSeats, v.Unconfirmed
	out.Record, out.Rewind, out.Transcode = v.Record, v.Rewind, v.Transcode
	out.Region, out.RegionIgnored = v.Region, s.addresses.tracker.Fleet().IgnoresRegion(v.Region)
	s.addresses.fill(&out, v, d)
	s.showHLSAccess(&out, v)
	if v.Record && !recordable(v.Namespace) {
		out.Warning = "archives cannot record this name: create the stream under another"
	}
	if callerOf(ctx).scope == "" {
		out.Scope = v.Scope
	}
	out.Exposed = s.exposed(ctx, v)
	if v.Turn != nil {
		out.TurnS = new(int64(*v.Turn / time.Second))
	}
	return out
}

// showHLSAccess takes the HLS server's addresses out of a stream that gets no HLS.
func (s streamAPI) showHLSAccess(out *Stream, v store.Stream) {
	known := s.docs.Snapshot()
	out.HLSAccess = v.HLSAccess
	if v.RefusesHLS(known != nil && known.OneViewerAccounts[v.Scope]) {
		out.HLS, out.Thumbnail = "", ""
	}
}

// exposed tells an operator whether the tokens of another stream open this one somewhere.
func (s streamAPI) exposed(ctx context.Context, v store.Stream) bool {
	return callerOf(ctx).scope == "" && s.enforcers.State(time.Now()).Outdated() && s.docs.Snapshot().Nested()[v.ID] != ""
}

// ownStream returns a stream if it belongs to the calling account, or an operator calls.
func ownStream(ctx context.Context, from *store.Store, id string) (store.Stream, error) {
	v, err := from.Stream(ctx, id)
	if own := callerOf(ctx).scope; err == nil && own != "" && v.Scope != own {
		err = store.ErrNotFound
	}
	return v, err
}

func turn(seconds *int64) *time.Duration {
	if seconds == nil {
		return nil
	}
	d := time.Duration(*seconds) * time.Second
	return &d
}

type newStream struct {
	Scope string `query:"scope" maxLength:"200" doc:"account that the stream is for, for operators"`
	Body  struct {
		Namespace   string                     `json:"namespace" minLength:"1" maxLength:"1024" doc:"path of the broadcast below the account's scope, such as demo/cam"`
		Seats       params.Limit[params.Count] `json:"seats,omitempty" doc:"how many may watch at once; null = no limit"`
		TurnS       params.Limit[params.Turn]  `json:"turn_s,omitempty" doc:"seconds that one viewer may stay; null = no limit"`
		Public      bool                       `json:"public,omitempty" doc:"anybody may watch"`
		Protected   bool                       `json:"protected,omitempty" doc:"relays pull it over two routes, at twice the traffic between them"`
		OneViewer   bool                       `json:"one_viewer_per_seat,omitempty" doc:"of sessions that watch from one seat, only the newest stays"`
		SharedSeats bool                       `json:"shared_seats,omitempty" doc:"several viewers may watch from one seat although seats are limited"`
		Record      bool                       `json:"record,omitempty" doc:"archives record it"`
		Rewind      bool                       `json:"rewind,omitempty" doc:"its viewers may rewind the shows that are live while their tokens are valid, and anonymous ones its public recordings"`
		Transcode   bool                       `json:"transcode,omitempty" doc:"transcoders make smaller renditions of it, and AAC from Opus"`
		Region      string                     `json:"region,omitempty" maxLength:"63" doc:"id of the region whose origin its publishers use; empty = home"`
		HLSAccess   string                     `json:"hls_access,omitempty" enum:"always,unless_limited,never" doc:"when its viewers get HLS, where any number can share a seat; unless_limited = not with seats or one_viewer_per_seat; default: as the API is set"`
		WithKey     bool                       `json:"with_key,omitempty" doc:"also create a stream key, and return it with addresses that are ready to use"`
	}
}

type oneStream struct{ Body Stream }

func (s streamAPI) addStream(ctx context.Context, in *newStream) (*oneStream, error) {
	if err := checkNamespace(in.Body.Namespace); err != nil {
		return nil, err
	}
	if err := s.checkRegion(in.Body.Region); err != nil {
		return nil, err
	}
	scope := cmp.Or(callerOf(ctx).scope, in.Scope)
	if scope == "" {
		return nil, problem(http.StatusBadRequest, "scope is missing: an operator names the account that the stream is for")
	}
	v := store.Stream{
		ID: access.NewID("st_"), Scope: scope, Namespace: in.Body.Namespace,
		Seats: in.Body.Seats.Value, Turn: turn(in.Body.TurnS.Value), Public: in.Body.Public, Protected: in.Body.Protected, OneViewer: in.Body.OneViewer, Created: now(),
		SharedSeats: in.Body.SharedSeats, Record: in.Body.Record, Rewind: in.Body.Rewind, Transcode: in.Body.Transcode, Region: in.Body.Region, HLSAccess: in.Body.HLSAccess,
	}
	if v.HLSAccess == "" && s.hlsWithSeats {
		v.HLSAccess = apitypes.HLSAlways
	}
	v.HLSAccess = cmp.Or(v.HLSAccess, apitypes.HLSUnlessLimited)
	if err := checkServable(v.Namespace, v.Record, v.Transcode); err != nil {
		return nil, err
	}
	about(ctx, "accounts", scope, "streams", v.ID)
	out := s.showStream(ctx, v)
	var keys []store.StreamKey
	if in.Body.WithKey {
		out.Key, out.KeyID = access.NewStreamKey(), access.NewID("key_")
		out.Ingest = s.addresses.directoryNear(v.Region).Ingest(out.Key)
		keys = append(keys, store.StreamKey{ID: out.KeyID, Stream: v.ID, SecretHash: access.Hash(out.Key), Created: v.Created, Issuer: callerOf(ctx).keyID})
	}
	if err := promise(ctx, &oneStream{out}); err != nil {
		return nil, err
	}
	if err := s.limits.AddStream(ctx, v, keys...); err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	out.Exposed = s.exposed(ctx, v)
	return &oneStream{out}, nil
}

func (s streamAPI) checkRegion(id string) error {
	if err := s.addresses.tracker.Fleet().CheckRegion(id); err != nil {
		return problem(http.StatusBadRequest, err.Error())
	}
	return nil
}

type streamList struct {
	Body struct {
		Streams []Stream `json:"streams" nullable:"false"`
		Next    string   `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
	}
}

type streamFilter struct {
	Scope     string `query:"scope" maxLength:"200" doc:"account to ask about, for operators; default: all"`
	Namespace string `query:"namespace" maxLength:"1024" doc:"only streams with this name"`
	Prefix    string `query:"prefix" maxLength:"1024" doc:"only streams whose name begins with this text"`
	params.Paging
}

func (s streamAPI) listStreams(ctx context.Context, in *streamFilter) (*streamList, error) {
	only := store.StreamFilter{Scope: cmp.Or(callerOf(ctx).scope, in.Scope), Namespace: in.Namespace, Prefix: in.Prefix}
	all, err := s.store.FindStreams(ctx, only, in.After, in.Lookahead())
	out := new(streamList)
	all, out.Body.Next = params.Cut(in.Paging, all, func(v store.Stream) string { return v.ID })
	out.Body.Streams = make([]Stream, len(all))
	directories := make(map[string]services.Directory) // by region
	for i, v := range all {
		if _, ok := directories[v.Region]; !ok {
			directories[v.Region] = s.addresses.directoryNear(v.Region)
		}
		out.Body.Streams[i] = s.showStreamWith(ctx, v, directories[v.Region])
	}
	return out, err
}

type streamPath struct {
	ID string `path:"id" maxLength:"200"`
}

type streamChange struct {
	ID   string `path:"id" maxLength:"200"`
	Body struct {
		Seats       params.Limit[params.Count] `json:"seats,omitempty" doc:"how many may watch at once; null = no limit"`
		TurnS       params.Limit[params.Turn]  `json:"turn_s,omitempty" doc:"seconds that one viewer may stay, for new seats; null = no limit"`
		Public      *bool                      `json:"public,omitempty" doc:"anybody may watch"`
		Protected   *bool                      `json:"protected,omitempty" doc:"relays pull it over two routes, at twice the traffic between them"`
		OneViewer   *bool                      `json:"one_viewer_per_seat,omitempty" doc:"of sessions that watch from one seat, only the newest stays"`
		SharedSeats *bool                      `json:"shared_seats,omitempty" doc:"several viewers may watch from one seat although seats are limited"`
		Record      *bool                      `json:"record,omitempty" doc:"archives record it"`
		Rewind      *bool                      `json:"rewind,omitempty" doc:"its viewers may rewind the shows that are live while their tokens are valid, and anonymous ones its public recordings"`
		Transcode   *bool                      `json:"transcode,omitempty" doc:"transcoders make smaller renditions of it, and AAC from Opus"`
		HLSAccess   string                     `json:"hls_access,omitempty" enum:"always,unless_limited,never" doc:"when its viewers get HLS, where any number can share a seat; unless_limited = not with seats or one_viewer_per_seat"`
		Region      *string                    `json:"region,omitempty" maxLength:"63" doc:"id of the region whose origin its publishers use; empty = home"`
	}
}

func (s streamAPI) oneStream(ctx context.Context, in *streamPath) (*oneStream, error) {
	v, err := ownStream(ctx, s.store, in.ID)
	return &oneStream{s.showStream(ctx, v)}, err
}

func (s streamAPI) changeStream(ctx context.Context, in *streamChange) (*oneStream, error) {
	v, err := ownStream(ctx, s.store, in.ID)
	if err != nil {
		return nil, err
	}
	if region := in.Body.Region; region != nil && *region != v.Region { // it may keep one that has left the file
		if err := s.checkRegion(*region); err != nil {
			return nil, err
		}
	}
	switchedOn := func(sent *bool, was bool) bool { return sent != nil && *sent && !was }
	if err := checkServable(v.Namespace, switchedOn(in.Body.Record, v.Record), switchedOn(in.Body.Transcode, v.Transcode)); err != nil {
		return nil, err
	}
	v, err = s.store.UpdateStream(ctx, v.Scope, v.ID, func(v *store.Stream) {
		in.Body.Seats.Set(&v.Seats)
		v.HLSAccess = cmp.Or(in.Body.HLSAccess, v.HLSAccess)
		if in.Body.TurnS.Sent {
			v.Turn = turn(in.Body.TurnS.Value)
		}
		if in.Body.Public != nil {
			v.Public, v.Unconfirmed = *in.Body.Public, false
		}
		if in.Body.Protected != nil {
			v.Protected = *in.Body.Protected
		}
		if in.Body.OneViewer != nil {
			v.OneViewer = *in.Body.OneViewer
		}
		if in.Body.SharedSeats != nil {
			v.SharedSeats = *in.Body.SharedSeats
		}
		if in.Body.Record != nil {
			v.Record = *in.Body.Record
		}
		if in.Body.Rewind != nil {
			v.Rewind = *in.Body.Rewind
		}
		if in.Body.Transcode != nil {
			v.Transcode = *in.Body.Transcode
		}
		if in.Body.Region != nil {
			v.Region = *in.Body.Region
		}
	})
	if err == nil {
		s.docs.RefreshNow(ctx)
	}
	return &oneStream{s.showStream(ctx, v)}, err
}

type streamRemoval struct {
	ID         string `path:"id" maxLength:"200"`
	Recordings string `query:"recordings" enum:"keep,delete" doc:"what becomes of its recordings; required if it has any"`
}

func (s streamAPI) removeStream(ctx context.Context, in *streamRemoval) (*struct{}, error) {
	v, err := ownStream(ctx, s.store, in.ID)
	if err != nil {
		return nil, err
	}
	remove := func() error { return s.store.RemoveStream(ctx, now(), v.Scope, v.ID) }
	if err := deleteOwner(ctx, s.store.Inventory(), v.ID, in.Recordings, remove); err != nil {
		return nil, err
	}
	s.limits.Forget(v.Scope)
	s.docs.RefreshNow(ctx)
	return nil, nil
}
