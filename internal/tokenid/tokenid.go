// Package tokenid marks the ids of tokens that the control API issues. Relays and agents report sessions by these ids
// alone, so the id tells what the API needs to know about a session without asking its store.
//
// An id is the stream, a dot, and a random text of letters and digits, which marks may surround.
package tokenid

import (
	"strings"
)

const publisherMark = "p-"

// ForPublisher marks the random text of a publisher's token.
func ForPublisher(random string) string { return publisherMark + random }

// IsPublisher reports whether an id has that mark. Those of earlier releases do not.
func IsPublisher(id string) bool { return strings.Contains(id, "."+publisherMark) }
