// Package inventory works out what an archive has to tell the control API about its recordings.
package inventory

import (
	"crypto/rand"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/recorder"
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
	told map[string]entry
	due  map[string]bool // to be reported
	open map[string]bool // the API takes the run, or its timeline, to go on
	// retell has the runs that were reported to an API that ignores timelines. They are due again once it has been upgraded.
	retell map[string]bool
}

// entry is what can change about a run in the API's lists.
type entry struct {
	apitypes.RunSummary
	parts []apitypes.TimelinePart
}

func (e entry) equal(o entry) bool {
	return e.RunSummary == o.RunSummary && slices.Equal(e.parts, o.parts)
}

func (e entry) isOpen() bool {
	return e.Live || slices.ContainsFunc(e.parts, func(p apitypes.TimelinePart) bool { return p.Open })
}

// Begin returns an epoch in which all runs are due.
func Begin(all []*store.Run) *Epoch {
	e := &Epoch{
		name: rand.Text(), runs: make(map[string]*store.Run), told: make(map[string]entry),
		due: make(map[string]bool), open: make(map[string]bool), retell: make(map[string]bool),
	}
	e.Scan(all)
	return e
}

func isLive(run *store.Run) bool { return !run.Ended() && !run.Provenance().Paused }

func describe(id string, run *store.Run) entry {
	s := apitypes.RunSummary{ID: id, Broadcast: strings.ToValidUTF8(run.Broadcast, "\uFFFD"), Run: run.ID, Live: isLive(run), First: run.Started().UTC(), Last: run.Started().UTC()}
	if e := run.Extent(); e.Bytes > 0 {
		s.First, s.Last, s.Bytes = time.UnixMilli(e.First).UTC(), time.UnixMilli(recorder.LastFrame(run)).UTC(), e.Bytes
	}
	return entry{s, partsOf(run, s)}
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
	} else if !e.told[id].equal(describe(id, run)) {
		e.due[id] = true
	}
}

// Gone notes that the store has no run of an ID.
func (e *Epoch) Gone(id string) {
	delete(e.runs, id)
	delete(e.open, id)
	delete(e.retell, id)
	e.due[id] = true
}

// Run returns the run of an ID; nil = there is none.
func (e *Epoch) Run(id string) *store.Run { return e.runs[id] }

// Behind reports whether another report is due at once.
func (e *Epoch) Behind() bool { return len(e.due) > 0 || !e.complete }

// review notices that a run has its first frames or its timeline, has ended, or can no longer be continued.
func (e *Epoch) review() {
	for id := range e.open {
		switch run, told := e.runs[id], e.told[id]; {
		case !isOpen(run): // the API must not learn this before it knows of a run that has continued the timeline
			e.Note(run)
			for _, other := range run.Siblings() {
				e.Note(other)
			}
		case !isLive(run) || told.Bytes == 0 || len(told.parts) == 0:
			e.Note(run)
		}
	}
}

// Report returns the next report.
func (e *Epoch) Report() apitypes.ArchiveReport {
	e.review()
	r := apitypes.ArchiveReport{Epoch: e.name, Seq: e.seq, Complete: !e.complete && len(e.due) <= apitypes.MaxReported}
	for id := range e.due {
		if len(r.Runs)+len(r.Gone) == apitypes.MaxReported {
			break
		}
		if run := e.runs[id]; run == nil {
			r.Gone = append(r.Gone, id)
		} else {
			now := describe(id, run)
			r.Runs = append(r.Runs, apitypes.ReportedRun{
				RunSummary: now.RunSummary, Timelines: now.parts, Started: run.Started().UTC(), Owner: apitypes.RunOwner(run.Provenance().Owner),
				OfTwin: run.Twin() != "",
			})
		}
	}
	return r
}

// Acknowledged notes that the API has taken the last report.
func (e *Epoch) Acknowledged(r apitypes.ArchiveReport, answer apitypes.ArchiveOrders) {
	e.seq, e.complete = answer.Seq, e.complete || r.Complete
	for _, id := range r.Gone {
		delete(e.due, id)
		delete(e.told, id)
	}
	for _, run := range r.Runs {
		delete(e.due, run.ID)
		told := entry{run.RunSummary, run.Timelines}
		e.told[run.ID] = told
		if told.isOpen() {
			e.open[run.ID] = true
		} else {
			delete(e.open, run.ID)
		}
		if !answer.Timelines {
			e.retell[run.ID] = true
		}
	}
	if answer.Timelines {
		maps.Copy(e.due, e.retell)
		clear(e.retell)
	}
}
