package apitypes

import "time"

// Recordings is a page of the list that an archive has.
type Recordings struct {
	Recordings []Recording `json:"recordings"`
	// Next is the parameter "after" for the next page; "" = this is the last.
	Next string `json:"next,omitempty"`
}

// Recording is one run of a broadcast.
type Recording struct {
	Broadcast string `json:"broadcast"`
	Run       string `json:"run"`
	// Path is the name of its replay at the relays.
	Path string `json:"path"`
	Live bool   `json:"live"`
	// First and Last are when the oldest and the newest frame that are kept arrived.
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
	// From and To are the positions of audio and video that are kept, in seconds since the recording began.
	From   float64         `json:"from_s"`
	To     float64         `json:"to_s"`
	Bytes  int64           `json:"bytes"`
	Tracks []RecordedTrack `json:"tracks"`
	// Unreadable is how many groups were recorded, but are known to be missing or damaged in storage.
	Unreadable int `json:"unreadable_groups,omitempty"`
}

// RecordedTrack is a track of a recording.
type RecordedTrack struct {
	Name   string `json:"name"`
	Kind   string `json:"kind,omitempty"` // "video" or "audio"
	Groups int    `json:"groups"`
	Bytes  int64  `json:"bytes"`
	// Gaps are the latest ranges of groups that are missing or cut, both ends included.
	Gaps [][2]uint64 `json:"gaps,omitempty"`
}

// OpenRecording is the answer to a request to announce a recording.
type OpenRecording struct {
	Path string `json:"path"`
	Run  string `json:"run"`
}

// DeletedRecordings is the answer to a request to delete recordings.
type DeletedRecordings struct {
	Runs  int64 `json:"runs" doc:"number of recordings that are known to be affected"`
	Bytes int64 `json:"bytes" doc:"their size"`
}

// The bounds of an account's max_recording_age_s: a minute, and a hundred years.
const MinRecordingAge, MaxRecordingAge = 60, 100 * 365 * 24 * 3600

// RecordingRules is what the control API tells archives.
type RecordingRules struct {
	Rev      string               `json:"rev"`
	Streams  []string             `json:"streams,omitempty" doc:"paths of the streams to record, each with the broadcasts below it"`
	Accounts map[string]Retention `json:"accounts,omitempty" doc:"limits of the accounts that have their own, by scope"`

	Now time.Time `json:"now,omitzero" doc:"the API's clock; only for archives that ask for owners"`
	// Owners is nil in the answers of 0.3.0.
	Owners *Owners `json:"owners,omitempty"`
}

// Owners says which stream each name belongs to: the deepest one at or above it.
type Owners struct {
	Rev       uint64              `json:"rev" doc:"revision of the streams, which also rises with each order to delete recordings"`
	Streams   map[string]Owner    `json:"streams" doc:"all streams, by path"`
	Handovers map[string]Handover `json:"handovers,omitempty" doc:"names that have just passed to another owner, by path"`
}

// Owner is a stream as archives know it.
type Owner struct {
	ID     string    `json:"id"`
	Record bool      `json:"record,omitempty"`
	Since  time.Time `json:"since,omitzero" doc:"when recording was switched on; absent = unknown"`
	Opened time.Time `json:"opened,omitzero" doc:"when it was made public; absent = it is private, or has always been public"`
}

// Handover is the passing of a name to another owner.
type Handover struct {
	At      time.Time `json:"at"`
	Pending bool      `json:"pending,omitempty" doc:"relays may still carry the broadcasts of the former owner"`
}

// Retention is how much archives keep of an account.
type Retention struct {
	MaxBytes *int64 `json:"max_bytes,omitempty" doc:"absent = as the archive is set"`
	MaxAgeS  *int64 `json:"max_age_s,omitempty" doc:"absent = as the archive is set"`
}

// ArchiveHeader is in every response of an archive, so that clients can tell its 404 from that of another server.
const ArchiveHeader = "Moqmesh-Archive"
