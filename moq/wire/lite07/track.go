package lite07

import (
	"math"
	"time"

	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Track asks for the [TrackInfo] of a track of groups, TRACK.
type Track struct {
	Target
	Name string
}

// Append implements [Message].
func (m Track) Append(b []byte) []byte { return enc.PrefixLength(m.appendFields(b), len(b)) }

func (m Track) appendFields(b []byte) []byte { return enc.AppendString(m.Target.append(b), m.Name) }

func readTrack(r *wire.Reader) Track { return Track{readTarget(r), r.String(lite.MaxTrackName)} }

// DecodeTrack decodes a body.
func DecodeTrack(body []byte) (Track, error) { return decode(body, "TRACK", readTrack) }

// TrackInfo describes a track of groups for its whole life, TRACK_INFO.
type TrackInfo struct {
	Priority  uint8
	MaxAge    time.Duration // for which older groups are kept; can be Unlimited
	Timescale uint64        // units a second; 0 = frames have no timestamps, and a group's start is just a number
	// Refresh is how many times the bytes of its first frame a group must have after that frame until a viewer who joins
	// causes a new one. RefreshInterval is the least time between such groups, in milliseconds.
	Refresh, RefreshInterval lite.Optional
	Deflate                  bool // each group is one DEFLATE stream, flushed after each frame
}

// Append implements [Message].
func (m TrackInfo) Append(b []byte) []byte {
	start := len(b)
	b = enc.AppendVarint(appendAge(append(b, m.Priority), m.MaxAge), m.Timescale)
	b = appendOptional(appendOptional(b, m.Refresh), m.RefreshInterval)
	return enc.PrefixLength(wire.AppendBool(b, m.Deflate), start)
}

func readTrackInfo(r *wire.Reader) TrackInfo {
	m := TrackInfo{Priority: r.Uint8(), MaxAge: readAge(r), Timescale: readTimescale(r), Refresh: readOptional(r), RefreshInterval: readOptional(r)}
	compression := r.Varint()
	check(r, m.Refresh.V <= math.MaxUint32, "refresh ratio")
	check(r, compression <= 1, "compression")
	m.Deflate = compression == 1
	return m
}

func readTimescale(r *wire.Reader) uint64 {
	n := r.Varint()
	check(r, n <= wire.MaxVarint, "timescale")
	return n
}

// DecodeTrackInfo decodes a body.
func DecodeTrackInfo(body []byte) (TrackInfo, error) {
	return decode(body, "TRACK_INFO", readTrackInfo)
}
