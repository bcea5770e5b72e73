package moqlite

import (
	"cmp"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// Our relays and clients stay on moq-lite-06 with each other, since 07 has timestamps only for tracks that are numbered by time.
// An extension carries what 07 says besides: its TRACK_INFO after that of 06, the ends of groups ([lite.AppendGroupEnd]), and lists
// of tracks. docs/reference/moq-lite-07.md has the format.

// streamListTracks is the extension's TRACKS. The request has the broadcast's path, and the answers are those of 07.
const streamListTracks lite.BidiStream = 0x2d74

// carriesDetails reports whether both sides have the extension.
func (s *Session) carriesDetails() bool {
	return s.peer.Config.Setup.Details && closed(s.setupc) && s.peerSetup.Details
}

// info07 returns what 07 says about a track.
func info07(info moq.TrackInfo) lite07.TrackInfo {
	optional := func(l moq.Limit) lite.Optional { return lite.Optional{V: l.V, OK: l.Set} }
	m := lite07.TrackInfo{
		Priority: info.Priority, MaxAge: info.MaxAge,
		Refresh: optional(info.Refresh.Ratio), RefreshInterval: optional(info.Refresh.IntervalMillis),
	}
	if info.NumberedByTime {
		m.Timescale = info.Timescale
	}
	return m
}

// modelInfo undoes info07. Frames without timestamps get the time of their arrival, as before moq-lite-05.
func modelInfo(m lite07.TrackInfo) moq.TrackInfo {
	limit := func(o lite.Optional) moq.Limit { return moq.Limit{V: o.V, Set: o.OK} }
	return moq.TrackInfo{
		Priority: m.Priority, MaxAge: m.MaxAge, Timescale: cmp.Or(m.Timescale, moq.DefaultTrackInfo.Timescale), NumberedByTime: m.Timescale > 0,
		Refresh: moq.Refresh{Ratio: limit(m.Refresh), IntervalMillis: limit(m.RefreshInterval)},
	}
}

// appendGroupEnd appends the end of a group on 05 and 06, if that is known and the peer takes it.
func (s *Session) appendGroupEnd(b []byte, r *moq.GroupReader) []byte {
	if end, known := r.End(); known && s.carriesDetails() {
		return lite.AppendGroupEnd(b, end)
	}
	return b
}
