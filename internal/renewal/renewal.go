// Package renewal has what sessions, relays and clients share to replace the token of an open session.
//
// A session passes each token that its peer presents to an [Authority], which a relay implements. A client presents
// tokens with the [Present] function that its session provides.
package renewal

import (
	"context"
	"errors"
	"iter"
	"time"
)

// MaxToken is the length of the longest token in bytes.
const MaxToken = 16 << 10

// Right is the permission to publish or to read one broadcast.
type Right struct {
	Path    string // relative to the session's root
	Publish bool   // false = read
}

// Presentation describes the tokens in one message of a peer.
type Presentation struct {
	// Tokens has at least one entry.
	Tokens []string
	// WithRequest is true if the tokens came with a new request, and false if the peer asks for a renewal. Only a
	// renewal may end other requests.
	WithRequest bool
	// Needs is the right that the new request needs; nil if it names no broadcast.
	Needs *Right
	// InUse yields the rights that the session's open requests rely on.
	InUse iter.Seq[Right]
}

// Authority decides about the tokens that the peer of one session presents. Its methods are called concurrently.
type Authority interface {
	// Present verifies a token and makes it the session's token. replaced is false if the session is unchanged: after a
	// [*Refusal], or because the session's own token already does what is needed.
	Present(ctx context.Context, p Presentation) (replaced bool, err error)
	// Expires returns when the session will be closed unless it is renewed; zero = never, or unknown.
	Expires() time.Time
	// Patterns returns patterns of paths, as in a token, that cover at least what the session may publish and read.
	Patterns() (publish, subscribe []string)
}

// Present sends a token to the relay, and returns the time until the session expires; 0 = never, or unknown. The error
// is a [*Refusal] if the relay refuses the token, and [ErrUnsupported] if it does not offer renewal.
type Present func(ctx context.Context, token string) (left time.Duration, err error)

// ErrUnsupported means that the relay or the protocol version cannot renew a token within a session.
var ErrUnsupported = errors.New("the relay cannot renew a token within a session")

// These codes refuse tokens that are presented during a session. The codes that refuse a new session apply too.
const (
	CodeMismatch       = "token-mismatch"
	CodeNarrower       = "token-narrower"
	CodeNoSessionToken = "no-session-token"
	CodeTooOften       = "too-many-tokens"
	CodeUnsupported    = "renewal-unsupported"
)

var explanations = map[string]string{
	CodeMismatch:       "the token is for another account, stream, holder or role than the session",
	CodeNarrower:       "the token does not cover the session's other requests",
	CodeNoSessionToken: "present the first token in the URL or in SETUP",
	CodeTooOften:       "present at most one new token a second",
	CodeUnsupported:    "open a new session with the token",
}

// Refusal is the reason why a token was not accepted. Its text is sent to the peer.
type Refusal struct {
	Code string
}

// Error returns the code, followed by a colon and an explanation if it has one.
func (r *Refusal) Error() string {
	if explanation, ok := explanations[r.Code]; ok {
		return r.Code + ": " + explanation
	}
	return r.Code
}
