package control

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/ownership"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	// slowHandover is the age at which a handover is reported to the operator.
	slowHandover = time.Minute
	// reportsDue is how long a change takes to reach a working relay, and the relay's report to come back.
	reportsDue = 2 * ownership.Settle
)

// boundaryWatcher completes handovers, and tells the operator where the boundaries between streams do not hold.
type boundaryWatcher struct {
	store     *store.Store
	docs      *agentdocs.Cache
	enforcers *agentdocs.Enforcers
	log       *slog.Logger
	warn      warnFunc
}

func (s boundaryWatcher) run(ctx context.Context) error {
	reissued, began := false, time.Now()
	for now := range timing.Ticks(ctx, sweepPeriod) {
		known := s.docs.Snapshot()
		if known == nil {
			continue
		}
		s.enforcers.ForgetRemoved(known)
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
	all = append(all, s.laggingRelays(now, known.Handovers)...)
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

// laggingRelays returns advice if relays are overdue with handovers.
func (s boundaryWatcher) laggingRelays(now time.Time, handovers []ownership.Handover) []string {
	var names []string
	var rev uint64
	for _, h := range handovers {
		if h.Pending && now.Sub(h.At) >= reportsDue {
			names, rev = append(names, h.Scope+"/"+h.Namespace), max(rev, h.Rev)
		}
	}
	nodes := s.enforcers.Behind(now, rev)
	if len(nodes) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("These relays lack the newest scope file: %s. There the former owners can still use these names: %s. Repair their agents, or stop the relays.",
		firstOf(nodes), firstOf(names))}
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

// errHandover refuses tokens while a relay still lets the publishers and viewers of a deleted stream use its name.
var errHandover = &Problem{
	Title: http.StatusText(http.StatusServiceUnavailable), Status: http.StatusServiceUnavailable, retry: 5,
	Code:   string(codeUnavailable),
	Detail: "a relay does not know yet that the previous stream of this name was deleted: try again, or use another name",
}

// awaitOpening holds back the first tokens of a stream until relays can tell it from the streams that have or had its names.
func (s signer) awaitOpening(v store.Stream) error {
	if wait := time.Until(v.Opens); wait <= ownership.Settle+maxSkew { // else a clock was set
		time.Sleep(wait)
	}
	for {
		if open, err := s.checkOpening(v); open || err != nil {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// checkOpening reports whether all relays have closed the tokens of a stream's predecessor. It fails if their reports are overdue.
func (s signer) checkOpening(v store.Stream) (open bool, err error) {
	rev := s.docs.Snapshot().PredecessorRev(v.Scope, v.Namespace)
	if rev == 0 || len(s.enforcers.Behind(time.Now(), rev)) == 0 {
		return true, nil
	}
	if time.Since(v.Created).Abs() >= reportsDue {
		return false, errHandover
	}
	return false, nil
}
