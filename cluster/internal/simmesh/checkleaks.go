package simmesh

import (
	"fmt"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// checkLeaks removes the viewers and then the publishers. Relays have to forget both.
func (j *judge) checkLeaks() {
	j.trace("viewers leave")
	for _, v := range j.viewers {
		v.disconnect()
	}
	j.advance(2 * time.Second)
	if !j.await(time.Minute, func() bool { return len(j.subscriptions()) == 0 }) {
		j.fail(LeakedSubscription, "%v, a minute after the last viewer left", j.subscriptions())
	}
	j.trace("publishers leave")
	for _, p := range j.publishers {
		p.disconnect()
	}
	j.advance(2 * time.Second)
	if !j.await(18*time.Second, func() bool { return len(j.relaysWithRoutes()) == 0 }) {
		j.fail(LeakedRoute, "%v have routes, 20 s after the last publisher left", j.relaysWithRoutes())
	}
	j.checkHeap()
	if !j.suppliesTracks() {
		return
	}
	j.advance(time.Minute)
	if j.suppliesTracks() {
		j.fail(LeakedTrack, "a track is open, a minute after the last publisher left")
	}
}

func (j *judge) relaysWithRoutes() (names []string) {
	for _, r := range j.aliveRelays() {
		known := func(path string) bool { return len(r.origin.Explain(path)) > 0 }
		if known(unwatched) || slices.ContainsFunc(j.paths, known) {
			names = append(names, r.name)
		}
	}
	return names
}

// runs numbers the runs of this process, which may overlap.
var runs atomic.Uint64

// labelGoroutines marks the goroutines that are started from now on as those of this run.
func (j *judge) labelGoroutines() {
	j.label = fmt.Sprint("run-", runs.Add(1))
	pprof.SetGoroutineLabels(pprof.WithLabels(j.m.t.Context(), pprof.Labels("judge", j.label)))
}

// suppliesTracks reports whether a goroutine of this run feeds a track from a session. Counters miss those that have
// no subscription at the moment.
func (j *judge) suppliesTracks() bool {
	var profile strings.Builder
	j.m.check(pprof.Lookup("goroutine").WriteTo(&profile, 1))
	return slices.ContainsFunc(strings.Split(profile.String(), "\n\n"), func(stack string) bool {
		return strings.Contains(stack, strconv.Quote(j.label)) && strings.Contains(stack, "/ingress.Supply+")
	})
}
