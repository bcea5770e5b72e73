package quality

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/diagnosis"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

const (
	// maxSmallAudience is the most viewers in a period for whom the rule is run to count or filter them. A larger audience is
	// counted and filtered by the stored verdicts, which are a few minutes behind.
	maxSmallAudience = 500
	// maxExamined is how many viewers are judged for one page. Beyond it the page is cut short, and the next one goes on.
	maxExamined = 2 * params.MaxPage
)

// Filter selects a page of viewers.
type Filter struct {
	Subject string // "" = all
	Prefix  string // without a Subject: only those whose subject begins with this, in any case of ASCII letters
	Faulty  bool   // only those with a fault
	After   string // next of the previous page
	Limit   int    // 0 = as many as a page can have
}

// ErrAfter means that [Filter.After] is not the next of a page.
var ErrAfter = errors.New("want the next of the previous page")

// Viewer returns the answer for one viewer of a stream. Its verdict is no_data if there was no such viewer.
func (r *Reader) Viewer(ctx context.Context, id, subject string, q diagnosis.Question) (apitypes.ViewerDiagnosis, error) {
	q = r.completed(q)
	rows, err := r.rowOf(ctx, id, subject)
	if err != nil {
		return apitypes.ViewerDiagnosis{}, err
	}
	path, err := r.pathOfViewers(ctx, id, q, rows)
	if err != nil {
		return apitypes.ViewerDiagnosis{}, err
	}
	var series []evidence.Series
	if len(rows) > 0 {
		series = seriesOf(rows[0])
	}
	viewer, answer := describe(q, path, subject, series)
	viewer.Unverified = len(rows) > 0 && rows[0].Unverified
	step := stepFor(min(viewer.LastSeen.Sub(viewer.FirstSeen), q.To.Sub(q.From)))
	return apitypes.ViewerDiagnosis{
		Stream: id, Answer: answer, Viewer: viewer, StepS: int64(step.Seconds()), Points: diagnosis.ViewerPoints(q, series, step),
	}, nil
}

// rowOf returns the row of a viewer, or none.
func (r *Reader) rowOf(ctx context.Context, id, subject string) ([]store.ViewerRow, error) {
	row, err := r.store.Viewer(ctx, id, subject)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	return []store.ViewerRow{row}, err
}

// pathOfViewers reads the evidence of a stream for the part of a question's period in which some viewers watched.
func (r *Reader) pathOfViewers(ctx context.Context, id string, q diagnosis.Question, rows []store.ViewerRow) (*diagnosis.Path, error) {
	asked := periodOf(q)
	watched := store.Period{FromMs: asked.ToMs, ToMs: asked.FromMs}
	for _, row := range rows {
		watched.FromMs = min(watched.FromMs, max(row.FirstMs, asked.FromMs))
		watched.ToMs = max(watched.ToMs, min(row.LastMs+diagnosis.Settle.Milliseconds(), asked.ToMs))
	}
	if watched.FromMs >= watched.ToMs {
		return diagnosis.NewPath(q.Now, nil), nil
	}
	return loadPath(ctx, q.Now, r.store, id, watched)
}

func describe(q diagnosis.Question, path *diagnosis.Path, subject string, series []evidence.Series) (apitypes.Viewer, apitypes.Answer) {
	viewer, answer := diagnosis.Describe(q, series), path.Viewer(q, series)
	viewer.Subject, viewer.Verdict, viewer.Place = subject, answer.Verdict, answer.Place
	return viewer, answer
}

// selected returns those of some rows that a filter lets through, up to its limit, and how many rows it has looked at.
func (r *Reader) selected(ctx context.Context, id string, q diagnosis.Question, f Filter, rows []store.ViewerRow) ([]apitypes.Viewer, int, error) {
	path, err := r.pathOfViewers(ctx, id, q, rows)
	if err != nil {
		return nil, 0, err
	}
	page := []apitypes.Viewer{}
	for i, row := range rows {
		if len(page) == f.Limit {
			return page, i, nil
		}
		if err := ctx.Err(); err != nil {
			return nil, 0, err
		}
		viewer, _ := describe(q, path, row.Subject, seriesOf(row))
		viewer.Unverified = row.Unverified
		if viewer.Verdict == apitypes.VerdictFault || viewer.Verdict == apitypes.VerdictGood && !f.Faulty {
			page = append(page, viewer)
		}
	}
	return page, len(rows), nil
}

// Viewers returns a page of the viewers of a stream, the last seen first. next is "" on the last page; an earlier one can be
// short. A viewer who is still watching moves to the front, and so can be missed while paging.
func (r *Reader) Viewers(ctx context.Context, id string, q diagnosis.Question, f Filter) (page []apitypes.Viewer, next string, err error) {
	q = r.completed(q)
	f.Limit = params.Paging{Limit: f.Limit}.Size()
	query := store.ViewerQuery{Stream: id, Period: periodOf(q), Prefix: f.Prefix}
	query.After, err = parsePosition(f.After)
	if err != nil {
		return nil, "", err
	}
	if f.Subject != "" {
		rows, err := r.rowOf(ctx, id, f.Subject)
		if err != nil {
			return nil, "", err
		}
		page, _, err = r.selected(ctx, id, q, f, rows)
		return page, "", err
	}
	if f.Faulty {
		audience, err := r.store.CountViewers(ctx, id, store.AllViewers, query.Period, maxSmallAudience+1)
		if err != nil {
			return nil, "", err
		}
		query.Suspects = audience > maxSmallAudience
	}
	// Most pages are filled by the first rows. If the rule turns some away, a second query gets all that may be examined.
	page = []apitypes.Viewer{}
	for _, size := range []int{f.Limit, maxExamined - f.Limit} {
		query.Limit = size + 1
		rows, err := r.store.Viewers(ctx, query)
		if err != nil {
			return nil, "", err
		}
		some, examined, err := r.selected(ctx, id, q, f, rows[:min(len(rows), size)])
		page, f.Limit = append(page, some...), f.Limit-len(some)
		if err != nil || examined == len(rows) {
			return page, "", err
		}
		query.After = store.ViewerPosition{LastMs: rows[examined-1].LastMs, Subject: rows[examined-1].Subject}
		if f.Limit == 0 {
			break
		}
	}
	return page, fmt.Sprintf("%d.%s", query.After.LastMs, query.After.Subject), nil
}

func parsePosition(after string) (store.ViewerPosition, error) {
	if after == "" {
		return store.ViewerPosition{}, nil
	}
	last, subject, _ := strings.Cut(after, ".")
	lastMs, err := strconv.ParseInt(last, 10, 64)
	if err != nil || subject == "" {
		return store.ViewerPosition{}, ErrAfter
	}
	return store.ViewerPosition{LastMs: lastMs, Subject: subject}, nil
}

// count says how the viewers of a period fared. Those whom a stranger can have made up are counted apart.
func (r *Reader) count(ctx context.Context, id string, q diagnosis.Question, path *diagnosis.Path) (apitypes.ViewerCounts, error) {
	counts, err := r.countKind(ctx, id, store.VerifiedViewers, q, path)
	if err != nil {
		return counts, err
	}
	claimed, err := r.countKind(ctx, id, store.UnverifiedViewers, q, path)
	counts.Unverified, counts.UnverifiedFaults = claimed.Total, claimed.Faults
	return counts, err
}

// countKind returns Total and Faults for one kind of viewers.
func (r *Reader) countKind(ctx context.Context, id string, kind store.ViewerKind, q diagnosis.Question, path *diagnosis.Path) (apitypes.ViewerCounts, error) {
	total, err := r.store.CountViewers(ctx, id, kind, periodOf(q), 0)
	if err != nil {
		return apitypes.ViewerCounts{}, err
	}
	counts := apitypes.ViewerCounts{Faults: make(map[apitypes.Place]int64)}
	if total > maxSmallAudience {
		faults, err := r.store.CountFaults(ctx, id, kind, periodOf(q))
		var faulty int64
		for place, n := range faults {
			counts.Faults[apitypes.Place(place)], faulty = n, faulty+n
		}
		counts.Total = max(total, faulty) // a fault can outlast its viewer's last sample
		return counts, err
	}
	rows, err := r.store.Viewers(ctx, store.ViewerQuery{Stream: id, Kind: kind, Period: periodOf(q), Limit: maxSmallAudience})
	for _, row := range rows {
		if err := ctx.Err(); err != nil {
			return counts, err
		}
		answer := path.Viewer(q, seriesOf(row))
		if answer.Verdict != apitypes.VerdictNoData {
			counts.Total++
		}
		if answer.Verdict == apitypes.VerdictFault {
			counts.Faults[answer.Place]++
		}
	}
	return counts, err
}
