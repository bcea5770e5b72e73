package moqlite

import (
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/fetchrange"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// streamFetchRange requests a range of objects from another of our relays; docs/reference/objects.md has its format. It
// is used if the SETUP of both sides has Ranges.
const streamFetchRange lite.BidiStream = 0x2d78

// longestFill is longer than any relay waits for a source.
const longestFill = time.Hour

// rangeRequest is the message on a streamFetchRange. Like all requests it has the varints of the session's version.
type rangeRequest struct {
	broadcast, track string
	fetchrange.Request
}

func (m rangeRequest) append(b []byte, enc wire.Encoding) []byte {
	start := len(b)
	b = enc.AppendString(enc.AppendString(b, m.broadcast), m.track)
	b = append(b, flags(m.Backward, m.Limited), m.Priority)
	fill := uint64(min(max(m.FillTimeout, 0), longestFill).Milliseconds())
	for _, n := range [...]uint64{m.From.Group, m.From.ID, m.To.Group, m.To.ID, fill, m.Relay} {
		b = enc.AppendVarint(b, n)
	}
	return enc.PrefixLength(b, start)
}

func decodeRangeRequest(body []byte, enc wire.Encoding) (m rangeRequest, err error) {
	r := wire.NewReader(enc, body)
	m.broadcast, m.track = r.Path(lite.MaxPath), r.String(lite.MaxTrackName)
	readFlags(r.Uint8(), &m.Backward, &m.Limited)
	m.Priority = r.Uint8()
	for _, n := range [...]*uint64{&m.From.Group, &m.From.ID, &m.To.Group, &m.To.ID} {
		*n = min(r.Varint(), fetchrange.Last)
	}
	m.FillTimeout = time.Duration(min(r.Varint(), uint64(longestFill.Milliseconds()))) * time.Millisecond
	m.Relay = min(r.Varint(), wire.MaxVarint)
	return m, r.Close()
}

// rangeRefusals has the errors that no stream code stands for. The status of an answer is 0, or 1 more than an index
// here.
var rangeRefusals = []error{fetchrange.ErrInvalid, fetchrange.ErrMandatory, fetchrange.ErrUnsupported}

// statusRefused is the status of an answer that a publisher's refusal follows.
const statusRefused = 255

// rangeAnswer is the first message in the other direction.
type rangeAnswer struct {
	status uint8
	fetchrange.Answer
}

func (m rangeAnswer) append(b []byte) []byte {
	start := len(b)
	b = wire.AppendBool(append(b, m.status), m.EndOfTrack)
	b = wire.AppendVarint(wire.AppendVarint(b, m.End.Group), m.End.ID)
	return wire.QUIC.PrefixLength(append(b, m.Properties.Encoded...), start)
}

func parseRangeAnswer(b []byte, _ lite.Version) (m rangeAnswer, n int, err error) {
	r, n, err := framed(b, maxFields+properties.MaxTrackBytes)
	if n == 0 {
		return m, 0, err
	}
	m.status, m.EndOfTrack = r.Uint8(), r.Bool()
	m.End.Group, m.End.ID = r.Varint(), r.Varint()
	m.Properties, err = properties.ReadTrack(r.Rest())
	if err != nil {
		return m, 0, fmt.Errorf("%w: %w", moq.ErrMalformed, err)
	}
	return m, n, r.Close()
}

// err returns why the request was refused, or nil.
func (m rangeAnswer) err() error {
	switch {
	case m.status == 0:
		return nil
	case int(m.status) > len(rangeRefusals):
		return fetchrange.ErrUnknown
	}
	return rangeRefusals[m.status-1]
}

// appendRangeObject appends what precedes the payload of an object in a range.
func appendRangeObject(b []byte, group uint64, h ingress.ObjectHeader) []byte {
	return appendObject(wire.AppendVarint(b, group), &h.Object, h.Timestamp, h.Size)
}

func parseRangeObject(b []byte) (group uint64, h ingress.ObjectHeader, n int, err error) {
	group, start, err := wire.QUIC.Parse(b)
	if start == 0 || err != nil {
		return 0, h, 0, err
	}
	if h, n, err = parseObject(b[start:]); n == 0 {
		return 0, h, 0, err
	}
	if h.Size > moq.MaxFrame {
		return 0, h, 0, moq.ErrFrameTooLarge
	}
	return group, h, start + n, nil
}
