package ietf

import (
	"errors"
	"math/bits"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// timestamps gives objects the timestamp that their frames need, for expiry and for moq-lite. Viewers on MoQ Transport get
// the publisher's properties instead.
type timestamps struct {
	trackClock
	stated atomic.Uint64 // the last timescale of an object, in such a track
	last   atomic.Uint64 // for objects without a timestamp
}

// trackClock is what the properties of a track say about its timestamps.
type trackClock struct {
	timescale uint64 // 0: it has none, and its frames count milliseconds
	byID      bool   // the numbers of its groups and objects are its timestamps
}

// read completes a header from the object's properties, and returns their PRIOR_GROUP_ID_GAP.
func (t *timestamps) read(h *ingress.ObjectHeader, group uint64, block []byte, v moqt.Version) (groupGap uint64, err error) {
	at, err := properties.Read(&h.Object, block, v, t.timescale > 0 && !t.byID)
	switch {
	case errors.Is(err, moqt.ErrPair):
		return 0, undecodable(err)
	case err != nil:
		return 0, err
	case t.byID:
		h.Timestamp = min(group+h.ID-min(at.Tie, group+h.ID), wire.MaxDelta)
	case t.timescale == 0:
		h.Timestamp = t.milliseconds(at, time.Now())
	case at.Timestamp.OK:
		h.Timestamp = min(rescale(at.Timestamp.V, at.Timescale, t.timescale), wire.MaxDelta)
		t.last.Store(h.Timestamp)
	default:
		h.Timestamp = t.last.Load()
	}
	return at.GroupGap, nil
}

// milliseconds returns the timestamp of an object in a track without a timescale. In LOC an object can state one, which publishers
// do at the start of each group, and without any it counts microseconds since 1970. Other numbers have no known unit, and give way
// to the time of arrival.
func (t *timestamps) milliseconds(at properties.Time, now time.Time) uint64 {
	const year2001, year2096 = 1e15, 4e15
	if at.Timescale > 0 {
		t.stated.Store(at.Timescale)
	}
	timescale := t.stated.Load()
	if timescale == 0 && at.Timestamp.V >= year2001 && at.Timestamp.V < year2096 {
		timescale = 1e6
	}
	switch {
	case at.Timestamp.OK && timescale > 0:
		ms := min(rescale(at.Timestamp.V, timescale, 1000), wire.MaxDelta)
		t.last.Store(ms)
		return ms
	case timescale > 0 || t.last.Load() > 0: // a track keeps to one clock
		return t.last.Load()
	}
	return uint64(now.UnixMilli())
}

// rescale converts a timestamp to another timescale, unless from is 0. It saturates.
func rescale(n, from, to uint64) uint64 {
	if from == 0 {
		return n
	}
	hi, lo := bits.Mul64(n, to)
	if hi >= from {
		return wire.MaxDelta
	}
	n, _ = bits.Div64(hi, lo, from)
	return n
}
