package text

import (
	"fmt"
	"strings"
	"time"
)

// ParseTime reads a time as people type it: a month, a date, or a date with a time of day. Without a zone it is UTC.
func ParseTime(s string) (time.Time, error) {
	clean := strings.ToUpper(strings.TrimSpace(s))
	if date := len(time.DateOnly); len(clean) > date && clean[date] == ' ' {
		clean = clean[:date] + "T" + clean[date+1:]
	}
	clean = strings.Replace(clean, " ", "+", 1) // the plus of a zone, as a URL's query decodes it
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04", "2006-1-2", "2006-1"} {
		if t, err := time.Parse(layout, clean); err == nil {
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf("found %.64q, want a date, a month or a time, such as 2026-12-01, 2026-12, 2026-12-01 18:30 or 2026-12-01T18:30:00+01:00", s)
}
