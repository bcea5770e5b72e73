package control

import (
	"context"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// StreamKey is a key of a stream without its secret.
type StreamKey = apitypes.StreamKey

type newStreamKey struct {
	ID   string    `path:"id" maxLength:"200"`
	Body *struct { // the whole body is optional
		Name string `json:"name,omitempty" maxLength:"200" doc:"a name for people, such as the encoder's"`
	}
}

type madeStreamKey struct {
	Body struct {
		StreamKey
		Key    string                   `json:"key" doc:"sk_…; it is not stored and cannot be shown again"`
		Ingest apitypes.IngestAddresses `json:"ingest,omitzero" required:"false" doc:"where an encoder publishes with it"`
	}
}

func (s streamAPI) addStreamKey(ctx context.Context, in *newStreamKey) (*madeStreamKey, error) {
	v, err := ownStream(ctx, s.store, in.ID)
	if err != nil {
		return nil, err
	}
	out := new(madeStreamKey)
	out.Body.StreamKey = StreamKey{ID: access.NewID("key_"), Created: now()}
	if in.Body != nil {
		out.Body.Name = in.Body.Name
	}
	if err := checkName("name", out.Body.Name); err != nil {
		return nil, err
	}
	out.Body.Key = access.NewStreamKey()
	out.Body.Ingest = s.addresses.directoryNear(v.Region).Ingest(out.Body.Key)
	about(ctx, "streams", v.ID, "keys", out.Body.ID)
	if err := promise(ctx, out); err != nil {
		return nil, err
	}
	err = s.limits.AddStreamKey(ctx, v.Scope, store.StreamKey{
		ID: out.Body.ID, Stream: v.ID, Name: out.Body.Name,
		SecretHash: access.Hash(out.Body.Key), Created: out.Body.Created, Issuer: callerOf(ctx).keyID,
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

type streamKeyList struct {
	Body struct {
		Keys []StreamKey `json:"keys" nullable:"false"`
		Next string      `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
	}
}

type streamKeyFilter struct {
	ID string `path:"id" maxLength:"200"`
	params.Paging
}

func (s streamAPI) listStreamKeys(ctx context.Context, in *streamKeyFilter) (*streamKeyList, error) {
	if _, err := ownStream(ctx, s.store, in.ID); err != nil {
		return nil, err
	}
	all, err := s.store.StreamKeys(ctx, in.ID)
	out := new(streamKeyList)
	cursor := func(k store.StreamKey) string { return params.ByAge(k.Created, k.ID) }
	all, out.Body.Next = params.Page(in.Paging, all, cursor)
	out.Body.Keys = make([]StreamKey, len(all))
	for i, k := range all {
		out.Body.Keys[i] = StreamKey{ID: k.ID, Name: k.Name, Created: k.Created}
	}
	return out, err
}

type streamKeyPath struct {
	ID  string `path:"id" maxLength:"200"`
	Key string `path:"key" maxLength:"200" doc:"key_…"`
}

func (s streamAPI) removeStreamKey(ctx context.Context, in *streamKeyPath) (*struct{}, error) {
	v, err := ownStream(ctx, s.store, in.ID)
	if err != nil {
		return nil, err
	}
	if err := s.store.RemoveStreamKey(ctx, now(), v.Scope, v.ID, in.Key); err != nil {
		return nil, err
	}
	s.limits.Forget(v.Scope)
	s.docs.RefreshNow(ctx)
	return nil, nil
}
