// Package lite07 is the wire codec of the messages that are new in moq-lite-07, without those for routing between relays.
// SETUP, GROUP, PROBE and GOAWAY have hardly changed, and are in package lite.
//
// Append writes a whole message: its type if it has one, its length and its body. Requests have no type, so their Decode
// functions take a body from [ReadBody]. The other streams have a Read function that returns their next message.
//
// The codec knows layouts, not meaning. Names in capitals are those of draft-lcurley-moq-lite.
package lite07

import (
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

const enc = wire.Leading64

// The types of streams that earlier versions lack.
const (
	StreamAuth      lite.BidiStream = 7
	StreamTracks    lite.BidiStream = 8
	StreamDatagrams lite.BidiStream = 9
	StreamAnnounce  lite.UniStream  = 3
)

// MaxBody is the length of the longest message in bytes.
const MaxBody = 1<<16 - 1

// Unlimited is an age that is absent.
const Unlimited = time.Duration(math.MaxInt64)

// ErrInvalid is wrapped by the error for a message that breaks the format. That ends the session, whereas a stream that
// breaks off ends only its request.
var ErrInvalid = errors.New("invalid message")

// Message is any message with a length.
type Message interface {
	Append(b []byte) []byte
}

// ReadBody reads a message that has no type. The error is io.EOF only if the stream ends before it.
func ReadBody(r wire.ByteReader) ([]byte, error) {
	body, err := wire.ReadMessage(r, enc, MaxBody, nil)
	if errors.Is(err, wire.ErrTooLarge) {
		err = fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return body, err
}

// decoders has the messages of one stream by their types.
type decoders map[uint64]func(*wire.Reader) Message

func (d decoders) read(r wire.ByteReader, stream string) (Message, error) {
	kind, err := enc.ReadVarint(r)
	if err != nil {
		return nil, err
	}
	fields, ok := d[kind]
	if !ok {
		return nil, fmt.Errorf("%w: type %d on %s", ErrInvalid, kind, stream)
	}
	body, err := ReadBody(r)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return nil, err
	}
	return decode(body, fmt.Sprintf("type %d on %s", kind, stream), fields)
}

func decode[M any](body []byte, name string, fields func(*wire.Reader) M) (M, error) {
	r := wire.NewReader(enc, body)
	m := fields(&r)
	if err := r.Close(); err != nil {
		return m, fmt.Errorf("%w: %s: %w", ErrInvalid, name, err)
	}
	return m, nil
}

// check fails r unless ok.
func check(r *wire.Reader, ok bool, what string) {
	if !ok {
		r.Fail(fmt.Errorf("%s: %w", what, wire.ErrValue))
	}
}

// appendTyped appends a type, and with its length the body that fields appends.
func appendTyped(b []byte, kind uint64, fields func(b []byte) []byte) []byte {
	b = enc.AppendVarint(b, kind)
	return enc.PrefixLength(fields(b), len(b))
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = enc.AppendVarint(b, n)
	}
	return b
}

// appendList appends the length of a list, and its entries.
func appendList[E any](b []byte, list []E, appendOne func(E, []byte) []byte) []byte {
	b = enc.AppendVarint(b, uint64(len(list)))
	for _, e := range list {
		b = appendOne(e, b)
	}
	return b
}

func readList[E any](r *wire.Reader, most int, readOne func(*wire.Reader) E) (list []E) {
	for n := r.Count(most); n > 0 && r.Err() == nil; n-- {
		list = append(list, readOne(r))
	}
	return list
}

func appendID(id uint64, b []byte) []byte { return enc.AppendVarint(b, id) }

// readKey reads a group's start or a bound of such. The data model has 62 bits, and higher bounds mean the same to it.
func readKey(r *wire.Reader) uint64 { return min(r.Varint(), wire.MaxVarint) }

func appendOptional(b []byte, o lite.Optional) []byte { return enc.AppendOptional(b, o.V, o.OK) }

func readOptional(r *wire.Reader) lite.Optional {
	v, ok := r.Optional()
	return lite.Optional{V: min(v, wire.MaxVarint-1), OK: ok}
}

func millis(d time.Duration) uint64 { return uint64(max(d.Milliseconds(), 0)) }

// duration converts milliseconds. It saturates below Unlimited.
func duration(ms uint64) time.Duration {
	return time.Duration(min(ms, uint64(Unlimited/time.Millisecond))) * time.Millisecond
}

func appendAge(b []byte, age time.Duration) []byte {
	return enc.AppendOptional(b, millis(age), age != Unlimited)
}

func readAge(r *wire.Reader) time.Duration {
	if ms, ok := r.Optional(); ok {
		return duration(ms)
	}
	return Unlimited
}
