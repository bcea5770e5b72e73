package simmesh

import (
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/internal/route"
)

const (
	// resubscribeTime is the longest pause of a client between two attempts, and so the grace for a new path.
	resubscribeTime = 5 * time.Second
	// stallTimeout is how long a viewer may wait after a fault that leaves it a healthy path.
	stallTimeout = 3 * time.Second
	// unfedTimeout is how long it may wait when routes change in a mesh without faults.
	unfedTimeout = time.Second
	// A frame must arrive if one path is healthy from coverBefore before it is sent until coverAfter after.
	coverBefore, coverAfter = 4 * time.Second, 6 * time.Second
)

func (j *judge) checkDelivery(d delivery) {
	v, r := d.viewer, d.reader
	if d.frame == nil {
		j.trace("%s ends: %v", v.label(r), d.err)
		r.ended, r.exited, r.ends = true, d.final, append(r.ends, d)
		if d.final {
			j.fail(Exit, "the client gives up on %s: %v", v.label(r), d.err)
		}
		return
	}
	j.verdict.Frames++
	before := *r
	if failed := r.take(d.at, *d.frame); failed != "" {
		j.fail(failed, "%s: frame %d/%d follows %d/%d", v.label(r),
			d.frame.Group, d.frame.Index, before.frame/r.groupSize, before.frame%r.groupSize)
	}
	if r.name != simscript.Video {
		return
	}
	if n := r.number(*d.frame); r.publisher == 0 && n >= 0 {
		r.delays[n] = d.at - j.publishers[0].sentAt(r.trackID, n)
	}
	gap := d.at - before.last
	if before.publisher != nobody {
		j.verdict.Gap = max(j.verdict.Gap, gap)
	}
	if before.publisher != r.publisher || gap > r.interval+2*sampleEvery {
		j.trace("%s: frame %d of P%d, after %s", v.label(r), r.frame, r.publisher, seconds(gap))
	}
}

// updateReach notes which publishers each viewer could get.
func (j *judge) updateReach() {
	for _, v := range j.viewers {
		v.reachable = v.reachable[:0]
	}
	for _, p := range j.publishers {
		paths := j.healthyPaths(p)
		for _, v := range j.viewers {
			since, ok := paths[v.relay()]
			if !ok {
				since = never
			}
			v.reachable = append(v.reachable, max(since, v.healthySince[v.relay()]))
			v.covered[v.reachable[0]] = j.now()
		}
	}
}

// waitingSince returns since when a track has lacked a frame that the network could deliver; never or later if it does
// not. Any publisher will do for video and audio. Quiet tracks have to follow the video's.
func (j *judge) waitingSince(v *scriptViewer, r *reader) time.Duration {
	video := v.video(r.path)
	switch {
	case r.exited || len(v.reachable) == 0:
		return never
	case r.continuous():
		return max(r.last+r.interval, slices.Min(v.reachable)+resubscribeTime)
	case video.publisher == nobody:
		return never
	}
	p := j.publishers[video.publisher]
	return max(r.last, video.since, p.sentAt(r.trackID, r.next(p.index)), v.reachable[p.index]+resubscribeTime)
}

// faultlessSince returns since when no fault has had an effect anywhere.
func (j *judge) faultlessSince() time.Duration {
	badLink := func(l *scriptLink) bool { return len(l.faults) > 0 }
	if slices.ContainsFunc(j.links, badLink) || j.uplinkImpaired() {
		return never
	}
	return max(j.lastFault, j.lastRepair) + longestRecovery
}

func (j *judge) checkViewers() {
	now, faultless, timeout := j.now(), j.faultlessSince(), j.settings.Duration("stall", stallTimeout)
	for _, v := range j.viewers {
		for _, r := range v.readers {
			since := j.waitingSince(v, r)
			if now-max(since, j.lastFault, j.settled()) > timeout {
				j.fail(Stall, "%s has had no frame since %s, despite a healthy path", v.label(r), seconds(r.last))
			}
			if now-max(since, faultless) > unfedTimeout {
				j.fail(Unfed, "%s has had no frame since %s, in a mesh without faults", v.label(r), seconds(r.last))
			}
			if len(j.publishers) == 1 { // a change of publisher ends subscriptions and skips frames
				j.checkContinuity(v, r)
			}
		}
	}
}

// checkContinuity judges skipped frames and ended subscriptions, once it is known whether a fault explains them.
func (j *judge) checkContinuity(v *scriptViewer, r *reader) {
	known := j.now() - coverAfter
	for ; len(r.skipped) > 0; r.skipped = r.skipped[1:] {
		frame := r.skipped[0]
		sent := j.publishers[0].sentAt(r.trackID, frame)
		if sent > known {
			break
		}
		if !r.seen[frame] && v.hadPath(sent) && !j.settling(sent) {
			j.fail(Lost, "%s never got frame %d, sent at %s", v.label(r), frame, seconds(sent))
		}
	}
	for ; len(r.ends) > 0 && r.ends[0].at <= known; r.ends = r.ends[1:] {
		end := r.ends[0]
		if !v.hadPath(end.at) {
			continue
		}
		r.resets++
		if r.resets > j.settings.Int("resets", 0) {
			j.fail(Reset, "%s ended at %s: %v", v.label(r), seconds(end.at), end.err)
		}
	}
}

// hadPath reports whether one path from the first publisher was healthy all around a time.
func (v *scriptViewer) hadPath(at time.Duration) bool {
	for from, until := range v.covered {
		if from <= at-coverBefore && until >= at+coverAfter {
			return true
		}
	}
	return false
}

// checkBounds checks the bounds that the script sets for the whole run.
func (j *judge) checkBounds() {
	for _, v := range j.watching() {
		for _, r := range v.readers {
			j.verdict.Gap = max(j.verdict.Gap, j.now()-v.video(r.path).last)
		}
	}
	if j.verdict.Gap > j.settings.Duration("gap", never) {
		j.fail(Gap, "video froze for %s", seconds(j.verdict.Gap))
	}
	j.endPeriod()
	j.checkInTime()
	alarms := 0
	for _, r := range j.m.relays {
		for _, s := range r.Switches() {
			if s.Cause == route.CauseDown || s.Cause == route.CauseSuspect || s.Cause == route.CauseSlow {
				alarms++
			}
		}
	}
	if alarms > j.settings.Int("alarms", math.MaxInt) {
		j.fail(Alarms, "%d routes were left as down, suspect or slow", alarms)
	}
}
