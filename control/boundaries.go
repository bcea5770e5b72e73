package control

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ownership"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// slowHandover is the age at which a handover is reported to the operator.
const slowHandover = time.Minute

// boundaryWatcher completes handovers, and tells the operator where the boundaries between streams do not hold.
type boundaryWatcher struct{ *backend }

func (s boundaryWatcher) run(ctx context.Context) error {
	reissued, began := false, time.Now()
	for now := range timing.Ticks(ctx, sweepPeriod) {
		known := s.docs.Snapshot()
		if known == nil {
			continue
		}
		step, cancel := context.WithTimeout(ctx, storeTime)
		var err error
		switch {
		case !reissued && len(known.Nested()) > 0: // an earlier release may have sent this revision without boundaries
			err = s.store.Inventory().Reissue(step, now)
		case len(known.Handovers) > 0 && now.Sub(began) >= ownership.Settle: // agents have reported by then
			err = s.store.Inventory().SettleHandovers(step, now, s.enforcers.State(now).ScopeRev)
		}
		if cancel(); err != nil {
			s.log.Debug("handovers not settled", "err", err)
		}
		reissued = reissued || err == nil
		if warnings := strings.Join(s.advice(now), " "); warnings != "" {
			s.warn(now, "boundaries", warnings, "access to streams needs attention", "reason", warnings)
		}
	}
	return context.Cause(ctx)
}

// exposed returns the paths of the streams that the tokens of another open somewhere, by their ids.
func (s boundaryWatcher) exposed(now time.Time) map[string]string {
	if !s.enforcers.State(now).Outdated() {
		return nil
	}
	return s.docs.Snapshot().Nested()
}

// advice returns what the operator has to do, as sentences.
func (s boundaryWatcher) advice(now time.Time) (all []string) {
	known, state := s.docs.Snapshot(), s.enforcers.State(now)
	if known == nil {
		return nil
	}
	if exposed := s.exposed(now); len(exposed) > 0 {
		cure := "Upgrade the archives."
		if len(state.OldRelays) > 0 {
			cure = "Upgrade these relays and their agents: " + firstOf(state.OldRelays) + "."
		}
		all = append(all, fmt.Sprintf(`These streams are open to the tokens of the stream above them: %s. "moqmesh stream list" marks them. %s`,
			firstOf(slices.Collect(maps.Values(exposed))), cure))
	}
	if state.OldArchive {
		all = append(all, "An archive of 0.3.0 gives the recordings of a deleted stream to the next one of its name and to the stream above it. Its recordings are neither listed nor deleted until it is upgraded.")
	}
	var held []string
	for _, h := range known.Handovers {
		if now.Sub(h.At) >= slowHandover {
			held = append(held, h.Scope+"/"+h.Namespace)
		}
	}
	if len(held) > 0 {
		all = append(all, fmt.Sprintf(`These names have a new owner, who cannot rewind until every relay and archive knows: %s. "moqmesh recording archives" shows when archives last reported.`, firstOf(held)))
	}
	return all
}

// firstOf names the first few of a list, which it sorts.
func firstOf(names []string) string {
	const most = 10
	if slices.Sort(names); len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}

// errReservedName refuses tokens for a stream whose name an earlier release has accepted.
var errReservedName = problem(http.StatusConflict, "the name of this stream has the segment .rewind, which is reserved for recordings: create it under another name")

// awaitOpening holds back the first tokens of a stream until relays can tell it from the streams that have or had its names.
func awaitOpening(v store.Stream) {
	if wait := time.Until(v.Opens); wait <= ownership.Settle+maxSkew { // else a clock was set
		time.Sleep(wait)
	}
}
