// Package position reads the places in a recording at which a clip begins and ends.
package position

import (
	"errors"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
)

// MaxOffset bounds a position, so that no sum of timestamps overflows.
const MaxOffset = 100 * 365 * 24 * time.Hour

var errPosition = errors.New("want seconds or a duration from the start of the recording (90, 1m30s, 1:30), from its end (-5m), or a time (2026-12-29T18:30:00Z)")

// Position is a place in a recording. The zero value is none.
type Position struct {
	Set     bool
	Date    time.Time // zero = Offset applies
	Offset  time.Duration
	FromEnd bool
}

// Parse reads a position as people write it; "" gives the zero value.
func Parse(text string) (Position, error) {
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
	if err != nil || offset < 0 || offset > MaxOffset {
		return Position{}, errPosition
	}
	return Position{Set: true, Offset: offset, FromEnd: fromEnd}, nil
}

// parseClock reads [[hours:]minutes:]seconds.
func parseClock(text string) (time.Duration, error) {
	var seconds float64
	for part := range strings.SplitSeq(text, ":") {
		n, err := strconv.ParseFloat(part, 64)
		if seconds = 60*seconds + n; err != nil || strings.Trim(part, "0123456789.") != "" || strings.Count(text, ":") > 2 || seconds > MaxOffset.Seconds() {
			return 0, errPosition
		}
	}
	return time.Duration(math.Round(seconds*1e6)) * time.Microsecond, nil
}
