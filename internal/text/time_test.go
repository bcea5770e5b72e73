package text

import (
	"testing"
	"time"
)

func TestParseTime(t *testing.T) {
	for typed, want := range map[string]string{
		"2026-12": "2026-12-01T00:00:00Z", " 2026-12-1 ": "2026-12-01T00:00:00Z", "2026-12-01 18:30": "2026-12-01T18:30:00Z",
		"2026-12-01t18:30:05z": "2026-12-01T18:30:05Z", "2026-12-01T18:30:00 01:00": "2026-12-01T17:30:00Z",
		"2026-12-01 18:30+01:00": "2026-12-01T17:30:00Z", "2026-12-01T18:30:00.5Z": "2026-12-01T18:30:00.5Z",
		"1.12.2026": "", "2026-13": "", "2026": "", "": "",
	} {
		got, err := ParseTime(typed)
		if (err != nil) != (want == "") || err == nil && got.UTC().Format(time.RFC3339Nano) != want {
			t.Errorf("ParseTime(%q) = %v, %v; want %q", typed, got, err, want)
		}
	}
}
