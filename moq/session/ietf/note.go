package ietf

import (
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// note has what an object has but a frame does not. Package moq keeps it for other sessions of MoQ
// Transport. Most objects need none.
type note struct {
	object     uint64          // its id, if that is not the frame's index
	gap        uint64          // ids skipped directly before it
	properties moqt.Properties // except the timestamp
}

// keeping is the draft whose encoding is used for stored properties.
const keeping = moqt.Draft15

// noteOf returns the note for an object that becomes the frame with that index; nil = none.
func noteOf(object, index, gap uint64, properties []byte, v moqt.Version) ([]byte, error) {
	n := note{object: object, gap: gap}
	for r := moqt.ReadProperties(properties, v); ; {
		p, ok := r.Next()
		if !ok {
			if err := r.Err(); err != nil {
				return nil, undecodable(err)
			}
			break
		}
		if p.ID != moqt.PropertyTimestamp && p.Number <= wire.MaxVarint && p.ID <= wire.MaxVarint {
			n.properties = append(n.properties, p)
		}
	}
	if object == index && gap == 0 && len(n.properties) == 0 {
		return nil, nil
	}
	b := wire.AppendVarint(wire.AppendVarint(nil, n.object), n.gap)
	return n.properties.Append(b, keeping), nil
}

// readNote decodes a note. index is that of the frame.
func readNote(b []byte, index uint64) note {
	if len(b) == 0 {
		return note{object: index}
	}
	r := wire.NewReader(wire.QUIC, b)
	n := note{object: r.Varint(), gap: r.Varint()}
	for ps := moqt.ReadProperties(r.Rest(), keeping); ; {
		p, ok := ps.Next()
		if !ok {
			return n
		}
		n.properties = append(n.properties, p)
	}
}

// append appends the object's properties in the encoding of a draft.
func (n note) append(b []byte, v moqt.Version, timestamp uint64) []byte {
	if len(n.properties) == 0 {
		return moqt.AppendTimestamp(b, v, timestamp)
	}
	stamp := moqt.Property{ID: moqt.PropertyTimestamp, Number: timestamp}
	return append(moqt.Properties{stamp}, n.properties...).Append(b, v)
}
