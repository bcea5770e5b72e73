package server

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/recorder"
	"github.com/moqmesh/moqmesh/archive/internal/replays"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/moq/wire"
)

const (
	// pageSize is how many recordings a response lists.
	pageSize = 1000
	// listedGaps is how many gaps of each track it shows.
	listedGaps = 20
)

func (s *Server) publicHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /recordings", s.list)
	mux.HandleFunc("GET /recordings/{name...}", s.list)
	mux.HandleFunc("DELETE /recordings/{name...}", s.remove)
	// The mux would redirect these to the form with a slash, and out of the path of a proxy.
	mux.HandleFunc("/open", http.NotFound)
	mux.HandleFunc("/clip", http.NotFound)
	mux.HandleFunc("POST /open/{name...}", s.open)
	mux.HandleFunc("GET /clip/{name...}", s.clip)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(apitypes.ArchiveHeader, "1")
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		if !httpgate.CORS(w, r, "GET, HEAD, POST, DELETE") {
			mux.ServeHTTP(w, r)
		}
	})
}

// refuse answers with an error of the request, and counts it.
func (s *Server) refuse(w http.ResponseWriter, status int, text string) {
	s.counts.refused.Add(1)
	if status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "5")
	}
	http.Error(w, text, status)
}

func answer(w http.ResponseWriter, document any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(document) // it fails if the client has gone
}

// name returns the broadcast or prefix in the path of a request, or answers that there is none.
func (s *Server) name(w http.ResponseWriter, r *http.Request) (name string, ok bool) {
	name, err := wire.ParsePath(r.PathValue("name"))
	switch {
	case err != nil:
		s.refuse(w, http.StatusBadRequest, "name: "+err.Error())
	case replay.Within(name):
		s.refuse(w, http.StatusBadRequest, "name: want that of the live broadcast, and the run as the parameter run")
	default:
		return name, true
	}
	return "", false
}

// list answers with the recordings at and below a name that the caller may rewind.
func (s *Server) list(w http.ResponseWriter, r *http.Request) {
	prefix, ok := s.name(w, r)
	if !ok {
		return
	}
	grant, err := s.gate.Below(r.Context(), httpgate.Token(r), prefix)
	if err != nil {
		s.counts.refused.Add(1)
		s.gate.Refuse(w, err)
		return
	}
	httpserve.Claim(r, cmp.Or(grant.Scope, prefix))
	runs := after(s.store.Below(prefix), r.URL.Query().Get("after"))
	page := apitypes.Recordings{Recordings: []apitypes.Recording{}}
	for _, run := range runs {
		relative, _ := wire.TrimPathPrefix(replay.Path(run.Broadcast, run.ID), prefix)
		if !httpgate.Unbounded(grant).MaySubscribe(relative) || !s.mayRead(grant, run) {
			continue
		}
		if len(page.Recordings) == pageSize {
			page.Next = page.Recordings[pageSize-1].Path
			break
		}
		if entry := describe(run); entry.Bytes > 0 {
			page.Recordings = append(page.Recordings, entry)
		}
	}
	answer(w, page)
}

// after returns the runs that follow the one with a path. If that has been deleted, its broadcast is listed from the start.
func after(runs []*store.Run, path string) []*store.Run {
	broadcast, id, ok := replay.Split(path)
	if !ok {
		return runs
	}
	first, _ := slices.BinarySearchFunc(runs, broadcast, func(r *store.Run, name string) int { return strings.Compare(r.Broadcast, name) })
	runs = runs[first:]
	return runs[1+slices.IndexFunc(runs, func(r *store.Run) bool { return r.Broadcast == broadcast && r.ID == id }):]
}

func describe(run *store.Run) apitypes.Recording {
	e := run.Extent()
	entry := apitypes.Recording{
		Broadcast: run.Broadcast, Run: run.ID, Path: replay.Path(run.Broadcast, run.ID), Live: !run.Ended(),
		First: time.UnixMilli(e.First).UTC(), Last: time.UnixMilli(recorder.LastFrame(run)).UTC(), Bytes: e.Bytes, Unreadable: run.Unreadable(),
	}
	if from, to, ok := run.Span(); ok {
		zero := run.Zero()
		entry.From, entry.To = (from - zero).Round(time.Millisecond).Seconds(), (to - zero).Round(time.Millisecond).Seconds()
	}
	for _, t := range run.Tracks() {
		e, gaps := t.Extent(), t.Gaps()
		track := apitypes.RecordedTrack{Name: t.Name, Kind: t.Format().Kind, Groups: e.Groups, Bytes: e.Bytes}
		for _, g := range gaps[max(len(gaps)-listedGaps, 0):] {
			track.Gaps = append(track.Gaps, [2]uint64{g.From, g.To})
		}
		entry.Tracks = append(entry.Tracks, track)
	}
	return entry
}

// maxOpenedRuns bounds the runs of a timeline that one request opens, which leaves room for the account's other shows.
const maxOpenedRuns = replays.MaxEnded / 2

// open has a run announced at the relays, or all runs of a timeline, by default the newest.
func (s *Server) open(w http.ResponseWriter, r *http.Request) {
	broadcast, grant, within, ok := s.authoriseOpen(w, r)
	if !ok {
		return
	}
	id, named := r.URL.Query().Get("run"), r.URL.Query().Get("timeline")
	runs := slices.DeleteFunc(s.readable(grant, broadcast), func(run *store.Run) bool {
		return id != "" && run.ID != id || named != "" && run.TimelineID() != named || within != "" && run.TimelineID() != within
	})
	run := cmp.Or(store.Newest(slices.DeleteFunc(slices.Clone(runs), s.withheld)), store.Newest(runs))
	if run == nil {
		s.refuse(w, http.StatusNotFound, "no such recording")
		return
	}
	path, err := s.replays.Open(run)
	if errors.Is(err, replays.ErrWithheld) {
		s.refuse(w, http.StatusNotFound, err.Error())
		return
	} else if err != nil {
		s.refuse(w, http.StatusServiceUnavailable, err.Error())
		return
	}
	runs = slices.DeleteFunc(runs, func(other *store.Run) bool { return other == run || other.TimelineID() != run.TimelineID() })
	for _, earlier := range runs[max(len(runs)-maxOpenedRuns, 0):] {
		_, _ = s.replays.Open(earlier) // a refusal is counted, and players skip the run
	}
	answer(w, apitypes.OpenRecording{Path: path, Run: run.ID})
}
