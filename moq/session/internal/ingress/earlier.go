package ingress

import (
	"context"
	"math"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

const (
	// mostEarlier is how many groups before the start of a subscription are fetched at most.
	mostEarlier = 512
	// mostAbsent is how many of them in a row the peer can lack before we stop: it will not have
	// older ones either.
	mostAbsent = 4
)

// FetchEarlier fetches the groups from the one that a reader named up to the first one that
// arrived, once. Such a reader comes from another relay and needs the group after its last one, or
// the rest of it. Our subscription may have started slightly too late for that, or for others who
// read the track here, and peers do not send older groups when a subscription is updated.
//
// run starts a goroutine. breakOff ends a group that could not be fetched, and returns whether the
// session has ended.
func (k *Intake[S]) FetchEarlier(ctx context.Context, w *moq.TrackWriter, named moq.Limit, run func(func()), fetch func(*moq.GroupWriter) error, breakOff func(Breakable, error) (cut bool)) {
	from, first, missing := k.missing(named)
	if missing {
		run(func() { fetchEarlier(ctx, w, from, first, fetch, breakOff) })
	}
}

// missing returns the range from the named group up to, but not including, the first one that
// arrived. ok is true only once.
func (k *Intake[S]) missing(named moq.Limit) (from, first uint64, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.earlier || k.lowest == math.MaxUint64 || !named.Set || named.V >= min(k.lowest, k.Floor) {
		return 0, 0, false
	}
	k.earlier = true
	return named.V, k.lowest, true
}

// fetchEarlier starts with the group that the reader needs next, and continues with the newest
// ones. Groups are requested one by one, so that a relay that lacks one can request it from the
// next.
func fetchEarlier(ctx context.Context, w *moq.TrackWriter, from, first uint64, fetch func(*moq.GroupWriter) error, breakOff func(Breakable, error) (cut bool)) {
	sparse := w.Track().HasUnused()
	if !sparse {
		from = max(from, first-min(first, mostEarlier))
	}
	for sequence, absent, n := from, 0, 0; absent < mostAbsent && n < mostEarlier; n++ {
		now, _ := w.Demand()
		if now.Subscribers == 0 {
			return
		}
		if w.Track().HasObjects() {
			if absent++; len(w.Track().Sequences(sequence, sequence)) > 0 || restore(ctx, w, sequence, now.Priority) == nil {
				absent = 0
			}
		} else if g, err := w.Group(sequence); err != nil {
			// it has arrived in the meantime
		} else if err = fetch(g); err == nil {
			absent = 0
		} else if absent++; breakOff(g, err) {
			return
		}
		if sequence == from {
			sequence = first
		}
		// Where nothing is declared below a group of a sparse track, the number of the one before is anybody's guess.
		unused, declared := w.Track().UnusedAt(sequence - 1)
		if declared {
			sequence = unused.First
		}
		if sequence <= from+1 || sparse && !declared {
			return
		}
		sequence--
	}
}

// FirstGroupWait is how long a subscription's first group may be on its way. Before that, MissesNewest means nothing.
const FirstGroupWait = time.Second

// MissesNewest reports whether to subscribe again because a reader has come who wants the newest group. A subscription
// that began at a named group and has brought nothing may lie beyond that, and on a quiet track it would stay so.
func (k *Intake[S]) MissesNewest(want moq.Demand) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	named := k.Floor != LiveEdge && k.Floor > 0
	return named && k.lowest == math.MaxUint64 && want.Subscribers > 0 && want.Start.Kind != moq.StartAt
}
