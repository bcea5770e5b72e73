package playback

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// histogram counts times in buckets that grow by a tenth, from 1 ms to a minute. So a quantile is within 5 %.
type histogram [117]uint32

const growth = 1.1

func (h *histogram) add(d time.Duration) {
	bucket := math.Round(math.Log(max(d.Seconds()*1000, 1)) / math.Log(growth))
	h[min(int(bucket), len(h)-1)]++
}

func (h *histogram) count() (n int64) {
	for _, c := range h {
		n += int64(c)
	}
	return n
}

// quantile returns the time in milliseconds that a share of all does not exceed (nearest rank).
func (h *histogram) quantile(share float64) float64 {
	bucket := 0
	for left := int64(math.Ceil(share * float64(h.count()))); left > int64(h[bucket]); bucket++ {
		left -= int64(h[bucket])
	}
	return math.Round(math.Pow(growth, float64(bucket)))
}

// vote is the figure of one account, and how much was reported for it.
type vote struct{ value, weight float64 }

// median returns the weighted median; nil = there are no votes. The heaviest counts no more than the next, so among
// three or more no single one can move the result beyond the range of the others.
func median(votes []vote) *float64 {
	if len(votes) == 0 {
		return nil
	}
	slices.SortFunc(votes, func(a, b vote) int { return cmp.Compare(b.weight, a.weight) })
	votes[0].weight = votes[min(1, len(votes)-1)].weight
	slices.SortFunc(votes, func(a, b vote) int { return cmp.Compare(b.value, a.value) }) // of two, the worse one is shown
	rest := 0.0
	for _, v := range votes {
		rest += v.weight / 2
	}
	i := 0
	for ; i < len(votes)-1 && rest > votes[i].weight; i++ {
		rest -= votes[i].weight
	}
	return &votes[i].value
}

// Figures returns those of some regions, whose ID and Name are set.
func (r *Reports) Figures(now time.Time, regions []apitypes.RegionPlayback) apitypes.Playback {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.advanceLocked(now)
	sums := make(map[string]map[string]*tally) // by region and scope
	for _, s := range r.slots {
		for key, t := range s.tallies {
			if sums[key.region] == nil {
				sums[key.region] = make(map[string]*tally)
			}
			sum := sums[key.region][key.scope]
			if sum == nil {
				sum = new(tally)
				sums[key.region][key.scope] = sum
			}
			for i, n := range t.starts {
				sum.starts[i] += n
			}
			sum.watched, sum.stalled, sum.stalls = sum.watched+t.watched, sum.stalled+t.stalled, sum.stalls+t.stalls
		}
	}
	for i := range regions {
		fill(&regions[i], sums[regions[i].ID])
		for _, s := range r.slots {
			regions[i].Ignored += s.ignored[regions[i].ID]
		}
	}
	return apitypes.Playback{From: r.start.Add(-(slots - 1) * slotLength).UTC(), To: now.UTC().Truncate(time.Second), Regions: regions}
}

// fill sets the figures of a region from those of its accounts.
func fill(v *apitypes.RegionPlayback, accounts map[string]*tally) {
	var usual, slow, stalls, stalled []vote
	for _, t := range accounts {
		if n := t.starts.count(); n > 0 {
			v.FirstFrames += n
			usual, slow = append(usual, vote{t.starts.quantile(0.5), float64(n)}), append(slow, vote{t.starts.quantile(0.95), float64(n)})
		}
		if s := t.watched.Seconds(); s > 0 {
			v.WatchedS += int64(s)
			stalls, stalled = append(stalls, vote{float64(t.stalls) * 3600 / s, s}), append(stalled, vote{t.stalled.Seconds() / s, s})
		}
	}
	v.FirstFrameAccounts, v.FirstFrameMedianMs, v.FirstFrameP95Ms = len(usual), median(usual), median(slow)
	v.StallAccounts, v.StallsPerHour, v.StalledShare = len(stalls), median(stalls), median(stalled)
}
