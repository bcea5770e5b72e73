package control

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/limits"
	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// recordingAPI has the handlers for recordings and archives.
type recordingAPI struct {
	store     *store.Store
	docs      *agentdocs.Cache
	enforcers *agentdocs.Enforcers
	addresses addressBook
	limits    *limits.Limiter
}

// ownScope returns the account of a recording, timeline, stream or account, if that is the caller or an operator calls. kind is
// the prefix that the id must have.
func (s recordingAPI) ownScope(ctx context.Context, kind, id string) (string, error) {
	if !strings.HasPrefix(id, kind) {
		return "", problem(http.StatusNotFound, "want an id that begins with "+kind)
	}
	scope, err := s.store.Inventory().ScopeOf(ctx, id)
	if own := callerOf(ctx).scope; err == nil && own != "" && own != scope {
		err = store.ErrNotFound
	}
	return scope, err
}

type recordingFilter struct {
	Scope    string `query:"scope" maxLength:"200" doc:"account to ask about, for operators; it may have been deleted"`
	Stream   string `query:"stream" maxLength:"200" doc:"only those of this stream, which may have been deleted"`
	Timeline string `query:"timeline" maxLength:"200" doc:"only the runs of this timeline"`
	params.Paging
}

type recordingList struct{ Body apitypes.RecordingPage }

func (s recordingAPI) listRecordings(ctx context.Context, in *recordingFilter) (*recordingList, error) {
	kind, of := "st_", in.Stream
	if in.Timeline != "" {
		if in.Stream != "" {
			return nil, problem(http.StatusBadRequest, "want stream or timeline, not both")
		}
		kind, of = "tl_", in.Timeline
	}
	scope, err := s.listedScope(ctx, in.Scope, kind, of)
	if err != nil {
		return nil, err
	}
	page, err := s.store.Inventory().Recordings(ctx, scope, of, in.After, in.Size())
	return &recordingList{page}, err
}

// listedScope returns the account that a list is about: that of an id with the prefix kind, or without one the caller's own, or the
// one that an operator has named.
func (s recordingAPI) listedScope(ctx context.Context, named, kind, id string) (string, error) {
	if id != "" {
		return s.ownScope(ctx, kind, id)
	}
	scope := cmp.Or(callerOf(ctx).scope, named)
	if scope == "" {
		return "", problem(http.StatusBadRequest, "scope is missing: an operator names an account or a stream")
	}
	return scope, nil
}

type recordingPath struct {
	ID string `path:"id" maxLength:"200"`
}

type deletionOrdered struct{ Body apitypes.DeletedRecordings }

func (s recordingAPI) removeRecording(ctx context.Context, in *recordingPath) (*deletionOrdered, error) {
	return s.orderDeletion(ctx, "rc_", in.ID)
}

func (s recordingAPI) removeOfStream(ctx context.Context, in *streamPath) (*deletionOrdered, error) {
	return s.orderDeletion(ctx, "st_", in.ID)
}

func (s recordingAPI) removeOfAccount(ctx context.Context, in *accountPath) (*deletionOrdered, error) {
	return s.orderDeletion(ctx, "tn_", in.Scope)
}

func (s recordingAPI) orderDeletion(ctx context.Context, kind, id string) (*deletionOrdered, error) {
	scope, err := s.ownScope(ctx, kind, id)
	if err != nil {
		return nil, err
	}
	order := s.store.Inventory().OrderDeletion
	switch kind { // these ids say nothing once they are gone
	case "rc_":
		about(ctx, "accounts", scope, "recordings", id)
	case "tl_":
		about(ctx, "accounts", scope, "timelines", id)
		order = s.store.Inventory().OrderTimelineDeletion
	}
	c := callerOf(ctx)
	ordered, err := order(ctx, now(), id, cmp.Or(c.operator.Name, c.scope))
	if errors.Is(err, store.ErrSharedRun) {
		return nil, problem(http.StatusConflict, store.ErrSharedRun.Error())
	}
	if err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	return &deletionOrdered{ordered}, nil
}

// accessChange opens or closes a recording, a timeline, or all those of a stream.
type accessChange struct {
	ID   string `path:"id" maxLength:"200"`
	Body struct {
		Public bool `json:"public" doc:"anybody may watch while the stream is public and has rewind"`
	}
}

func (s recordingAPI) changeRecording(ctx context.Context, in *accessChange) (*struct{}, error) {
	return nil, s.setPublic(ctx, "rc_", in, s.store.Inventory().SetPublic)
}

func (s recordingAPI) changeOfStream(ctx context.Context, in *accessChange) (*struct{}, error) {
	return nil, s.setPublic(ctx, "st_", in, s.store.Inventory().SetAllPublic)
}

func (s recordingAPI) setPublic(ctx context.Context, kind string, in *accessChange, set func(context.Context, time.Time, string, bool) error) error {
	if _, err := s.ownScope(ctx, kind, in.ID); err != nil {
		return err
	}
	switch err := set(ctx, now(), in.ID, in.Body.Public); {
	case errors.Is(err, store.ErrStillPrivate):
		return problem(http.StatusConflict, store.ErrStillPrivate.Error())
	case errors.Is(err, store.ErrSharedRun):
		return problem(http.StatusConflict, store.ErrSharedRun.Error())
	case errors.Is(err, store.ErrNotFound):
		return problem(http.StatusNotFound, "only the recordings of a stream that exists can be public")
	case err != nil:
		return err
	}
	s.docs.RefreshNow(ctx)
	return nil
}
