// Package tokenid marks the ids of tokens that the control API issues. Relays and agents report sessions by these ids
// alone, so the id tells what the API needs to know about a session without asking its store.
//
// An id is the stream, a dot, and a random text of letters and digits, which marks may surround.
package tokenid

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// A stream's id is streamPrefix and StreamLength characters, with which the ids of its tokens begin.
const (
	streamPrefix = "st_"
	StreamLength = 16
)

// New returns the id of a token for a stream.
func New(stream, random string) string {
	part := strings.TrimPrefix(stream, streamPrefix)
	if len(part) != StreamLength {
		return random
	}
	return part + "." + random
}

// Stream returns the id of a token's stream; "" = unknown, as in the tokens of 0.1.0.
func Stream(id string) string {
	if len(id) <= StreamLength || id[StreamLength] != '.' {
		return ""
	}
	return streamPrefix + id[:StreamLength]
}

const publisherMark = "p-"

// ForPublisher marks the random text of a publisher's token.
func ForPublisher(random string) string { return publisherMark + random }

// IsPublisher reports whether an id has that mark. Those of earlier releases do not.
func IsPublisher(id string) bool { return strings.Contains(id, "."+publisherMark) }

const clipMark = "c-"

// ForClip marks the random text of a token that reads one recording and has no seat.
func ForClip(random string) string { return clipMark + random }

// IsClip reports whether an id has that mark.
func IsClip(id string) bool { return strings.HasPrefix(id[strings.IndexByte(id, '.')+1:], clipMark) }

const eventsMark = "e-"

// ForEvents marks the random text of the token with which the API itself publishes a stream's timed events.
func ForEvents(random string) string { return eventsMark + random }

// IsEvents reports whether an id has that mark. Its session is neither a viewer nor an encoder.
func IsEvents(id string) bool { return strings.Contains(id, "."+eventsMark) }

// Tokens of a seat for one viewer end with seatMark and the key of the seat. A seat's id is seatPrefix and that key.
const (
	seatMark   = "~"
	seatPrefix = "seat:"
	keyBytes   = 8
)

// ForOneViewer marks an id as that of a seat from which only one viewer may watch. All its tokens get the same mark.
func ForOneViewer(id, stream, subject string) string {
	return id + seatMark + seatKey(stream, subject)
}

// SeatOf returns the id of the seat that a viewer has in a stream.
func SeatOf(stream, subject string) string { return seatPrefix + seatKey(stream, subject) }

func seatKey(stream, subject string) string {
	sum := sha256.Sum256([]byte(stream + " " + subject))
	return hex.EncodeToString(sum[:keyBytes])
}

// Seat returns the id of the seat of a token with that mark; "" = it has none. A relay lists it among the ids of tokens
// while somebody watches from the seat, and closing it ends those sessions. Agents pass it on like any other.
func Seat(id string) string {
	if _, key, _ := strings.Cut(id, seatMark); len(key) == 2*keyBytes {
		return seatPrefix + key
	}
	return ""
}

// IsSeat reports whether an id is that of a seat, and not of a token.
func IsSeat(id string) bool { return strings.HasPrefix(id, seatPrefix) }

// AnonymousPrefix begins the subjects of viewers who took a seat without a key.
const AnonymousPrefix = "vw_public_"

// Anonymous reports whether the viewer with a subject took a seat without a key.
func Anonymous(subject string) bool { return strings.HasPrefix(subject, AnonymousPrefix) }
