package server

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/clip"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/replay/position"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/token"
)

// authorise returns the broadcast that a request names, if the caller may rewind its run, or all runs if it names none.
// Otherwise it answers. Which runs are the caller's is up to readable.
func (s *Server) authorise(w http.ResponseWriter, r *http.Request) (broadcast string, grant auth.Grant, ok bool) {
	if broadcast, ok = s.name(w, r); !ok {
		return "", grant, false
	}
	id := r.URL.Query().Get("run")
	if id != "" && !replay.ValidRun(id) {
		s.refuse(w, http.StatusBadRequest, "run: want an id from the list of recordings")
		return "", grant, false
	}
	grant, err := s.gate.Recordings(r.Context(), httpgate.Token(r), broadcast, id)
	if err != nil && id == "" {
		if some, ok := s.gate.SomeRuns(r.Context(), httpgate.Token(r), broadcast); ok {
			grant, err = some, nil
		}
	}
	if err != nil {
		s.counts.refused.Add(1)
		s.gate.Refuse(w, err)
		return "", grant, false
	}
	httpserve.Claim(r, broadcast)
	return broadcast, grant, true
}

// authoriseClip is authorise that also accepts the token of a clip with a range or of a timeline, and returns its range. For other
// tokens that has no ends.
func (s *Server) authoriseClip(w http.ResponseWriter, r *http.Request) (broadcast string, grant auth.Grant, granted position.Range, ok bool) {
	if broadcast, ok = s.name(w, r); !ok {
		return "", grant, granted, false
	}
	grant, granted, ranged, err := s.rangeOf(r, broadcast)
	switch {
	case err != nil:
		s.counts.refused.Add(1)
		s.gate.Refuse(w, err)
		return "", grant, granted, false
	case ranged:
		httpserve.Claim(r, broadcast)
		return broadcast, grant, granted, true
	}
	broadcast, grant, ok = s.authorise(w, r)
	return broadcast, grant, position.Range{}, ok
}

// authoriseOpen is authorise that also accepts the token of a whole timeline, which an HLS server passes on. within is the ID of
// that timeline, and "" for other tokens.
func (s *Server) authoriseOpen(w http.ResponseWriter, r *http.Request) (broadcast string, grant auth.Grant, within string, ok bool) {
	if broadcast, ok = s.name(w, r); !ok {
		return "", grant, "", false
	}
	if t, err := s.gate.Timeline(r.Context(), httpgate.Token(r), broadcast); t.Whole() && err == nil {
		httpserve.Claim(r, broadcast)
		return broadcast, t.Grant, t.ID, true
	}
	broadcast, grant, ok = s.authorise(w, r)
	return broadcast, grant, "", ok
}

// owns reports whether a request comes from the owner of a broadcast's recordings: with a link that the control API has made for that,
// as a member of the cluster, or with the right to delete them.
func (s *Server) owns(r *http.Request, grant auth.Grant, broadcast string) bool {
	if grant.Scope != "" {
		return tokenid.IsClip(grant.TokenID) && tokenid.HasOffAir(grant.TokenID)
	}
	manager, err := s.gate.Manage(r.Context(), httpgate.Token(r), replay.Path(broadcast, r.URL.Query().Get("run")))
	return grant.Peer || err == nil && manager.MayPublish("")
}

// rangeOf is [httpgate.Gate.Range] for the run or the timeline that a request names.
func (s *Server) rangeOf(r *http.Request, broadcast string) (grant auth.Grant, granted position.Range, ok bool, err error) {
	query := r.URL.Query()
	if id := query.Get("timeline"); id != "" && query.Get("run") == "" {
		t, err := s.gate.Timeline(r.Context(), httpgate.Token(r), broadcast)
		return t.Grant, t.Range, t.ID == id, err
	}
	return s.gate.Range(r.Context(), httpgate.Token(r), broadcast, query.Get("run"))
}

// readable returns the runs of a broadcast that a grant may read, the oldest first.
func (s *Server) readable(grant auth.Grant, broadcast string) []*store.Run {
	return slices.DeleteFunc(s.store.Runs(broadcast), func(run *store.Run) bool { return !s.mayRead(grant, run) })
}

// mayRead reports whether a run whose path the patterns of a grant cover is open to it. A token of the control API reads what its
// stream has recorded, even under a name that has passed to another stream, and nothing else. A viewer's reads no run outside its span.
func (s *Server) mayRead(grant auth.Grant, run *store.Run) bool {
	if grant.Stream == "" {
		return true
	}
	if s.gate.Hides(grant, run.Broadcast, run.ID) {
		return false
	}
	owner, hasName := run.Provenance().Owner, s.gate.Reaches(grant, replay.Path(run.Broadcast, run.ID))
	if owner.ID == "" {
		return hasName && s.rules.Load().byName()
	}
	return owner.ID == tokenid.Stream(grant.TokenID) && (hasName || owner.Began != 0)
}

// guard returns a context for a download, which ends when its token is revoked or no longer reaches a run of its sources. Expiry does not
// end it: a long file can take more time than a viewer's token has.
func (s *Server) guard(r *http.Request, grant auth.Grant, sources []clip.Source) (_ context.Context, stop func()) {
	grant.Expires = time.Time{}
	return s.gate.Guard(r.Context(), httpgate.Unbounded(grant), func() bool {
		if grant.Scope == "" { // no scope file closes it, but its key can be removed
			_, err := s.gate.Below(r.Context(), httpgate.Token(r), grant.Root)
			no, refused := errors.AsType[*auth.Refusal](err)
			return refused && no.Code == string(token.UnknownKey)
		}
		hidden := func(run *store.Run) bool { return s.gate.Hides(grant, run.Broadcast, run.ID) }
		return slices.ContainsFunc(sources, func(source clip.Source) bool { return source.Has(hidden) })
	})
}

// withheld reports whether a run has to stay away from the relays, which would give it to whoever has its name now.
func (s *Server) withheld(run *store.Run) bool {
	known, owner := s.rules.Load(), run.Provenance().Owner.ID
	if known.byName() {
		return owner != "" && owner != share.Account(run.Broadcast) && s.settings.Load().Auth.ScopeFile != ""
	}
	rule, _ := known.rule(run.Broadcast)
	return !s.serving.Load() || rule.Owner.ID != cmp.Or(owner, share.Account(run.Broadcast))
}

// reviewReplays applies a change of owners.
func (s *Server) reviewReplays() {
	s.replays.Review()
	s.replays.Restore()
}
