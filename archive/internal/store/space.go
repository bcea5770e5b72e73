package store

import (
	"errors"
	"time"
)

// ErrDiskFull refuses a frame while the disk has less free space than [Policy.MinFree], and nothing may be deleted to make room.
var ErrDiskFull = errors.New("the disk is full")

// CheckSpace stops or resumes recording, by the free space and the last policy. The goroutine that calls Retain calls it once a second.
func (s *Store) CheckSpace() {
	free, size, err := s.Space()
	full := err == nil && size > 0 && free < s.retainer.stopBelow
	switch {
	case s.stopped.Swap(full) == full:
	case full:
		s.log.Error("recording stopped: the disk is full", "bytes", free, "limit", s.retainer.stopBelow,
			"cure", "add space, delete recordings, or lower retention.min_free")
	default:
		s.log.Info("recording resumed: the disk has room", "bytes", free)
	}
}

// Stopped reports whether frames are refused with [ErrDiskFull].
func (s *Store) Stopped() bool { return s.stopped.Load() }

// writeErrorMemory is how long a failed write counts. One failure alone is over before the API raises an alert, or a twin takes over.
const writeErrorMemory = 6 * time.Second

// Unwritable reports whether recording has stopped, or a write has just failed.
func (s *Store) Unwritable(now time.Time) bool {
	failed := s.writeFailedAt.Load()
	return s.Stopped() || failed != nil && now.Sub(*failed) < writeErrorMemory
}
