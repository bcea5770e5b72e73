// Package onair follows whether streams are live, who publishes them and how many watch.
//
// Heartbeats tell every instance which tokens have a session, and reports of open sessions tell one of them what
// publishers send. The instance that holds the watch turns that into a [Status] for each stream and saves it, and all
// instances answer from the store. [Board] has the rules, [Agents] says which relays count, and [Rates] measures encoders.
// The package does no IO and reads no clock.
package onair

import "time"

// Unknown is the bitrate of a stream whose relay or agent does not report open sessions.
const Unknown = -1

// Status is what is saved about a stream.
type Status struct {
	Stream, Scope, Namespace string

	Live       bool
	Since      time.Time // when it went live or idle; zero = it was never live
	Encoder    string    // of the present or the last broadcast; "" = its token names none
	Unrecorded bool      // it is live and should be recorded, but is not

	Viewers int64
	Peak    int64 // most viewers at once since it last went live
	PeakAt  time.Time
	Bitrate int64 // bits per second, or Unknown
	Open    Point // the minute that is not in the history yet; zero = none
}

// Point has the highest figures of a stream in the minute or hour that begins at Start.
type Point struct {
	Start            time.Time
	Viewers, Bitrate int64
}

// Step is a length of the points of a history, and how long they are kept.
type Step struct{ Length, Keep time.Duration }

// The histories of a stream.
var (
	Minutes = Step{time.Minute, 24 * time.Hour}
	Hours   = Step{time.Hour, 31 * 24 * time.Hour}
)

// With returns a history, which is ordered by time, with an open point added.
func (s Step) With(history []Point, open Point) []Point {
	if open.Start.IsZero() {
		return history
	}
	open.Start = open.Start.Truncate(s.Length)
	if n := len(history) - 1; n >= 0 && !history[n].Start.Before(open.Start) {
		history[n].Viewers, history[n].Bitrate = max(history[n].Viewers, open.Viewers), max(history[n].Bitrate, open.Bitrate)
		return history
	}
	return append(history, open)
}

// Change is what happened to a stream.
type Change int

// The changes.
const (
	None Change = iota
	WentLive
	WentIdle
	EncoderChanged
	RecordingMissing
	RecordingResumed
)

// Update is a status to be saved.
type Update struct {
	Status
	Change   Change
	Previous string // the encoder before EncoderChanged
	Closed   Point  // for the history; zero = none
}
