package params

import (
	"cmp"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

// AccountLimits are the limits in a call that creates or changes an account.
type AccountLimits struct {
	MaxStreams    Limit[Count]  `json:"max_streams,omitempty" doc:"how many streams it may have; null = no limit"`
	MaxViewers    Limit[Count]  `json:"max_viewers,omitempty" doc:"how many viewers all its streams may have at once; null = no limit"`
	MaxMonthBytes Limit[Amount] `json:"max_month_bytes,omitempty" doc:"how much relays may send to its viewers in a calendar month (UTC), in bytes; null = no limit"`
	MaxTranscoded Limit[Count]  `json:"max_transcoded_streams,omitempty" doc:"how many of its streams may have transcode; the newest beyond that lose it; null = no limit"`
	OverLimit     string        `json:"over_limit,omitempty" enum:"refuse,warn,cut_off" doc:"at a limit on viewers or traffic: refuse new viewers (the default), only warn, or also cut off its viewers once the traffic is used up"`

	MaxRecordingBytes Limit[RecordingBytes] `json:"max_recording_bytes,omitempty" doc:"how much each archive keeps of its recordings, in bytes; null = as the archive is set"`
	MaxRecordingAgeS  Limit[RecordingAge]   `json:"max_recording_age_s,omitempty" doc:"how many seconds archives keep its recordings; null = as the archive is set"`

	MaxBroadcasts Limit[Count]  `json:"max_broadcasts,omitempty" doc:"how many broadcasts it may publish at each relay and ingest; null = as those are set"`
	MaxPublishBPS Limit[Amount] `json:"max_publish_bps,omitempty" doc:"how many bits per second it may send to each relay and ingest; null = as those are set"`
}

// ApplyTo sets the limits that were sent.
func (l AccountLimits) ApplyTo(a *store.Account) {
	a.OverLimit = cmp.Or(l.OverLimit, a.OverLimit)
	l.MaxStreams.Set(&a.Streams)
	l.MaxViewers.Set(&a.Viewers)
	l.MaxTranscoded.Set(&a.Transcoded)
	l.MaxMonthBytes.Set(&a.MonthBytes)
	l.MaxRecordingBytes.Set(&a.Retention.Bytes)
	l.MaxRecordingAgeS.Set(&a.Retention.AgeSeconds)
	l.MaxBroadcasts.Set(&a.Sending.Broadcasts)
	l.MaxPublishBPS.Set(&a.Sending.BPS)
}
