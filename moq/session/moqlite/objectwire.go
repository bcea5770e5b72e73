package moqlite

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// The extension that carries MoQ Transport objects between our relays; docs/reference/objects.md has its format. It is used if the
// SETUP of both sides has Objects. Its own fields are QUIC varints on every version.
const (
	streamSubscribeObjects lite.BidiStream = 0x2d6e
	streamTrackObjects     lite.BidiStream = 0x2d6f
	streamFetchObjects     lite.BidiStream = 0x2d70
	streamSubgroup         lite.UniStream  = 0x2d

	// The subscriber's messages on streamSubscribeObjects begin with one of these bytes.
	updateOptions  = 0
	updateNewGroup = 1
	// answerStreams is the publisher's last message there, with the number of streams that it has opened.
	answerStreams = 0x2d
)

// objectRequests has the request that each stream type extends.
var objectRequests = map[lite.BidiStream]lite.BidiStream{
	streamSubscribeObjects: lite.StreamSubscribeFrom, streamTrackObjects: lite.StreamTrack, streamFetchObjects: lite.StreamFetch,
}

// maxFields is the longest header of a subgroup or object, without properties.
const maxFields = 64

// flags returns a bit for each value, from the lowest.
func flags(values ...bool) (bits byte) {
	for i, set := range values {
		if set {
			bits |= 1 << i
		}
	}
	return bits
}

func readFlags(bits byte, values ...*bool) {
	for i, value := range values {
		*value = bits&(1<<i) != 0
	}
}

// framed returns a reader for the length-prefixed message at the front of b, and where that ends; 0 if b ends before.
func framed(b []byte, limit uint64) (r wire.Reader, end int, err error) {
	size, n, err := wire.QUIC.Parse(b)
	if err == nil && size > limit {
		err = wire.ErrTooLarge
	}
	if end = n + int(size); err != nil || n == 0 || len(b) < end {
		return r, 0, err
	}
	return wire.NewReader(wire.QUIC, b[n:end]), end, nil
}

// subgroupHeader follows the type of a streamSubgroup.
type subgroupHeader struct {
	subscribe, group uint64
	moq.Subgroup
}

func (h subgroupHeader) append(b []byte) []byte {
	start := len(b)
	b = append(b, flags(h.EndsGroup, h.Partial, h.Joined), h.Priority)
	for _, n := range [...]uint64{h.subscribe, h.group, h.ID} {
		b = wire.AppendVarint(b, n)
	}
	return wire.QUIC.PrefixLength(b, start)
}

func parseSubgroupHeader(b []byte, _ lite.Version) (h subgroupHeader, n int, err error) {
	r, n, err := framed(b, maxFields)
	if n == 0 {
		return h, 0, err
	}
	readFlags(r.Uint8(), &h.EndsGroup, &h.Partial, &h.Joined)
	h.Priority, h.subscribe, h.group, h.ID = r.Uint8(), r.Varint(), r.Varint(), r.Varint()
	return h, n, r.Close()
}

// statusShift is where an object's status begins among its flags.
const statusShift = 4

// appendObject appends what precedes an object's payload, in a subgroup, a fetch or a datagram.
func appendObject(b []byte, o *moq.Object, timestamp, size uint64) []byte {
	start := len(b)
	b = append(b, flags(o.Stamped, o.Datagram, o.EndsGroup)|byte(o.Status)<<statusShift, o.Priority)
	for _, n := range [...]uint64{o.ID, o.Subgroup, o.Gap, timestamp, size} {
		b = wire.AppendVarint(b, n)
	}
	return wire.QUIC.PrefixLength(append(b, o.Properties...), start)
}

// parseObject accepts only what can be passed on to viewers, since any client can offer the extension.
func parseObject(b []byte) (h ingress.ObjectHeader, n int, err error) {
	r, n, err := framed(b, maxFields+properties.MaxObjectBytes)
	if n == 0 {
		return h, 0, err
	}
	bits := r.Uint8()
	readFlags(bits, &h.Stamped, &h.Datagram, &h.EndsGroup)
	h.Status, h.Priority = moq.ObjectStatus(bits>>statusShift), r.Uint8()
	h.ID, h.Subgroup, h.Gap, h.Timestamp, h.Size = r.Varint(), r.Varint(), r.Varint(), r.Varint(), r.Varint()
	if r.Len() > 0 {
		h.Properties = bytes.Clone(r.Rest())
	}
	if err := cmp.Or(r.Close(), properties.Check(h.Properties)); err != nil {
		return h, 0, fmt.Errorf("%w: %w", moq.ErrMalformed, err)
	}
	h.Marker = h.Size == 0 && properties.IsMarker(h.Properties)
	if known := h.Status.Final() || h.Status == moq.StatusDoesNotExist; h.Status != moq.StatusNormal && (!known || h.Size > 0 || h.Stamped) {
		return h, 0, fmt.Errorf("object status %d: %w", h.Status, moq.ErrMalformed)
	}
	return h, n, nil
}

// appendDatagramPayload appends the payload of a datagram with its object's header, which is empty for a plain frame.
func appendDatagramPayload(b []byte, d moq.Datagram) []byte {
	if d.Object == nil {
		return append(append(b, 0), d.Payload...)
	}
	return append(appendObject(b, d.Object, 0, 0), d.Payload...)
}

// parseDatagramPayload takes that header off d.Payload.
func parseDatagramPayload(d *moq.Datagram) error {
	if rest, plain := bytes.CutPrefix(d.Payload, []byte{0}); plain {
		d.Payload = rest
		return nil
	}
	h, n, err := parseObject(d.Payload)
	if n == 0 || !h.Datagram {
		return cmp.Or(err, moq.ErrMalformed)
	}
	d.Object, d.Payload = &h.Object, d.Payload[n:]
	return nil
}

// appendTrackProperties appends the message that follows TRACK_INFO: the largest object and the properties. It is empty
// for a track of plain frames.
func appendTrackProperties(b []byte, t *moq.Track) []byte {
	start := len(b)
	if p, ok := t.Properties(); ok {
		group, id, known := t.LargestObject()
		b = wire.AppendVarint(wire.AppendVarint(wire.AppendBool(b, known), group), uint64(id))
		b = append(b, p.Encoded...)
	}
	return wire.QUIC.PrefixLength(b, start)
}

// readTrackProperties gives them to w.
func readTrackProperties(r wire.ByteReader, w *moq.TrackWriter) error {
	body, err := wire.ReadMessage(r, wire.QUIC, maxFields+properties.MaxTrackBytes, nil)
	if err != nil || len(body) == 0 {
		return err
	}
	fields := wire.NewReader(wire.QUIC, body)
	known, group, id := fields.Bool(), fields.Varint(), fields.Varint()
	p, err := properties.ReadTrack(fields.Rest())
	if err = cmp.Or(err, fields.Close()); err == nil {
		w.SetLargest(group, id, known)
		w.SetProperties(p)
	}
	return err
}
