package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// maxFindings is the most in one answer.
const maxFindings = 100

// answer sums up the faults of a period. good is the summary if there are none.
func answer(q Question, measured bool, found []fault, good string) apitypes.Answer {
	a := apitypes.Answer{From: q.From.UTC(), To: q.To.UTC(), Findings: []apitypes.Finding{}}
	switch {
	case len(found) == 0 && !measured:
		a.Verdict, a.Summary = apitypes.VerdictNoData, "Nothing was measured in this period."
		return a
	case len(found) == 0:
		a.Verdict, a.Summary = apitypes.VerdictGood, good
		return a
	}
	worst := describe(q, worstOf(found))
	a.Verdict, a.Place, a.Summary, a.Advice = apitypes.VerdictFault, worst.Place, worst.Summary, worst.Advice
	var harmMs int64
	for _, f := range found {
		harmMs += f.harmMs()
	}
	a.ImpairedS = seconds(harmMs)
	a.More = max(0, len(found)-maxFindings)
	for _, f := range longest(found, maxFindings) {
		a.Findings = append(a.Findings, describe(q, f))
	}
	return a
}

// worstOf returns the longest fault at the place that has done the most harm.
func worstOf(found []fault) fault {
	byPlace := make(map[apitypes.Place]int64)
	for _, f := range found {
		byPlace[f.place()] += f.harmMs()
	}
	return slices.MaxFunc(found, func(a, b fault) int {
		return cmp.Or(cmp.Compare(byPlace[a.place()], byPlace[b.place()]), cmp.Compare(a.harmMs(), b.harmMs()))
	})
}

// longest returns the n faults that have done the most harm, oldest first.
func longest(found []fault, n int) []fault {
	if len(found) <= n {
		return found
	}
	found = slices.Clone(found)
	slices.SortStableFunc(found, func(a, b fault) int { return cmp.Compare(b.harmMs(), a.harmMs()) })
	found = found[:n]
	slices.SortStableFunc(found, func(a, b fault) int { return cmp.Compare(a.from, b.from) })
	return found
}

// describe puts a fault into words.
func describe(q Question, f fault) apitypes.Finding {
	w := wording{q, f}
	out := apitypes.Finding{
		From: moment(f.from), To: moment(f.to), Place: f.place(), ImpairedS: seconds(f.harmMs()),
		Summary: w.summary(), Evidence: w.evidence(), Advice: w.advice(),
	}
	if q.Operator {
		out.Node, out.Upstream = f.key().node, f.key().upstream
	}
	return out
}

// moment rounds a time to the second.
func moment(unixMs int64) time.Time { return time.UnixMilli(unixMs).UTC().Round(time.Second) }

// seconds rounds a duration to a tenth of a second.
func seconds(ms int64) float64 { return float64((ms+50)/100) / 10 }
