package tracker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/live"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/source"
)

// Config says which relays there are.
type Config struct {
	FleetFile string   // "" = there is none
	Relays    []string // URLs that are offered without a fleet file
	Log       *slog.Logger
}

// Open reads the fleet file, if one is configured.
func Open(ctx context.Context, cfg Config) (*Tracker, error) {
	t := &Tracker{live: live.New(), readers: make(map[string]readerList), urls: make(map[string]string), clocks: make(map[string]*fleet.Drift)}
	for _, relay := range cfg.Relays {
		if r := (selection.Relay{URL: strings.TrimRight(relay, "/") + "/"}); !slices.Contains(t.standalone.Relays, r) {
			t.standalone.Relays = append(t.standalone.Relays, r)
		}
	}
	if cfg.FleetFile == "" {
		return t, nil
	}
	file, err := source.New(source.Config[*fleet.File]{
		Locations: []string{cfg.FleetFile}, Parse: source.One(fleet.Parse), Log: cfg.Log,
		Lines: source.Lines{Reloaded: "fleet file reloaded", Unreadable: "fleet file unreadable; keeping the last good one", Refused: "fleet file refused; keeping the last good one"},
	})
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(cfg.FleetFile); err != nil {
		return nil, fmt.Errorf("fleet: %w", err)
	}
	if err := file.Load(ctx); err != nil {
		if problems, ok := errors.AsType[fleet.Problems](err); ok {
			return nil, problems.In(cfg.FleetFile)
		}
		return nil, fmt.Errorf("fleet: %w", err)
	}
	t.file, t.changed = file, file.Changed() // before Get, so that no change is missed
	t.lastBeat = time.Now()
	t.fleet = fleet.NewState(t.lastBeat, file.Get())
	t.name(file.Get())
	return t, nil
}

// File returns the fleet file, which the caller keeps watched; nil = there is none.
func (t *Tracker) File() *source.Source[*fleet.File] { return t.file }

// Changed is closed when the fleet file has changed since Open or Replace. Both belong to one goroutine.
func (t *Tracker) Changed() <-chan struct{} { return t.changed }

// Replace puts the changed fleet file in use. It returns the file, and the alerts that this raises.
func (t *Tracker) Replace(now time.Time) (*fleet.File, []fleet.Alert) {
	t.changed = t.file.Changed()
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.mergeLocked(now)
}

// SetJoined replaces the relays that have joined with a ticket. Advance returns the alerts that this raises.
func (t *Tracker) SetJoined(now time.Time, joined []fleet.Joined) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet != nil && !slices.Equal(t.joined, joined) {
		t.joined = joined
		_, raised := t.mergeLocked(now)
		t.raised = append(t.raised, raised...)
	}
}

// Fleet returns the fleet file with the relays that have joined; nil = there is none.
func (t *Tracker) Fleet() *fleet.File { return t.merged.Load() }

// Silent returns the ids of the relays whose agents do not report, sorted.
func (t *Tracker) Silent() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.urls)), t.fleet.Reports)
}

func (t *Tracker) mergeLocked(now time.Time) (*fleet.File, []fleet.Alert) {
	f := t.file.Get().With(t.joined)
	all := t.fleet.Replace(now, f)
	t.name(f)
	t.live.Forget(now, func(node string) bool { return t.urls[node] != "" || isReader(node) })
	for _, node := range t.cordoned { // the node may be new in the file
		_ = t.fleet.Cordon(now, node, true)
	}
	return f, all
}

// name keeps the fleet, and indexes the nodes' URLs by id.
func (t *Tracker) name(f *fleet.File) {
	t.merged.Store(f)
	clear(t.urls)
	for _, r := range f.Regions {
		for _, n := range append([]fleet.Node{r.Origin}, r.Edges...) {
			t.urls[n.ID] = n.URL
		}
	}
}

// FileError returns why the newest fleet file is not in use; nil = it is, or there is none.
func (t *Tracker) FileError() error {
	if t.file == nil {
		return nil
	}
	is := t.file.Status()
	if found, ok := errors.AsType[fleet.Problems](is.Err); ok {
		return found.In(is.From)
	}
	return is.Err
}

// refused returns the errors in the newest fleet file, one on each line; nil = it is in use.
func (t *Tracker) refused() []string {
	if err := t.FileError(); err != nil {
		return strings.Split(err.Error(), "\n")
	}
	return nil
}
