// Package services follows the ingests, archives, HLS servers and transcoders of a fleet.
//
// A service reports to any one instance of the control API. Each instance saves what it has heard once a second, and reads what
// the others have saved, so all know every service, also after a restart. Silence is measured by the reader's own clock, from when
// it saw a report change. The package does no IO and reads no clock.
package services

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// MaxServices bounds the services of a fleet.
const MaxServices = 1000

// Record is what the store has about a service.
type Record struct {
	ID string
	apitypes.ServiceReport
	Seen    time.Time // of the report, in whole milliseconds; zero in news that has only Refused
	Refused time.Time // when its key was refused after that; zero = never
	Listed  time.Time // of its last report with tokens; set by the store
}

// Registry has the services that an instance knows. It is safe for concurrent use.
type Registry struct {
	mu      sync.Mutex // guards what follows
	entries map[string]*entry
	news    map[string]Record // not saved yet
	loaded  bool              // the store has been read
}

// NewRegistry returns a registry without services.
func NewRegistry() *Registry {
	return &Registry{entries: make(map[string]*entry), news: make(map[string]Record)}
}

// ErrFull refuses one service too many.
var ErrFull = fmt.Errorf("the fleet has %d services already: forget those that are gone", MaxServices)

// Report takes the report of a service. It fails if there is no room, or if another kind of service is using the id.
func (r *Registry) Report(now time.Time, id string, report apitypes.ServiceReport) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch e := r.entries[id]; {
	case e == nil && len(r.entries) >= MaxServices:
		return ErrFull
	case e == nil:
		r.entries[id] = new(entry)
	case e.Kind != report.Kind && !e.silent(now):
		return fmt.Errorf("%s is the id of another service (%s): change member.id", id, e.Kind)
	}
	if report.Tokens == nil { // only some reports have the list, and one that has may not be saved yet
		report.Tokens = r.news[id].Tokens
	}
	r.news[id] = Record{ID: id, ServiceReport: report, Seen: now.Truncate(time.Millisecond)}
	r.entries[id].hear(now, r.news[id])
	return nil
}

// Refuse notes a report with a wrong key. Anybody can send one, so it only changes the reason given for a silent service.
func (r *Registry) Refuse(now time.Time, id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, waits := r.news[id]; !waits && r.entries[id] != nil {
		r.news[id] = Record{ID: id, Refused: now}
	}
}

// News returns what is to be saved, ordered by id, and forgets it. If saving fails, the next reports make up for it.
func (r *Registry) News() []Record {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer clear(r.news)
	return slices.SortedFunc(maps.Values(r.news), func(a, b Record) int { return cmp.Compare(a.ID, b.ID) })
}

// Merge takes all that the store has, after the news was saved. Services that it lacks have been forgotten.
func (r *Registry) Merge(now time.Time, saved []Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	newer := func(id string) bool { return !r.news[id].Seen.IsZero() }
	kept := make(map[string]bool, len(saved))
	for _, record := range saved {
		kept[record.ID] = true
		switch e := r.entries[record.ID]; {
		case e == nil:
			r.entries[record.ID] = &entry{Record: record, heard: now, recalled: !r.loaded}
		case newer(record.ID):
		case !record.Seen.Equal(e.Seen):
			e.hear(now, record)
		default:
			e.Refused = record.Refused
		}
	}
	maps.DeleteFunc(r.entries, func(id string, _ *entry) bool { return !kept[id] && !newer(id) })
	r.loaded = true
}

// Excuse says that reports could not reach this instance from a time until now. Services that were reporting get time to do so again.
func (r *Registry) Excuse(from, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.entries {
		if !e.silent(from) {
			e.heard = now
		}
	}
}

// RecallDown takes the active alerts. A service that they name, and that has not reported since this instance started, is down at
// once. Otherwise a restarted instance would give the addresses of a lost machine to customers, while the others do not.
// Alerts from before the store was restored say nothing about the present.
func (r *Registry) RecallDown(now time.Time, active []fleet.Alert, restored time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range active {
		if e := r.entries[a.Node]; e != nil && e.recalled && a.Type == fleet.ServiceDown && !predatesRestore(a, restored) {
			e.heard = now.Add(-DownAfter)
		}
	}
}

// Compare notes which services lack the newest scope file or rules.
func (r *Registry) Compare(now time.Time, scopeRev, rulesRev uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.entries {
		e.scope.compare(now, e.ScopeRev, scopeRev)
		e.rules.compare(now, e.RulesRev, rulesRev)
	}
}

// ForgetLag says that no service is behind, since there is nothing to compare them with.
func (r *Registry) ForgetLag() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.entries {
		e.scope, e.rules = lag{}, lag{}
	}
}

// Region returns that of a service; "" = unknown.
func (r *Registry) Region(id string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return cmp.Or(r.entries[id], new(entry)).Region
}

// States returns all services, ordered by id. Their maps and slices must not be changed.
func (r *Registry) States(now time.Time) (all States) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(r.entries)) {
		all = append(all, r.entries[id].state(now))
	}
	return all
}
