package control

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	// rewindersPeriod is the interval at which all tokens at members are checked again. New ones are checked at once.
	rewindersPeriod = time.Minute
	// memberReplayLife is how long members may carry a stream's replays after a check has found a viewer who may rewind it.
	memberReplayLife = 3 * rewindersPeriod
)

// rewinderWatcher decides which replays the relays that have joined may carry. They have no right to recordings of their own, so
// they get only those that a viewer at one of them may watch. The proof is the id of that viewer's token, which nobody can guess.
// Every instance does this: allowing a stream twice does no harm.
type rewinderWatcher struct {
	store   *store.Store
	docs    *agentdocs.Cache
	tracker *tracker.Tracker
	warn    warnFunc

	checked map[string]bool // ids of tokens
	since   time.Time       // when checked was last emptied
}

// run watches until ctx ends.
func (s *rewinderWatcher) run(ctx context.Context) error {
	for now := range timing.Ticks(ctx, sweepPeriod) {
		if !s.docs.Up() {
			continue
		}
		if err := s.round(ctx, now); err != nil && ctx.Err() == nil {
			s.since = time.Time{}
			s.warn(now, "member replays", "", "viewers at members may be unable to rewind", "err", err)
		}
	}
	return context.Cause(ctx)
}

func (s *rewinderWatcher) round(ctx context.Context, now time.Time) error {
	known := s.docs.Snapshot()
	due := now.Sub(s.since) >= rewindersPeriod
	if due {
		s.checked, s.since = make(map[string]bool), now
	}
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	tokens, err := s.store.ValidTokens(ctx, now, s.unchecked(known))
	if err != nil {
		return err
	}
	found := make(map[store.Rewinders]bool)
	for _, t := range tokens {
		found[store.Rewinders{Stream: t.Stream, Anonymous: store.Anonymous(t.Subject)}] = true
	}
	if !due {
		for _, allowed := range known.MemberReplays {
			delete(found, allowed.Rewinders)
		}
	}
	if len(found) == 0 && (!due || len(known.MemberReplays) == 0) {
		return nil
	}
	if err := s.store.AllowMemberReplays(ctx, now, now.Add(memberReplayLife), slices.Collect(maps.Keys(found))); err != nil {
		return err
	}
	s.docs.RefreshNow(ctx)
	return nil
}

// unchecked returns the ids that members report of viewers who may rewind, except those that it has returned before.
func (s *rewinderWatcher) unchecked(known *agentdocs.Snapshot) (ids []string) {
	members := make(map[string]bool)
	for _, m := range known.Members {
		if !m.Removed {
			members[m.ID] = true
		}
	}
	if len(members) == 0 {
		return nil
	}
	rewound := known.StreamsWithRewind()
	s.tracker.EachSession(func(id string, nodes []string) {
		if s.checked[id] || !slices.ContainsFunc(nodes, func(node string) bool { return members[node] }) {
			return
		}
		if !tokenid.IsPublisher(id) && !tokenid.IsClip(id) && (rewound[tokenid.Stream(id)] || tokenid.HasRewind(id) || tokenid.Show(id) != "") {
			s.checked[id], ids = true, append(ids, id)
		}
	})
	return ids
}
