package bbr

import "time"

const mediaFor = 5 * time.Second // how long a sender counts as live after it has run out of data

// appLimited records when the application had less to send than the path could take.
type appLimited struct {
	appLimitedAt time.Duration // the end of the last such round
}

// live reports whether the application has run out of data lately.
func (s *appLimited) live(now time.Duration) bool {
	return s.appLimitedAt > 0 && now-s.appLimitedAt < mediaFor
}
