package server

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// deleteRuns deletes runs on purpose and withdraws their replays. by is for the log.
func (s *Server) deleteRuns(ctx context.Context, runs []*store.Run, by string) (err error) {
	s.notes.deleting(time.Now(), runs)
	for _, run := range runs {
		err = errors.Join(err, s.store.Delete(ctx, run, by))
		s.tell(run)
	}
	s.replays.Review()
	return err
}

// selected returns the runs that a request to delete names. It has to say which: a parameter that is mistyped or empty must not
// mean all.
func (s *Server) selected(name string, query url.Values) (runs []*store.Run, ok bool) {
	query.Del("jwt")
	switch id, all := query["run"], query["all"]; {
	case len(query) != 1 || name == "":
	case len(id) == 1 && replay.ValidRun(id[0]):
		return slices.DeleteFunc(s.store.Runs(name), func(r *store.Run) bool { return r.ID != id[0] }), true
	case slices.Equal(all, []string{"runs"}):
		return s.store.Runs(name), true
	case slices.Equal(all, []string{"below"}):
		return s.store.Below(name), true
	}
	return nil, false
}

// remove deletes the runs that a request names, as far as its token may publish their replays.
func (s *Server) remove(w http.ResponseWriter, r *http.Request) {
	name, ok := s.name(w, r)
	if !ok {
		return
	}
	grant, err := s.gate.Manage(r.Context(), httpgate.Token(r), name)
	if err != nil {
		s.counts.refused.Add(1)
		s.gate.Refuse(w, err)
		return
	}
	if s.settings.Load().API.URL != "" && strings.HasPrefix(name, apitypes.ScopePrefix) {
		s.refuse(w, http.StatusForbidden, `the recordings of accounts are deleted through the control API, which audits that: use "moqmesh recording delete"`)
		return
	}
	runs, ok := s.selected(name, r.URL.Query())
	if !ok {
		s.refuse(w, http.StatusBadRequest, "want a name, and one of the parameters run=ID, all=runs and all=below")
		return
	}
	runs = slices.DeleteFunc(runs, func(run *store.Run) bool {
		relative, _ := wire.TrimPathPrefix(replay.Path(run.Broadcast, run.ID), name)
		return !grant.MayPublish(relative)
	})
	if len(runs) == 0 {
		s.refuse(w, http.StatusNotFound, "no such recording, or none that this token may delete")
		return
	}
	deleted := apitypes.DeletedRecordings{Runs: int64(len(runs))}
	for _, run := range runs {
		deleted.Bytes += run.Size()
	}
	if s.deleteRuns(r.Context(), runs, grant.Subject+" from "+r.RemoteAddr) != nil { // the store has logged it
		s.refuse(w, http.StatusServiceUnavailable, "not all recordings could be deleted; try again")
		return
	}
	answer(w, deleted)
}
