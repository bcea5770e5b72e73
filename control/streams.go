package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/limits"
	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/token"
)

// streamAPI has the handlers for streams and their keys.
type streamAPI struct {
	store     *store.Store
	docs      *agentdocs.Cache
	limits    *limits.Limiter
	enforcers *agentdocs.Enforcers
	addresses addressBook
}

// Stream is a stream as its account sees it.
type Stream = apitypes.Stream

func (s streamAPI) showStream(ctx context.Context, v store.Stream) Stream {
	return s.showStreamWith(ctx, v, s.addresses.directoryNear(v.Region))
}

func (s streamAPI) showStreamWith(ctx context.Context, v store.Stream, d services.Directory) Stream {
	out := Stream{ID: v.ID, Namespace: v.Namespace, Seats: v.Seats, Public: v.Public, Protected: v.Protected, OneViewer: v.OneViewer, Created: v.Created}
	out.Record, out.Rewind, out.Transcode = v.Record, v.Rewind, v.Transcode
	out.Region, out.RegionIgnored = v.Region, s.addresses.tracker.Fleet().IgnoresRegion(v.Region)
	s.addresses.fill(&out, v, d)
	if callerOf(ctx).scope == "" {
		out.Scope = v.Scope
	}
	out.Exposed = s.exposed(ctx, v)
	if v.Turn != nil {
		out.TurnS = new(int64(*v.Turn / time.Second))
	}
	return out
}

// exposed tells an operator whether the tokens of another stream open this one somewhere.
func (s streamAPI) exposed(ctx context.Context, v store.Stream) bool {
	return callerOf(ctx).scope == "" && s.docs.Snapshot().Nested()[v.ID] != "" && s.enforcers.State(time.Now()).Outdated()
}

// ownStream returns a stream if it belongs to the calling account, or an operator calls.
func ownStream(ctx context.Context, from *store.Store, id string) (store.Stream, error) {
	v, err := from.Stream(ctx, id)
	if own := callerOf(ctx).scope; err == nil && own != "" && v.Scope != own {
		err = store.ErrNotFound
	}
	return v, err
}

// maxTurn is the longest turn, in seconds.
const maxTurn = 30 * 24 * 3600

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
		Namespace string       `json:"namespace" minLength:"1" maxLength:"1024" doc:"path of the broadcast below the account's scope, such as demo/cam"`
		Seats     limit[seats] `json:"seats,omitempty" doc:"how many may watch at once; null = no limit"`
		TurnS     limit[turns] `json:"turn_s,omitempty" doc:"seconds that one viewer may stay; null = no limit"`
		Public    bool         `json:"public,omitempty" doc:"anybody may watch"`
		Protected bool         `json:"protected,omitempty" doc:"relays pull it over two routes, at twice the traffic between them"`
		OneViewer bool         `json:"one_viewer_per_seat,omitempty" doc:"of sessions that watch from one seat, only the newest stays"`
		Record    bool         `json:"record,omitempty" doc:"archives record it"`
		Rewind    bool         `json:"rewind,omitempty" doc:"the tokens of its viewers also cover its recordings"`
		Transcode bool         `json:"transcode,omitempty" doc:"transcoders make smaller renditions of it, and AAC from Opus"`
		Region    string       `json:"region,omitempty" maxLength:"63" doc:"id of the region whose origin its publishers use; empty = home"`
		WithKey   bool         `json:"with_key,omitempty" doc:"also create a stream key, and return it with addresses that are ready to use"`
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
		Seats: in.Body.Seats.value, Turn: turn(in.Body.TurnS.value), Public: in.Body.Public, Protected: in.Body.Protected, OneViewer: in.Body.OneViewer, Created: now(),
		Record: in.Body.Record, Rewind: in.Body.Rewind, Transcode: in.Body.Transcode, Region: in.Body.Region,
	}
	about(ctx, "accounts", scope, "streams", v.ID)
	out := s.showStream(ctx, v)
	var keys []store.StreamKey
	if in.Body.WithKey {
		out.Key, out.KeyID = access.NewStreamKey(), access.NewID("key_")
		out.Ingest = s.addresses.directoryNear(v.Region).Ingest(out.Key)
		keys = append(keys, store.StreamKey{ID: out.KeyID, Stream: v.ID, SecretHash: access.Hash(out.Key), Created: v.Created})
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

// checkNamespace accepts paths that a token can grant.
func checkNamespace(path string) error {
	if _, err := token.Below(path); err != nil || path != token.Clean(path) {
		return problem(http.StatusBadRequest, "namespace is not a path such as demo/cam, without *")
	}
	for part := range strings.SplitSeq(path, "/") {
		if part == "." || part == ".." { // URLs resolve them (RFC 3986, 5.2.4)
			return problem(http.StatusBadRequest, "namespace has . or .. between its slashes")
		}
	}
	if replay.Within(path) {
		return problem(http.StatusBadRequest, "namespace has the segment .rewind, which is reserved for recordings")
	}
	if transcoded.Within(path) {
		return problem(http.StatusBadRequest, "namespace has the segment "+transcoded.Segment+", which is reserved for transcoders")
	}
	return checkName("namespace", path)
}

type streamList struct {
	Body struct {
		Streams []Stream `json:"streams" nullable:"false"`
	}
}

type streamFilter struct {
	Scope string `query:"scope" maxLength:"200" doc:"account to ask about, for operators; default: all"`
	After string `query:"after" maxLength:"200" doc:"continue behind this id, the last on the previous page"`
}

func (s streamAPI) listStreams(ctx context.Context, in *streamFilter) (*streamList, error) {
	all, err := s.store.Streams(ctx, cmp.Or(callerOf(ctx).scope, in.Scope), in.After, pageSize)
	out := new(streamList)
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
		Seats     limit[seats] `json:"seats,omitempty" doc:"how many may watch at once; null = no limit"`
		TurnS     limit[turns] `json:"turn_s,omitempty" doc:"seconds that one viewer may stay, for new seats; null = no limit"`
		Public    *bool        `json:"public,omitempty" doc:"anybody may watch"`
		Protected *bool        `json:"protected,omitempty" doc:"relays pull it over two routes, at twice the traffic between them"`
		OneViewer *bool        `json:"one_viewer_per_seat,omitempty" doc:"of sessions that watch from one seat, only the newest stays"`
		Record    *bool        `json:"record,omitempty" doc:"archives record it"`
		Rewind    *bool        `json:"rewind,omitempty" doc:"the tokens of its viewers also cover its recordings"`
		Transcode *bool        `json:"transcode,omitempty" doc:"transcoders make smaller renditions of it, and AAC from Opus"`
		Region    *string      `json:"region,omitempty" maxLength:"63" doc:"id of the region whose origin its publishers use; empty = home"`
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
	v, err = s.store.UpdateStream(ctx, v.Scope, v.ID, func(v *store.Stream) {
		if in.Body.Seats.sent {
			v.Seats = in.Body.Seats.value
		}
		if in.Body.TurnS.sent {
			v.Turn = turn(in.Body.TurnS.value)
		}
		if in.Body.Public != nil {
			v.Public = *in.Body.Public
		}
		if in.Body.Protected != nil {
			v.Protected = *in.Body.Protected
		}
		if in.Body.OneViewer != nil {
			v.OneViewer = *in.Body.OneViewer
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

func (s streamAPI) removeStream(ctx context.Context, in *streamPath) (*struct{}, error) {
	v, err := ownStream(ctx, s.store, in.ID)
	if err != nil {
		return nil, err
	}
	if err := s.store.RemoveStream(ctx, now(), v.Scope, v.ID); err != nil {
		return nil, err
	}
	s.limits.Forget(v.Scope)
	s.docs.RefreshNow(ctx)
	return nil, nil
}

// limit is a number that may be null, for no limit, or absent.
type limit[B bounds] struct {
	sent  bool
	value *int64
}

type bounds interface{ bounds() (least, most int64) }

type seats struct{}

func (seats) bounds() (int64, int64) { return 0, 1_000_000_000 }

type turns struct{}

func (turns) bounds() (int64, int64) { return 1, maxTurn }

type traffic struct{}

func (traffic) bounds() (int64, int64) { return 0, 1 << 53 } // what JavaScript reads exactly

// Schema describes the accepted values in the API document.
func (limit[B]) Schema(huma.Registry) *huma.Schema {
	var b B
	least, most := b.bounds()
	low, high := float64(least), float64(most)
	return &huma.Schema{Type: huma.TypeInteger, Nullable: true, Minimum: &low, Maximum: &high}
}

// UnmarshalJSON records that the number was sent.
func (l *limit[B]) UnmarshalJSON(b []byte) error {
	l.sent = true
	if err := json.Unmarshal(b, &l.value); err != nil {
		return errors.New("neither a whole number nor null")
	}
	return nil
}
