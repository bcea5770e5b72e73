package apitypes

import "time"

// MaxReported bounds each list of an [ArchiveReport] and of its answer.
const MaxReported = 500

// ArchiveReport tells the control API how the recordings of an archive have changed. An epoch begins with all of them.
type ArchiveReport struct {
	Epoch    string        `json:"epoch" minLength:"1" maxLength:"64" doc:"random; new at each start of the archive"`
	Seq      int64         `json:"seq" minimum:"0" doc:"from the last answer in this epoch; 0 = there was none"`
	Host     string        `json:"host,omitempty" maxLength:"255" doc:"name of the archive's machine, for operators"`
	Now      time.Time     `json:"now" doc:"the archive's clock"`
	Applied  uint64        `json:"applied" maximum:"9007199254740992" doc:"revision of the owners by which it announces replays"`
	Runs     []ReportedRun `json:"runs,omitempty" maxItems:"500" doc:"new or changed"`
	Gone     []string      `json:"gone,omitempty" maxItems:"500" doc:"ids of recordings that it no longer has"`
	Complete bool          `json:"complete,omitempty" doc:"with this report, the epoch has named all recordings"`
	Twins    []string      `json:"twins,omitempty" maxItems:"16" doc:"ids of the archives whose recordings it serves too"`

	Withdrawals *WithdrawalReport `json:"withdrawals,omitempty" doc:"absent = the archive keeps none"`

	_ struct{} `additionalProperties:"true"` // a newer archive may say more
}

// RunSummary is what the control API keeps about the content of a recording.
type RunSummary struct {
	ID        string    `json:"id" maxLength:"64" doc:"rc_…; the same at each archive that has the run"`
	Broadcast string    `json:"broadcast" doc:"full path, with the account's scope"`
	Run       string    `json:"run" maxLength:"64"`
	Live      bool      `json:"live"`
	First     time.Time `json:"first" doc:"when the oldest frame that is kept arrived"`
	Last      time.Time `json:"last" doc:"when the newest one did"`
	Bytes     int64     `json:"bytes" minimum:"0"`
}

// ReportedRun is a recording in a report.
type ReportedRun struct {
	RunSummary
	Started time.Time `json:"started" doc:"by the archive's clock"`
	Owner   RunOwner  `json:"owner"`
	// Timelines is nil in the reports of 0.4.0, and empty for a run that has yet to join one.
	Timelines []TimelinePart `json:"timelines,omitzero" required:"false" maxItems:"100" doc:"its part in each timeline; absent = the archive reports none"`
	OfTwin    bool           `json:"of_twin,omitempty" doc:"a twin has recorded it, and the archive serves it from the bucket"`

	_ struct{} `additionalProperties:"true"`
}

// RunOwner says whose a recording is.
type RunOwner struct {
	ID    string `json:"id,omitempty" doc:"id of a stream, or scope of an account; absent = unknown"`
	Rev   uint64 `json:"rev,omitempty" doc:"revision of the owners that the archive had when the run began"`
	Began int64  `json:"began,omitempty" doc:"by the API's clock, in Unix milliseconds; absent = the API has not confirmed the owner"`
}

// ArchiveOrders is the answer to a report.
type ArchiveOrders struct {
	Seq    int64               `json:"seq" doc:"for the next report; 0 = the store lacks earlier ones, so begin a new epoch"`
	Owners map[string]RunOwner `json:"owners,omitempty" doc:"confirmed owners, by id of the recording"`
	Delete map[string]string   `json:"delete,omitempty" doc:"recordings to delete, each with who ordered it"`

	Timelines bool `json:"timelines,omitempty" doc:"the API keeps the timelines of runs; 0.4.0 ignores them"`

	Withdrawals *WithdrawalNews `json:"withdrawals,omitempty"`
}

// ListedRecording is a recording as its account sees it.
type ListedRecording struct {
	RunSummary
	Stream   string `json:"stream,omitempty" doc:"st_…, which may have been deleted; absent = it belongs to the account"`
	Archive  string `json:"archive" doc:"id of the archive that has it"`
	Public   bool   `json:"public,omitempty" doc:"anybody may watch it while its stream is public and has rewind"`
	Deleting bool   `json:"deleting,omitempty" doc:"its deletion was ordered, and the archive has not confirmed that yet"`

	LeftOut float64 `json:"left_out_s,omitempty" doc:"seconds at its end that no timeline has, as when a lost twin uploads them late; a clip with off_air has them"`
}

// RecordingPage is a part of the list of recordings, the oldest first.
type RecordingPage struct {
	Recordings []ListedRecording `json:"recordings" nullable:"false"`
	Next       string            `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
}

// Archive is an archive that has reported to the control API.
type Archive struct {
	ID       string    `json:"id"`
	Host     string    `json:"host,omitempty"`
	Seen     time.Time `json:"seen" doc:"its last report, to the minute"`
	Runs     int64     `json:"runs"`
	Bytes    int64     `json:"bytes"`
	Deleting int64     `json:"deleting" doc:"recordings that it has yet to delete"`
}

// Clip has addresses of one recording that work without another credential.
type Clip struct {
	URL       string `json:"url" doc:"an MP4 file, for a player or a video element; if the format changes, the first of files"`
	Download  string `json:"download" doc:"all of it, for browsers to save: the MP4 file, or a ZIP file if it takes several"`
	Files     string `json:"files" doc:"address of a JSON list of the MP4 files that it takes, each with url, download, from_s, to_s and bytes"`
	HLS       string `json:"hls,omitempty" doc:"playlist of the recording; after a change of codec, of its last part, and with ?at= and the from_s of a file, of that part; absent = the clip has a range, or the fleet has no HLS server with an address"`
	TokenID   string `json:"token_id,omitempty" doc:"DELETE /v1/tokens/ID withdraws the addresses"`
	ExpiresAt int64  `json:"expires_at" doc:"expiry of the addresses, in Unix seconds"`
}

// ClipFiles is an archive's list of the MP4 files that a clip takes. A file ends where the format changes.
type ClipFiles struct {
	Files []ClipFile `json:"files"`
}

// ClipFile is one MP4 file. Its addresses are relative to that of the list.
type ClipFile struct {
	URL      string  `json:"url"`
	Download string  `json:"download"`
	From     float64 `json:"from_s"`
	To       float64 `json:"to_s"`
	Bytes    int64   `json:"bytes"`
}

// What becomes of the recordings of a stream or account that is deleted.
const (
	KeepRecordings   = "keep"
	DeleteRecordings = "delete"
)
