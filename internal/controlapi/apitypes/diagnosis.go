package apitypes

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// Verdict says whether a stream or a viewer's playback was good.
type Verdict string

// The verdicts.
const (
	VerdictGood   Verdict = "good"
	VerdictFault  Verdict = "fault"
	VerdictNoData Verdict = "no_data" // nothing was measured in the period
)

// Place is where a fault was.
type Place string

// The places, from the encoder to the screen.
const (
	PlaceEncoder    Place = "encoder"
	PlaceUplink     Place = "uplink"
	PlaceLink       Place = "link"
	PlaceRelay      Place = "relay"
	PlaceTranscoder Place = "transcoder"
	PlaceConnection Place = "viewer_connection"
	PlaceDevice     Place = "viewer_device"
	PlaceUnknown    Place = "unknown" // there was a fault, and the evidence does not show where
)

// Answer says whether a period was good, and if not, where the fault was.
type Answer struct {
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	Verdict   Verdict   `json:"verdict" doc:"good, fault or no_data"`
	Place     Place     `json:"place,omitempty" doc:"of a fault, the one that cost the most time: encoder, uplink, link, relay, transcoder, viewer_connection, viewer_device or unknown"`
	Summary   string    `json:"summary" doc:"one sentence, for people"`
	Advice    string    `json:"advice,omitempty" doc:"what to do about that place"`
	ImpairedS float64   `json:"impaired_s,omitempty" doc:"seconds of frozen or stuttering video, in all findings"`
	Findings  []Finding `json:"findings" nullable:"false" doc:"oldest first; of more than 100, the longest"`
	More      int       `json:"more_findings,omitempty" doc:"how many were left out"`
}

// Finding is one fault.
type Finding struct {
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	Place     Place     `json:"place"`
	Node      string    `json:"node,omitempty" doc:"for operators: id of the relay or service; of a link, its receiving end"`
	Upstream  string    `json:"upstream,omitempty" doc:"for operators: id of the sending end of a link"`
	ImpairedS float64   `json:"impaired_s" doc:"seconds of frozen or stuttering video"`
	Summary   string    `json:"summary"`
	Evidence  []string  `json:"evidence" nullable:"false" doc:"what was measured, in sentences"`
	Advice    string    `json:"advice"`
}

// StreamDiagnosis is the answer for a stream. Only what the fleet has measured decides it, so players cannot change it.
type StreamDiagnosis struct {
	Stream string `json:"stream" doc:"st_…"`
	Answer
	Encoder *evidence.Encoder `json:"encoder,omitempty" doc:"the last one in the period; absent = the stream did not come through an ingest"`
	Viewers ViewerCounts      `json:"viewers"`
	StepS   int64             `json:"step_s" doc:"seconds that a point stands for"`
	Points  []QualityPoint    `json:"points" nullable:"false" doc:"oldest first; there is none for a time without measurements"`
}

// ViewerCounts says how the viewers of a stream fared.
type ViewerCounts struct {
	Total  int64           `json:"total"`
	Faults map[Place]int64 `json:"faults,omitempty" doc:"how many had a fault, by its place"`

	Unverified       int64           `json:"unverified,omitempty" doc:"further viewers, whom anybody can have made up: they have no token from the account, and no relay has seen them"`
	UnverifiedFaults map[Place]int64 `json:"unverified_faults,omitempty" doc:"how many of those claim a fault, by its place"`
}

// QualityPoint has the measurements of a stream or a viewer in one step of a chart.
type QualityPoint struct {
	Start     time.Time `json:"start"`
	StalledS  float64   `json:"stalled_s" doc:"seconds without a frame; for a stream, at the part of the fleet that had the most"`
	Bitrate   int64     `json:"bitrate,omitempty" doc:"mean bits per second from the encoder, or to the viewer"`
	FrameRate float64   `json:"frame_rate,omitempty" doc:"from the encoder"`
	Loss      float64   `json:"loss,omitempty" doc:"lost share of the packets from the encoder, or to the viewer"`
	RTTMs     int64     `json:"rtt_ms,omitempty" doc:"highest round trip of that connection"`
}

// Viewer is what was measured of one viewer of a stream.
type Viewer struct {
	Subject       string    `json:"subject" doc:"of the viewer's token, or a name made up for a viewer without one"`
	Unverified    bool      `json:"unverified,omitempty" doc:"anybody can have made this viewer up: it has no token from the account, and no relay has seen it"`
	FirstSeen     time.Time `json:"first_seen"`
	LastSeen      time.Time `json:"last_seen"`
	Transport     string    `json:"transport,omitempty" doc:"the last one: quic, webtransport, websocket or hls"`
	Node          string    `json:"node,omitempty" doc:"for operators: id of the last relay"`
	Region        string    `json:"region,omitempty" doc:"id of that relay's region"`
	WatchedS      float64   `json:"watched_s"`
	Loss          float64   `json:"loss,omitempty" doc:"lost share of the packets to the viewer"`
	RTTMs         int64     `json:"rtt_ms,omitempty" doc:"highest smoothed round trip"`
	DroppedGroups int64     `json:"dropped_groups,omitempty" doc:"that the relay skipped or cut short"`
	Reports       bool      `json:"reports" doc:"the player has reported; the following fields are its own claims"`
	StartupMs     int64     `json:"startup_ms,omitempty"`
	Stalls        int64     `json:"stalls,omitempty"`
	StalledS      float64   `json:"stalled_s,omitempty"`
	DroppedFrames int64     `json:"dropped_frames,omitempty"`
	Verdict       Verdict   `json:"verdict"`
	Place         Place     `json:"place,omitempty"`
}

// ViewerDiagnosis is the answer for one viewer of a stream.
type ViewerDiagnosis struct {
	Stream string `json:"stream" doc:"st_…"`
	Answer
	Viewer Viewer         `json:"viewer"`
	StepS  int64          `json:"step_s" doc:"seconds that a point stands for"`
	Points []QualityPoint `json:"points" nullable:"false"`
}
