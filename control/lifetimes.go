package control

import (
	"net/http"
	"time"
)

// maxUnixSeconds lies in the year 5138. In milliseconds, every time since 1974 is greater.
const maxUnixSeconds = 99_999_999_999

// requestedTerms returns the length and the end that a call asks for with ttl_s and ends_at. Either is zero if it was left out.
func requestedTerms(now time.Time, ttl, endsAt int64) (length time.Duration, end time.Time, err error) {
	if endsAt > maxUnixSeconds {
		return 0, end, problem(http.StatusBadRequest, "ends_at is thousands of years ahead, so it may be in milliseconds: want a time in Unix seconds")
	}
	if endsAt != 0 {
		end = time.Unix(endsAt, 0).UTC()
		if !now.Before(end) {
			err = problem(http.StatusBadRequest, "ends_at has passed: want a time in Unix seconds")
		}
	}
	return time.Duration(ttl) * time.Second, end, err
}

// unixOrZero returns a time as the API writes it, where 0 means none.
func unixOrZero(at time.Time) int64 {
	if at.IsZero() {
		return 0
	}
	return at.Unix()
}
