package apitypes

import "time"

// MaxTimelineParts bounds the timelines that a report names for one run.
const MaxTimelineParts = 100

// TimelinePart is what an archive still has of one run in one timeline.
type TimelinePart struct {
	Name       string    `json:"name" pattern:"^[A-Za-z0-9_-]{1,64}$" doc:"the archive's own id of the timeline"`
	Open       bool      `json:"open,omitempty" doc:"the run is on the air, or ended so recently that another can continue the timeline"`
	First      time.Time `json:"first" doc:"when the part's oldest frame arrived"`
	Last       time.Time `json:"last" doc:"when its newest frame arrived"`
	PositionMs int64     `json:"position_ms" minimum:"0" doc:"where the oldest frame lies in the timeline"`
	DurationMs int64     `json:"duration_ms" minimum:"0" doc:"length of its media"`
	LeftOutMs  int64     `json:"left_out_ms,omitempty" minimum:"0" doc:"length of the run's media after its last part, which is in no timeline"`

	_ struct{} `additionalProperties:"true"` // a newer archive may say more
}

// The states of a timeline.
const (
	TimelineLive    = "live"
	TimelineWaiting = "waiting"
	TimelineEnded   = "ended"
)

// Timeline is the recording of one show, through takeovers and short restarts.
type Timeline struct {
	ID        string    `json:"id" doc:"tl_…"`
	Stream    string    `json:"stream,omitempty" doc:"st_…, which may have been deleted; absent = it belongs to the account"`
	Broadcast string    `json:"broadcast" doc:"full path, with the account's scope"`
	State     string    `json:"state" doc:"live; waiting, while an encoder that starts would continue it; or ended"`
	First     time.Time `json:"first" doc:"when the oldest frame that is kept arrived"`
	Last      time.Time `json:"last" doc:"when the newest one did"`
	From      float64   `json:"from_s" doc:"position of the oldest frame that is kept, in seconds; above 0 once the beginning has been removed"`
	Duration  float64   `json:"duration_s" doc:"seconds of media that are kept, without the breaks between runs"`
	Bytes     int64     `json:"bytes" doc:"size of its runs"`
	Runs      int       `json:"runs" doc:"number of its runs; GET /v1/recordings?timeline=ID lists them"`
	Archive   string    `json:"archive" doc:"id of the archive that has most of it"`
	Public    bool      `json:"public,omitempty" doc:"anybody may watch all of it while its stream is public and has rewind"`
	Deleting  bool      `json:"deleting,omitempty" doc:"its deletion was ordered, and an archive has not confirmed that yet"`
}

// Length is Duration to the nearest second.
func (t Timeline) Length() time.Duration {
	return time.Duration(t.Duration * float64(time.Second)).Round(time.Second)
}

// TimelinePage is a part of the list of timelines, the oldest first.
type TimelinePage struct {
	Timelines []Timeline `json:"timelines" nullable:"false"`
	Next      string     `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
}
