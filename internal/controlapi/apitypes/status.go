package apitypes

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// StreamStatus says whether a stream is live, and how many watch it.
type StreamStatus struct {
	Stream      string    `json:"stream" doc:"st_…"`
	Namespace   string    `json:"namespace"`
	Live        bool      `json:"live" doc:"a publisher is connected, or was a moment ago"`
	Since       time.Time `json:"since,omitzero" required:"false" doc:"when it went live or idle; absent = it was never live"`
	Encoder     string    `json:"encoder,omitempty" doc:"id of the stream key, or name in the token, of the present or last publisher"`
	Viewers     int64     `json:"viewers" doc:"connected now, or reading HLS"`
	PeakViewers int64     `json:"peak_viewers" doc:"most at once since it last went live"`
	PeakAt      time.Time `json:"peak_at,omitzero" required:"false"`
	Bitrate     *int64    `json:"bitrate" doc:"bits per second that the ingest, or else the relay, gets from the encoder; null = not measured"`
	Recording   bool      `json:"recording,omitempty" doc:"an archive records it now; not in events"`

	RecordingMissing bool `json:"recording_missing,omitempty" doc:"it is live and has record, but no archive records it"`

	Health StreamHealth      `json:"health,omitzero" required:"false" doc:"in the last minute; not in events"`
	Format *evidence.Encoder `json:"format,omitempty" doc:"what the encoder sends to the ingest, and what is wrong with that; not in events"`
}

// StreamHealth is the short form of the [Answer] about a stream.
type StreamHealth struct {
	Verdict Verdict `json:"verdict" doc:"good, fault or no_data"`
	Place   Place   `json:"place,omitempty" doc:"of a fault"`
}

// Audience is the viewers of a stream over time.
type Audience struct {
	Stream string          `json:"stream"`
	StepS  int64           `json:"step_s" doc:"seconds that a point stands for"`
	Points []AudiencePoint `json:"points" nullable:"false" doc:"oldest first; there is none for a time in which the stream was idle and had no viewers"`
}

// AudiencePoint has the highest figures of a minute or an hour.
type AudiencePoint struct {
	Start   time.Time `json:"start"`
	Viewers int64     `json:"viewers" doc:"most at once"`
	Bitrate *int64    `json:"bitrate" doc:"highest, in bits per second; null = not measured"`
}
