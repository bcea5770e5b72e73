package source

import (
	"net/http"
	"testing"
	"time"
)

func TestLifetime(t *testing.T) {
	now := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	const floor, ceiling = 30 * time.Second, time.Hour
	date := now.Add(-time.Hour).Format(http.TimeFormat) // a server whose clock is slow
	for _, tc := range []struct {
		name   string
		header http.Header
		life   time.Duration
		odd    string
	}{
		{"plain", http.Header{"Cache-Control": {"max-age=60"}}, time.Minute, ""},
		{"quoted, mixed case, second line", http.Header{"Cache-Control": {"public", `Max-Age = "60"`}}, time.Minute, ""},
		{"first of two", http.Header{"Cache-Control": {"max-age=60, max-age=90"}}, time.Minute, ""},
		{"shared caches only", http.Header{"Cache-Control": {"s-maxage=60"}}, 0, "absent"},
		{"absent", http.Header{}, 0, "absent"},
		{"zero", http.Header{"Cache-Control": {"max-age=0"}}, 0, "shorter than the time between two checks"},
		{"short", http.Header{"Cache-Control": {"max-age=29"}}, 0, "shorter than the time between two checks"},
		{"floor", http.Header{"Cache-Control": {"max-age=30"}}, floor, ""},
		{"unreadable", http.Header{"Cache-Control": {"max-age=soon"}}, 0, "unreadable"},
		{"empty", http.Header{"Cache-Control": {"max-age"}}, 0, "unreadable"},
		{"negative", http.Header{"Cache-Control": {"max-age=-60"}}, 0, "unreadable"},
		{"ceiling", http.Header{"Cache-Control": {"max-age=3600"}}, ceiling, ""},
		{"a year", http.Header{"Cache-Control": {"max-age=31536000"}}, ceiling, "longer than the ceiling"},
		{"overflow", http.Header{"Cache-Control": {"max-age=99999999999999999999"}}, ceiling, "longer than the ceiling"},
		{"ask always", http.Header{"Cache-Control": {"no-cache, max-age=60"}}, 0, ""},
		{"keep nothing", http.Header{"Cache-Control": {"no-store"}}, 0, ""},
		{"aged on the way", http.Header{"Cache-Control": {"max-age=60"}, "Age": {"50"}}, 10 * time.Second, ""},
		{"stale on the way", http.Header{"Cache-Control": {"max-age=60"}, "Age": {"70"}}, 0, ""},
		{"expires", http.Header{"Expires": {now.Add(time.Minute).Format(http.TimeFormat)}}, time.Minute, ""},
		{"expires by a slow clock", http.Header{"Date": {date}, "Expires": {now.Add(time.Minute - time.Hour).Format(http.TimeFormat)}}, time.Minute, ""},
		{"expired", http.Header{"Expires": {date}}, 0, "shorter than the time between two checks"},
		{"expires unreadable", http.Header{"Expires": {"0"}}, 0, "unreadable"},
		{"max-age beats expires", http.Header{"Cache-Control": {"max-age=60"}, "Expires": {date}}, time.Minute, ""},
	} {
		if life, odd := lifetime(tc.header, now, floor, ceiling); life != tc.life || odd != tc.odd {
			t.Errorf("%s: lifetime(%v) = %v, %q, want %v, %q", tc.name, tc.header, life, odd, tc.life, tc.odd)
		}
	}
}
