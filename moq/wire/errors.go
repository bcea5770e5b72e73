// Package wire has what the codecs of all MoQ protocols need: the two varint encodings, a sticky
// [Reader] for message bodies, length-prefixed framing, broadcast paths, stream error codes and the
// route hash.
//
// It only converts bytes to values and back: no sockets, no clock, no goroutines. Invalid input
// never panics, and never makes it allocate more than has arrived.
package wire

import "errors"

// Errors in messages. Decoders wrap these; test with errors.Is.
var (
	// ErrShort: the body ended before its fields did.
	ErrShort = errors.New("message too short")
	// ErrTrailing: bytes were left over after the last field.
	ErrTrailing = errors.New("bytes left over")
	// ErrValue: a field has a value that its type does not allow.
	ErrValue = errors.New("invalid value")
	// ErrTooLarge: a number or a length exceeds its limit.
	ErrTooLarge = errors.New("too large")
	// ErrTooMany: a list has too many entries.
	ErrTooMany = errors.New("too many entries")
	// ErrUTF8: a string is not UTF-8.
	ErrUTF8 = errors.New("invalid UTF-8")
	// ErrDuplicate: an entry that must be unique is repeated.
	ErrDuplicate = errors.New("duplicate entry")
)
