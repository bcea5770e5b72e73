package lite07

import "github.com/moqmesh/moqmesh/moq/wire"

// MaxDatagram is the length of the longest datagram in bytes, with its header.
const MaxDatagram = 1200

// Datagrams subscribes to a track of datagrams, DATAGRAMS. The answer is [DatagramsInfo], and FIN at the track's end.
type Datagrams struct {
	ID uint64 // see [Subscribe]
	Track
	Priority uint8
}

// Append implements [Message].
func (m Datagrams) Append(b []byte) []byte {
	return enc.PrefixLength(append(m.appendFields(enc.AppendVarint(b, m.ID)), m.Priority), len(b))
}

// DecodeDatagrams decodes a body.
func DecodeDatagrams(body []byte) (Datagrams, error) {
	return decode(body, "DATAGRAMS", func(r *wire.Reader) Datagrams { return Datagrams{r.Varint(), readTrack(r), r.Uint8()} })
}

// DecodeDatagramsUpdate decodes the body of DATAGRAMS_UPDATE.
func DecodeDatagramsUpdate(body []byte) (priority uint8, err error) {
	return decode(body, "DATAGRAMS_UPDATE", (*wire.Reader).Uint8)
}

// DatagramsInfo describes a track of datagrams, DATAGRAMS_INFO.
type DatagramsInfo struct {
	Priority  uint8
	Timescale uint64 // see [TrackInfo]
}

// Append implements [Message].
func (m DatagramsInfo) Append(b []byte) []byte {
	return enc.PrefixLength(enc.AppendVarint(append(b, m.Priority), m.Timescale), len(b))
}

func readDatagramsInfo(r *wire.Reader) DatagramsInfo {
	return DatagramsInfo{r.Uint8(), readTimescale(r)}
}

// DecodeDatagramsInfo decodes a body.
func DecodeDatagramsInfo(body []byte) (DatagramsInfo, error) {
	return decode(body, "DATAGRAMS_INFO", readDatagramsInfo)
}

// Datagram is one payload of such a track.
type Datagram struct {
	Subscribe uint64 // the id in [Datagrams]
	Key       uint64 // its timestamp, or without a timescale just a number
	Payload   []byte
}

// Append appends the datagram, which has no length.
func (m Datagram) Append(b []byte) []byte {
	return append(appendNumbers(b, 0, m.Subscribe, m.Key), m.Payload...)
}

// DecodeDatagram decodes a datagram. Payload aliases b.
func DecodeDatagram(b []byte) (Datagram, error) {
	return decode(b, "datagram", func(r *wire.Reader) Datagram {
		check(r, len(b) <= MaxDatagram, "length")
		check(r, r.Varint() == 0, "type")
		m := Datagram{r.Varint(), r.Varint(), r.Rest()}
		check(r, m.Key <= wire.MaxVarint, "timestamp")
		return m
	})
}
