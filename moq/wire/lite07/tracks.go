package lite07

import (
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Tracks asks for the list of a broadcast's tracks, and for its changes, TRACKS.
type Tracks struct {
	Target
}

// Append implements [Message].
func (m Tracks) Append(b []byte) []byte { return enc.PrefixLength(m.Target.append(b), len(b)) }

// DecodeTracks decodes a body.
func DecodeTracks(body []byte) (Tracks, error) {
	return decode(body, "TRACKS", func(r *wire.Reader) Tracks { return Tracks{readTarget(r)} })
}

// The types of the answers. TRACKS_INCOMPLETE is sent only to a peer that asks for it.
const (
	typeTracksAdd    = 0
	typeTracksRemove = 1
	typeTracksFinish = 2
)

var listDecoders = decoders{
	typeTracksAdd:    readTracksAdd,
	typeTracksRemove: func(r *wire.Reader) Message { return TracksRemove{readListed(r), false} },
	typeTracksFinish: func(r *wire.Reader) Message { return TracksRemove{readListed(r), true} },
	typeSynced:       func(*wire.Reader) Message { return TracksSynced{} },
}

// ReadList reads the next answer to [Tracks].
func ReadList(r wire.ByteReader) (Message, error) { return listDecoders.read(r, "a tracks stream") }

// Listed names a track in a list. One of groups and one of datagrams can have the same name.
type Listed struct {
	Datagrams bool
	Name      string
}

func (l Listed) append(b []byte) []byte {
	return enc.AppendString(wire.AppendBool(b, l.Datagrams), l.Name)
}

func readListed(r *wire.Reader) Listed {
	kind := r.Varint()
	check(r, kind <= 1, "kind of track")
	return Listed{kind == 1, r.String(lite.MaxTrackName)}
}

// TracksAdd lists a track, TRACKS_ADD.
type TracksAdd struct {
	Listed
	Info TrackInfo // for datagrams only Priority and Timescale
}

// Append implements [Message].
func (m TracksAdd) Append(b []byte) []byte {
	return appendTyped(b, typeTracksAdd, func(b []byte) []byte {
		if b = m.Listed.append(b); m.Datagrams {
			return DatagramsInfo{m.Info.Priority, m.Info.Timescale}.Append(b)
		}
		return m.Info.Append(b)
	})
}

func readTracksAdd(r *wire.Reader) Message {
	m := TracksAdd{Listed: readListed(r)}
	info := wire.NewReader(enc, r.Bytes(MaxBody))
	if m.Datagrams {
		d := readDatagramsInfo(&info)
		m.Info = TrackInfo{Priority: d.Priority, Timescale: d.Timescale}
	} else {
		m.Info = readTrackInfo(&info)
	}
	if err := info.Close(); err != nil {
		r.Fail(err)
	}
	return m
}

// TracksRemove takes a track off the list, TRACKS_REMOVE or TRACKS_FINISH.
type TracksRemove struct {
	Listed
	Finished bool // its publisher has ended it
}

// Append implements [Message].
func (m TracksRemove) Append(b []byte) []byte {
	if m.Finished {
		return appendTyped(b, typeTracksFinish, m.Listed.append)
	}
	return appendTyped(b, typeTracksRemove, m.Listed.append)
}

// TracksSynced says that the list is complete, SYNCED.
type TracksSynced struct{}

// Append implements [Message].
func (TracksSynced) Append(b []byte) []byte { return append(b, typeSynced, 0) }
