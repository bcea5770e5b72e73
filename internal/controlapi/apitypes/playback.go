package apitypes

import "time"

// Playback is what players have reported in the last minutes.
type Playback struct {
	From    time.Time        `json:"from"`
	To      time.Time        `json:"to"`
	Regions []RegionPlayback `json:"regions" nullable:"false"`
}

// RegionPlayback is about the relays of one region. Each figure is the median of those of the accounts, and absent
// without reports.
type RegionPlayback struct {
	ID   string `json:"id"`
	Name string `json:"name"`

	FirstFrames        int64    `json:"first_frames" doc:"how many reports of a first frame count"`
	FirstFrameAccounts int      `json:"first_frame_accounts" doc:"of how many accounts; below 3, one of them can decide the figures"`
	FirstFrameMedianMs *float64 `json:"first_frame_median_ms,omitempty"`
	FirstFrameP95Ms    *float64 `json:"first_frame_p95_ms,omitempty"`

	WatchedS      int64    `json:"watched_s" doc:"seconds of watching that the reports of stalls cover"`
	StallAccounts int      `json:"stall_accounts" doc:"of how many accounts; below 3, one of them can decide the figures"`
	StallsPerHour *float64 `json:"stalls_per_hour,omitempty" doc:"of one viewer"`
	StalledShare  *float64 `json:"stalled_share,omitempty" doc:"of the time watched, 0 to 1"`

	Ignored int64 `json:"ignored" doc:"reports without a session at the relay, or beyond what a seat, an address or an account may add"`
}
