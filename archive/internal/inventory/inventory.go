// Package inventory works out what an archive has to tell the control API about its recordings.
package inventory

import (
	"crypto/rand"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// Epoch is what the control API has been told since the archive last began to name all its runs. One goroutine owns it.
type Epoch struct {
	name     string
	seq      int64
	complete bool

	runs map[string]*store.Run // by ID
	told map[string]apitypes.RunSummary
	due  map[string]bool // to be reported
	live map[string]bool // as far as the API knows
}

// Begin returns an epoch in which all runs are due.
func Begin(all []*store.Run) *Epoch {
	e := &Epoch{
		name: rand.Text(), runs: make(map[string]*store.Run), told: make(map[string]apitypes.RunSummary),
		due: make(map[string]bool), live: make(map[string]bool),
	}
	e.Scan(all)
	return e
}

func isLive(run *store.Run) bool { return !run.Ended() && !run.Provenance().Paused }

func summary(id string, run *store.Run) apitypes.RunSummary {
	s := apitypes.RunSummary{ID: id, Broadcast: strings.ToValidUTF8(run.Broadcast, "\uFFFD"), Run: run.ID, Live: isLive(run), First: run.Started().UTC(), Last: run.Started().UTC()}
	if e := run.Extent(); e.Bytes > 0 {
		s.First, s.Last, s.Bytes = time.UnixMilli(e.First).UTC(), time.UnixMilli(e.Last).UTC(), e.Bytes
	}
	return s
}

// Scan compares all runs of the store with what the API knows.
func (e *Epoch) Scan(all []*store.Run) {
	before := e.runs
	e.runs = make(map[string]*store.Run, len(all))
	for _, run := range all {
		e.Note(run)
	}
	for id := range before {
		if e.runs[id] == nil {
			e.Gone(id)
		}
	}
}

// Note compares one run.
func (e *Epoch) Note(run *store.Run) {
	id := replay.RecordingID(run.Broadcast, run.ID)
	if e.runs[id] = run; run.Deleted() {
		e.Gone(id)
	} else if e.told[id] != summary(id, run) {
		e.due[id] = true
	}
}

// Gone notes that the store has no run of an ID.
func (e *Epoch) Gone(id string) {
	delete(e.runs, id)
	delete(e.live, id)
	e.due[id] = true
}

// Run returns the run of an ID; nil = there is none.
func (e *Epoch) Run(id string) *store.Run { return e.runs[id] }

// Behind reports whether another report is due at once.
func (e *Epoch) Behind() bool { return len(e.due) > 0 || !e.complete }

// Report returns the next report. It notices by itself that a run has its first frames, or has ended.
func (e *Epoch) Report() apitypes.ArchiveReport {
	for id := range e.live {
		if run := e.runs[id]; !isLive(run) || e.told[id].Bytes == 0 {
			e.Note(run)
		}
	}
	r := apitypes.ArchiveReport{Epoch: e.name, Seq: e.seq, Complete: !e.complete && len(e.due) <= apitypes.MaxReported}
	for id := range e.due {
		if len(r.Runs)+len(r.Gone) == apitypes.MaxReported {
			break
		}
		if run := e.runs[id]; run == nil {
			r.Gone = append(r.Gone, id)
		} else {
			r.Runs = append(r.Runs, apitypes.ReportedRun{RunSummary: summary(id, run), Started: run.Started().UTC(), Owner: apitypes.RunOwner(run.Provenance().Owner)})
		}
	}
	return r
}

// Acknowledged notes that the API has taken the last report.
func (e *Epoch) Acknowledged(r apitypes.ArchiveReport, seq int64) {
	e.seq, e.complete = seq, e.complete || r.Complete
	for _, id := range r.Gone {
		delete(e.due, id)
		delete(e.told, id)
	}
	for _, run := range r.Runs {
		delete(e.due, run.ID)
		if e.told[run.ID], e.live[run.ID] = run.RunSummary, true; !run.Live {
			delete(e.live, run.ID)
		}
	}
}
