// Package properties converts the properties of MoQ Transport objects and tracks between the drafts and the form in which
// package moq keeps them and our links carry them.
package properties

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// Stored is the draft whose encoding is kept. It has room for every value, and all later ones share it.
const Stored = moqt.Draft18

// The limits leave room below those of package moqt for an encoding that takes 12 bytes more for each property.
const (
	maxObjectCount = 256
	MaxObjectBytes = 60 << 10
	MaxTrackBytes  = 30 << 10
)

var (
	// ErrTooLarge: the properties exceed a limit.
	ErrTooLarge = errors.New("properties too large")
	// ErrForbidden: an object has properties that make its track malformed.
	ErrForbidden = fmt.Errorf("forbidden object property: %w", moq.ErrMalformed)
)

// Time is what the properties of an object say about its timestamp, and about the number of its group.
type Time struct {
	Timestamp moqt.Optional[uint64]
	Timescale uint64 // 0: that of the track
	Tie       uint64 // see [moqt.PropertyTimestampTie]
	GroupGap  uint64 // how many numbers directly below its group are unused
}

// Read sets the Properties, Stamped, Gap and Marker of an object from a block of draft v, which it does not keep. stamped: the
// frame gets the object's timestamp. A block that cannot be parsed is moqt.ErrPair.
func Read(o *moq.Object, block []byte, v moqt.Version, stamped bool) (t Time, err error) {
	var scratch [4]moqt.Property
	ps, err := parse(scratch[:0], block, v)
	if err != nil || len(ps) == 0 {
		return t, err
	}
	t.Timestamp.V, t.Timestamp.OK = Number(ps, moqt.PropertyTimestamp, v)
	if stamped && len(ps) == 1 && ps[0].ID == moqt.PropertyTimestamp && t.Timestamp.V <= wire.MaxDelta {
		o.Stamped = true
		return t, nil
	}
	t.Timescale, _ = Number(ps, moqt.PropertyTimescale, v)
	t.Tie, _ = Number(ps, moqt.PropertyTimestampTie, v)
	_, o.Marker = Number(ps, moqt.PropertyGroupEnd, v)
	t.GroupGap, _ = Number(ps, moqt.PropertyGroupGap, v)
	o.Gap, _ = Number(ps, moqt.PropertyObjectGap, v)
	if _, mandatory := Mandatory(ps, v); mandatory || o.Gap > o.ID {
		return t, ErrForbidden
	}
	if v >= Stored {
		o.Properties = bytes.Clone(block)
	} else {
		o.Properties = ps.Append(nil, Stored)
	}
	if len(o.Properties) > MaxObjectBytes {
		return t, ErrTooLarge
	}
	return t, nil
}

// Check returns an error unless block can be the stored properties of an object.
func Check(block []byte) error {
	var scratch [4]moqt.Property
	_, err := parse(scratch[:0], block, Stored)
	return err
}

// IsMarker reports whether stored properties are those of a [moq.Object.Marker].
func IsMarker(stored []byte) bool {
	var scratch [4]moqt.Property
	ps, _ := parse(scratch[:0], stored, Stored) // see Check
	_, ok := Number(ps, moqt.PropertyGroupEnd, Stored)
	return ok
}

func parse(ps moqt.Properties, block []byte, v moqt.Version) (moqt.Properties, error) {
	for r := moqt.ReadProperties(block, v); ; {
		p, ok := r.Next()
		if !ok {
			return ps, r.Err()
		}
		if len(ps) == maxObjectCount {
			return ps, ErrTooLarge
		}
		ps = append(ps, p)
	}
}

// Number returns the value of a property, which can also be among the immutable ones. Those keep the encoding of the
// publisher's draft, so they are ignored unless they are valid in v.
func Number(ps moqt.Properties, id uint64, v moqt.Version) (n uint64, ok bool) {
	n, ok = ps.Number(id)
	if i := slices.IndexFunc(ps, func(p moqt.Property) bool { return p.ID == moqt.PropertyImmutable }); !ok && i >= 0 {
		var scratch [4]moqt.Property
		if inner, err := parse(scratch[:0], ps[i].Bytes, v); err == nil {
			return inner.Number(id)
		}
	}
	return n, ok
}

// Immutable returns the immutable ones among the stored properties of an object, as they were published.
func Immutable(stored []byte) []byte {
	r := moqt.ReadProperties(stored, Stored)
	for p, ok := r.Next(); ok; p, ok = r.Next() {
		if p.ID == moqt.PropertyImmutable {
			return p.Bytes
		}
	}
	return nil
}

// Mandatory returns a mandatory track property, which can also be among the immutable ones.
func Mandatory(ps moqt.Properties, v moqt.Version) (id uint64, ok bool) {
	if id, ok = ps.Mandatory(v); ok {
		return id, true
	}
	for _, p := range ps {
		if p.ID != moqt.PropertyImmutable {
			continue
		}
		var scratch [4]moqt.Property
		inner, err := parse(scratch[:0], p.Bytes, v)
		if id, ok = inner.Mandatory(v); ok && err == nil { // like Number, it ignores the encoding of another draft
			return id, true
		}
	}
	return 0, false
}

// Encode returns the properties of an object for draft v, in scratch if they have to be converted. A nil object stands
// for a plain frame.
func Encode(scratch []byte, o *moq.Object, timestamp uint64, v moqt.Version) []byte {
	switch {
	case o == nil || o.Stamped:
		return moqt.AppendTimestamp(scratch, v, timestamp)
	case o.Status != moq.StatusNormal && v > moqt.Draft14:
		return nil
	case v >= Stored:
		return o.Properties
	}
	return Decode(o.Properties, v).Append(scratch, v)
}

// Decode returns the stored properties that draft v can express. Up to 16, numbers have 62 bits.
func Decode(stored []byte, v moqt.Version) moqt.Properties {
	ps, _ := parse(nil, stored, Stored) // they were checked when they were stored
	return slices.DeleteFunc(ps, func(p moqt.Property) bool {
		return v.Encoding() == wire.QUIC && max(p.ID, p.Number) > wire.MaxVarint
	})
}

// OfTrack returns the stored form of a track's properties.
func OfTrack(ps moqt.Properties) (moq.TrackProperties, error) {
	stored := moq.TrackProperties{Encoded: string(ps.Append(nil, Stored))}
	if len(stored.Encoded) > MaxTrackBytes {
		return stored, ErrTooLarge
	}
	for _, p := range ps {
		switch p.ID {
		case moqt.PropertyMaxCacheDuration, moqt.PropertyTimescale, moqt.PropertyPriority, moqt.PropertyGroupOrder:
		default:
			stored.Extended = true
		}
	}
	return stored, nil
}

// ReadTrack is OfTrack for a stored form from a peer. It accepts what a viewer would.
func ReadTrack(stored []byte) (moq.TrackProperties, error) {
	ps, err := parse(nil, stored, Stored)
	if err == nil {
		err = ps.CheckTrack()
	}
	if err != nil {
		return moq.TrackProperties{}, err
	}
	return OfTrack(ps)
}
