package source

import "time"

// Status is a snapshot of the state of a source.
type Status struct {
	// From lists the locations without query and credentials, separated by ", ".
	From string
	// Loaded is when the current value was parsed. Zero means none yet.
	Loaded time.Time
	// Confirmed is when the locations were last seen to contain the current value. It does not change while a cached
	// response is used.
	Confirmed time.Time
	// Err is why the last check failed; nil = it did not.
	Err error
	// FailingSince is the time of the first of consecutive failures. Zero means that the last check did not fail.
	FailingSince time.Time
	// Every is the interval between requests or reads, which depends on the lifetime of the last response.
	Every time.Duration
	// Watching reports whether file notifications work. Otherwise changes are found by the next check.
	Watching bool
	// Changes, Failures and Cached count new values, failed checks, and checks without a request.
	Changes, Failures, Cached uint64
}

// Age returns the time since the current value was confirmed; zero = there is none yet.
func (st Status) Age(now time.Time) time.Duration {
	if st.Confirmed.IsZero() {
		return 0
	}
	return max(now.Sub(st.Confirmed), 0)
}

// Status returns the current status.
func (s *Source[T]) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}

// confirm records a successful check, and reports whether it ends failures after which an older value had stayed in
// use.
func (st *Status) confirm(now time.Time, a answer, period time.Duration) (recovered bool) {
	recovered = st.Err != nil && !st.Loaded.IsZero()
	st.Err, st.FailingSince = nil, time.Time{}
	st.Every = max(a.every, period)
	if a.cached {
		st.Cached++
	} else {
		st.Confirmed = now
	}
	return recovered
}

func (st *Status) fail(now time.Time, err error) {
	if st.Err == nil {
		st.FailingSince = now
	}
	st.Err = err
	st.Failures++
}
