package moq

import (
	"errors"
	"fmt"
)

// Reasons why a broadcast, track or group ends early. Sessions translate them to the codes of their
// protocol.
var (
	// ErrNotFound: the track or group does not exist.
	ErrNotFound = errors.New("not found")
	// ErrUnroutable: nobody announces the broadcast, or the only route leads back to the reader.
	ErrUnroutable = errors.New("unroutable")
	// ErrRestarted is an ErrUnroutable: a publisher with other objects has replaced the track. Readers subscribe again.
	ErrRestarted = fmt.Errorf("the track has restarted: %w", ErrUnroutable)
	// ErrCancelled: the reader or the writer gave up.
	ErrCancelled = errors.New("cancelled")
	// ErrClosed: the session or broadcast has ended.
	ErrClosed = errors.New("closed")
	// ErrExpired: the group is older than the maximum age.
	ErrExpired = errors.New("expired")
	// ErrEvicted: the group was dropped to free memory.
	ErrEvicted = errors.New("evicted")
	// ErrDuplicate: the group already exists.
	ErrDuplicate = errors.New("duplicate group")
	// ErrWrongSize: a frame is shorter or longer than declared.
	ErrWrongSize = errors.New("frame of wrong size")
	// ErrFrameTooLarge: a frame is larger than MaxFrame.
	ErrFrameTooLarge = errors.New("frame too large")
	// ErrGroupTooLarge: a group exceeds MaxGroup, MaxFrames or MaxOpenSubgroups.
	ErrGroupTooLarge = errors.New("group too large")
	// ErrTimestamp: a timestamp is outside 0 … 2^62-1.
	ErrTimestamp = errors.New("timestamp out of range")
	// ErrMalformed: the publisher violated the rules for tracks.
	ErrMalformed = errors.New("malformed track")
	// ErrGoingAway: the session accepts no new requests.
	ErrGoingAway = errors.New("going away")
	// ErrTimeout: there was no answer in time.
	ErrTimeout = errors.New("timeout")
)

// Limits for groups.
const (
	MaxFrame  = 32 << 20 // payload bytes of a frame
	MaxGroup  = 32 << 20 // bytes of a group, with frame headers and notes
	MaxFrames = 8192     // frames of a group

	MaxOpenSubgroups = 1024 // unfinished subgroups of a group
)
