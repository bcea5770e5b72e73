package quality

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/diagnosis"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// finalAfter is how long after its last sample a viewer's verdict can change: the rule takes a silent session to last for
// [diagnosis.Settle], and the evidence about that time takes as long to arrive.
const finalAfter = 2 * diagnosis.Settle

// tally sums up a viewer's faults at one place. A row has a JSON array of them, so that each judgement needs only the evidence
// since the one before.
type tally struct {
	Place     apitypes.Place `json:"place"`
	FromMs    int64          `json:"from"`
	ToMs      int64          `json:"to"`
	ImpairedS float64        `json:"impaired_s"`
}

func talliesOf(v store.ViewerVerdict) (all []tally, err error) {
	if v.Faults != "" {
		err = json.Unmarshal([]byte(v.Faults), &all)
	}
	return all, err
}

// reopened returns the verdict of a viewer who has got new parts of series. Trouble is judged as soon as it has settled.
func reopened(now time.Time, v store.ViewerVerdict, added []evidence.Series) store.ViewerVerdict {
	due := now.Add(finalAfter).UnixMilli()
	if troubled := firstTrouble(added, 0); troubled != nil {
		due, v.Suspect = now.Add(diagnosis.Settle).UnixMilli(), true
		if middleOf(*troubled) < v.JudgedMs { // it comes late, as after an outage
			v.JudgedMs = 0
		}
	}
	v.DueMs = min(cmp.Or(v.DueMs, due), due)
	return v
}

// firstTrouble returns the earliest sample with trouble that ends after a time; nil = there is none.
func firstTrouble(all []evidence.Series, afterMs int64) (first *evidence.Sample) {
	for _, s := range all {
		i := slices.IndexFunc(s.Samples, func(sample evidence.Sample) bool { return sample.To > afterMs && sample.Troubled() })
		if i >= 0 && (first == nil || s.Samples[i].From < first.From) {
			first = &s.Samples[i]
		}
	}
	return first
}

// unjudged returns the question that brings a viewer's verdict up to date. It begins early, so that no fault is cut into pieces
// that are too short to count.
func unjudged(now time.Time, row store.ViewerRow) diagnosis.Question {
	from := max(row.JudgedMs-diagnosis.Margin.Milliseconds(), row.FirstMs, now.Add(-Keep).UnixMilli())
	to := min(now.Add(-diagnosis.Settle).UnixMilli(), row.LastMs+diagnosis.Settle.Milliseconds())
	return diagnosis.Question{From: time.UnixMilli(from), To: time.UnixMilli(max(from, to)), Now: now}
}

// judged returns the verdict of a viewer, brought up to date.
func judged(now time.Time, path *diagnosis.Path, row store.ViewerRow, series []evidence.Series) (store.ViewerVerdict, error) {
	tallies, err := talliesOf(row.ViewerVerdict)
	if err != nil {
		return store.ViewerVerdict{}, err
	}
	tallies = slices.DeleteFunc(tallies, func(t tally) bool { return t.FromMs >= row.JudgedMs || t.ToMs < now.Add(-Keep).UnixMilli() })
	q := unjudged(now, row)
	for _, f := range path.Viewer(q, series).Findings {
		tallies = withFinding(tallies, f)
	}
	v := store.ViewerVerdict{JudgedMs: min(q.To.UnixMilli(), row.LastMs)}
	v.Suspect = firstTrouble(series, v.JudgedMs) != nil
	switch final := row.LastMs + finalAfter.Milliseconds(); {
	case v.Suspect:
		v.DueMs = now.Add(diagnosis.Settle).UnixMilli()
	case now.UnixMilli() < final:
		v.DueMs = final
	}
	return withTallies(v, tallies)
}

// withFinding adds the part of a finding that the tallies do not have yet.
func withFinding(tallies []tally, f apitypes.Finding) []tally {
	from := f.From.UnixMilli()
	to := max(f.To.UnixMilli(), from+1)
	i := slices.IndexFunc(tallies, func(t tally) bool { return t.Place == f.Place })
	if i < 0 {
		return append(tallies, tally{f.Place, from, to, f.ImpairedS})
	}
	t := &tallies[i]
	t.ImpairedS += f.ImpairedS * float64(max(0, to-max(from, t.ToMs))) / float64(to-from)
	t.FromMs, t.ToMs = min(t.FromMs, from), max(t.ToMs, to)
	return tallies
}

func withTallies(v store.ViewerVerdict, tallies []tally) (store.ViewerVerdict, error) {
	if len(tallies) == 0 {
		return v, nil
	}
	worst := slices.MaxFunc(tallies, func(a, b tally) int { return cmp.Compare(a.ImpairedS, b.ImpairedS) })
	v.Place, v.FaultFromMs = string(worst.Place), worst.FromMs
	for _, t := range tallies {
		v.FaultFromMs, v.FaultToMs = min(v.FaultFromMs, t.FromMs), max(v.FaultToMs, t.ToMs)
	}
	text, err := json.Marshal(tallies)
	v.Faults = string(text)
	return v, err
}

// judge brings a batch of due verdicts up to date, and reports whether more may be due. Any instance may do that.
func (r *Recorder) judge(ctx context.Context, now time.Time) (more bool, err error) {
	due, err := r.cfg.Store.DueViewers(ctx, now, batchRows)
	if err != nil || len(due) == 0 {
		return false, err
	}
	var done []store.ViewerRow
	var read time.Duration // of streams' evidence; viewers who have watched for days need much of it
	for rest := due; len(rest) > 0 && read < Keep; {
		var rows []store.ViewerRow
		rows, rest = ofFirstStream(rest)
		period := periodOf(unjudged(now, rows[0]))
		for _, row := range rows[1:] {
			own := periodOf(unjudged(now, row))
			period = store.Period{FromMs: min(period.FromMs, own.FromMs), ToMs: max(period.ToMs, own.ToMs)}
		}
		path, err := loadPath(ctx, now, r.cfg.Store, rows[0].Stream, period)
		if err != nil {
			return false, err
		}
		read += time.Duration(period.ToMs-period.FromMs) * time.Millisecond
		for _, row := range rows {
			row.ViewerVerdict, err = judged(now, path, row, seriesOf(row))
			if err != nil { // the verdict is now empty, and is made anew after the next sample
				r.refuse(now, Invalid, 1)
			}
			done = append(done, row)
		}
	}
	return len(due) == batchRows || len(done) < len(due), r.cfg.Store.SaveVerdicts(ctx, done)
}

// ofFirstStream parts the viewers of the first one's stream from the others.
func ofFirstStream(all []store.ViewerRow) (first, others []store.ViewerRow) {
	for _, row := range all {
		if row.Stream == all[0].Stream {
			first = append(first, row)
		} else {
			others = append(others, row)
		}
	}
	return first, others
}
