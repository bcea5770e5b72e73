package quality

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/diagnosis"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

const (
	// maxExactBytes is how much text the rows of one question can have before their samples are merged: about 200,000 samples,
	// which is a week of trouble at five nodes.
	maxExactBytes = 6 << 20
	// maxPathSamples is about how many samples are left then.
	maxPathSamples = 100_000
)

func periodOf(q diagnosis.Question) store.Period {
	return store.Period{FromMs: q.From.UnixMilli(), ToMs: q.To.UnixMilli()}
}

// loadPath reads all evidence of a stream that can matter to a period.
func loadPath(ctx context.Context, now time.Time, from store.Evidence, stream string, in store.Period) (*diagnosis.Path, error) {
	margin := diagnosis.Margin.Milliseconds()
	rows, err := from.Hours(ctx, stream, store.Period{FromMs: in.FromMs - margin, ToMs: in.ToMs + margin})
	if err != nil {
		return nil, err
	}
	return pathOf(now, rows), nil
}

// pathOf joins the rows of a stream, which come oldest first, to whole series.
func pathOf(now time.Time, rows []store.HourRow) *diagnosis.Path {
	bytes := 0
	for _, row := range rows {
		bytes += len(row.Series)
	}
	var whole []evidence.Series
	positions := make(map[string]int)
	for _, row := range rows {
		parts := readable(row.Series, "")
		if bytes > maxExactBytes {
			thin(parts, maxPathSamples/len(rows))
		}
		for _, part := range parts {
			if i, ok := positions[part.ID]; ok {
				whole[i].Extend(part)
			} else {
				positions[part.ID], whole = len(whole), append(whole, part)
			}
		}
	}
	return diagnosis.NewPath(now, whole)
}

// thin merges the samples of a row until it has at most limit. Unlike [compact], it takes time in proportion to their number.
func thin(row []evidence.Series, limit int) {
	each := max(limit/max(len(row), 1), 1)
	for i := range row {
		samples := row[i].Samples
		if len(samples) > each {
			samples = mergeRuns(samples, func(a, b evidence.Sample) bool { return true })
		}
		if len(samples) > each {
			merged := samples[:0]
			for group := range slices.Chunk(samples, (len(samples)+each-1)/each) {
				merged = append(merged, (&evidence.Series{Samples: group}).Total())
			}
			samples = merged
		}
		row[i].Samples = slices.Clone(samples) // the longer array can go
	}
}

// seriesOf returns the series of a viewer.
func seriesOf(row store.ViewerRow) []evidence.Series {
	return append(readable(row.Sessions, row.Subject), readable(row.Players, row.Subject)...)
}

// readable returns the series of a row. One that is damaged has none, which the rule takes for missing evidence.
func readable(text, subject string) []evidence.Series {
	all, _ := unpack(text, subject) // the recorder counts it when it next writes the row
	return all
}
