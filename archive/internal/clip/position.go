package clip

import (
	"context"
	"errors"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/config"
)

// maxOffset bounds a position, so that no sum of timestamps overflows.
const maxOffset = 100 * 365 * 24 * time.Hour

var errPosition = errors.New("want seconds or a duration from the start of the recording (90, 1m30s, 1:30), from its end (-5m), or a time (2026-12-29T18:30:00Z)")

// Position is a place in a recording. The zero value is none.
type Position struct {
	Set     bool
	Date    time.Time // zero = Offset applies
	Offset  time.Duration
	FromEnd bool
}

// ParsePosition reads a position as people write it; "" gives the zero value.
func ParsePosition(text string) (Position, error) {
	if text = strings.TrimSpace(text); text == "" {
		return Position{}, nil
	}
	// A query turns the plus of a time zone into a space.
	for _, written := range []string{text, strings.Replace(text, " ", "+", 1), strings.Replace(text, " ", "T", 1)} {
		for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04"} {
			if date, err := time.Parse(layout, written); err == nil && date.Year() >= 1970 {
				return Position{Set: true, Date: date}, nil
			}
		}
	}
	text, fromEnd := strings.CutPrefix(text, "-")
	offset, err := config.ParseDuration(text)
	if err != nil {
		offset, err = parseClock(text)
	}
	if err != nil || offset < 0 || offset > maxOffset {
		return Position{}, errPosition
	}
	return Position{Set: true, Offset: offset, FromEnd: fromEnd}, nil
}

// parseClock reads [[hours:]minutes:]seconds.
func parseClock(text string) (time.Duration, error) {
	var seconds float64
	for part := range strings.SplitSeq(text, ":") {
		n, err := strconv.ParseFloat(part, 64)
		if seconds = 60*seconds + n; err != nil || strings.Trim(part, "0123456789.") != "" || strings.Count(text, ":") > 2 || seconds > maxOffset.Seconds() {
			return 0, errPosition
		}
	}
	return time.Duration(math.Round(seconds*1e6)) * time.Microsecond, nil
}

// timestampAt converts a date by the group that was live closest to it, because the publisher's clock drifts.
func timestampAt(ctx context.Context, run *store.Run, date int64) (time.Duration, error) {
	e := run.Extent()
	near := min(max(date, e.First), e.Last)
	var found time.Duration
	distance := int64(math.MaxInt64)
	for _, t := range run.Tracks() {
		if t.Format().Kind == "" {
			continue
		}
		groups, err := t.Groups(ctx, store.Query{Pages: func(e store.Extent) bool {
			return e.First-store.Recent.Milliseconds() <= near && near <= e.Last+time.Hour.Milliseconds()
		}})
		if err != nil {
			return 0, err
		}
		for _, g := range groups {
			if d := max(g.Date-date, date-g.Date); d < distance {
				limit := maxOffset.Milliseconds()
				found, distance = t.Time(g.Timestamp)+time.Duration(min(max(date-g.Date, -limit), limit))*time.Millisecond, d
			}
		}
	}
	if distance == math.MaxInt64 {
		return 0, ErrEmpty
	}
	return found, nil
}
