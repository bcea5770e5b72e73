package lite

import (
	"fmt"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// SubscribeAnswer says which answer a message on a subscribe stream is. Its
// values are ours: the wire numbers the answers differently by version.
type SubscribeAnswer uint8

// The answers.
const (
	AnswerOK    SubscribeAnswer = iota + 1 // [SubscribeOK]; up to 04
	AnswerStart                            // [SubscribeStart]; 05 and later
	AnswerEnd                              // [SubscribeEnd]; 05 and later
	AnswerDrop                             // [SubscribeDrop]; 03 to 06
)

// answers returns the answers of a version by their type on the wire.
func (v Version) answers() []SubscribeAnswer {
	if v >= V05 {
		return []SubscribeAnswer{AnswerStart, AnswerEnd, AnswerDrop}
	}
	return []SubscribeAnswer{AnswerOK, AnswerDrop}
}

// ReadSubscribeAnswer reads the next answer of a subscribe stream. A type the
// version does not have is wire.ErrValue, which fails the track. io.EOF is the
// publisher's FIN. For buf see [wire.ReadMessage].
func ReadSubscribeAnswer(r wire.ByteReader, v Version, buf []byte) (SubscribeAnswer, []byte, error) {
	if !v.typedAnswers() {
		body, err := ReadBody(r, v, buf)
		return AnswerOK, body, err
	}
	n, err := readType(r, v)
	if err != nil {
		return 0, nil, err
	}
	answers := v.answers()
	if n >= uint64(len(answers)) {
		return 0, nil, fmt.Errorf("subscribe answer type %d: %w", n, wire.ErrValue)
	}
	body, err := readTypedBody(r, v, MaxRequest, buf)
	return answers[n], body, err
}

// typedAnswers reports whether answers have a type in front; the only answer of
// 01 and 02 has none.
func (v Version) typedAnswers() bool { return v >= V03 }

// appendType appends the type of an answer.
func (a SubscribeAnswer) appendType(b []byte, v Version) []byte {
	if !v.typedAnswers() {
		return b
	}
	for n, answer := range v.answers() {
		if answer == a {
			return v.Encoding().AppendVarint(b, uint64(n))
		}
	}
	panic(fmt.Sprintf("lite: subscribe answer %d does not exist on %s", a, v))
}

// SubscribeOK accepts a subscription, SUBSCRIBE_OK. Up to 04, where it is
// required and may repeat; 01 carries the priority alone, 02 nothing.
type SubscribeOK struct {
	Preferences // what the publisher serves; peers echo the priority and send the rest zero
}

// Append appends the framed message.
func (m SubscribeOK) Append(b []byte, v Version) []byte {
	b = AnswerOK.appendType(b, v)
	start := len(b)
	if v != V02 {
		b = m.Preferences.append(b, v)
	}
	return v.Encoding().PrefixLength(b, start)
}

// DecodeSubscribeOK decodes a body.
func DecodeSubscribeOK(body []byte, v Version) (m SubscribeOK, err error) {
	r := v.reader(body)
	if v != V02 {
		m.Preferences = readPreferences(&r, v)
	}
	return m, finish(&r, "SUBSCRIBE_OK")
}

// SubscribeStart names the first group that will be served, SUBSCRIBE_START.
// Groups below it are dropped. Sent once; never for an empty track. 05 and later.
type SubscribeStart struct {
	Group uint64 // sequence
}

// Append appends the framed message.
func (m SubscribeStart) Append(b []byte, v Version) []byte {
	b = AnswerStart.appendType(b, v)
	start := len(b)
	b = v.Encoding().AppendVarint(b, m.Group)
	return v.Encoding().PrefixLength(b, start)
}

// DecodeSubscribeStart decodes a body.
func DecodeSubscribeStart(body []byte, v Version) (m SubscribeStart, err error) {
	r := v.reader(body)
	m.Group = r.Varint()
	return m, finish(&r, "SUBSCRIBE_START")
}

// SubscribeEnd says where the track ends, SUBSCRIBE_END. Sent once, as soon as
// the final sequence is known. 05 and later.
type SubscribeEnd struct {
	Group uint64 // sequence after the last; 0 = nothing was produced
}

// Append appends the framed message.
func (m SubscribeEnd) Append(b []byte, v Version) []byte {
	enc := v.Encoding()
	b = AnswerEnd.appendType(b, v)
	start := len(b)
	b = enc.AppendVarint(b, m.Group)
	return enc.PrefixLength(b, start)
}

// DecodeSubscribeEnd decodes a body.
func DecodeSubscribeEnd(body []byte, v Version) (m SubscribeEnd, err error) {
	r := v.reader(body)
	m.Group = r.Varint()
	return m, finish(&r, "SUBSCRIBE_END")
}

// SubscribeDrop accounts for groups that will not be served, SUBSCRIBE_DROP. 03 to 06.
type SubscribeDrop struct {
	First uint64 // sequence
	Last  uint64 // sequence, inclusive
	Code  uint64 // stream error code that says why
}

// Append appends the framed message.
func (m SubscribeDrop) Append(b []byte, v Version) []byte {
	enc := v.Encoding()
	b = AnswerDrop.appendType(b, v)
	start := len(b)
	b = enc.AppendVarint(b, m.First)
	b = enc.AppendVarint(b, m.Last)
	b = enc.AppendVarint(b, m.Code)
	return enc.PrefixLength(b, start)
}

// DecodeSubscribeDrop decodes a body.
func DecodeSubscribeDrop(body []byte, v Version) (m SubscribeDrop, err error) {
	r := v.reader(body)
	m.First = r.Varint()
	m.Last = r.Varint()
	m.Code = r.Varint()
	return m, finish(&r, "SUBSCRIBE_DROP")
}
