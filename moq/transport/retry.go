package transport

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

// retryPrefix starts the reason that a full relay gives. Milliseconds follow, and perhaps a semicolon and an explanation.
const retryPrefix = "full; retry-ms="

// maxRetry bounds what a server can ask for. The reason of a refused handshake is not authenticated.
const maxRetry = 30 * time.Second

// postponed refuses a handshake, and tells the client how long to wait.
type postponed time.Duration

func (p postponed) Error() string {
	return fmt.Sprint(retryPrefix, time.Duration(p).Milliseconds())
}

// RefusalReason becomes the reason phrase of CONNECTION_REFUSED, in builds with our copy of quic-go.
func (p postponed) RefusalReason() string { return p.Error() }

// RetryAfter returns when to try again, at most 30 s, if err says that a relay is full: it has refused
// the handshake, or closed the session.
func RetryAfter(err error) (wait time.Duration, ok bool) {
	var reason string
	if refused, is := errors.AsType[*quic.TransportError](err); is && refused.Remote && refused.ErrorCode == quic.ConnectionRefused {
		reason = refused.ErrorMessage
	} else if closed, is := errors.AsType[*core.CloseError](err); is && closed.Remote {
		reason = closed.Reason
	}
	digits, full := strings.CutPrefix(reason, retryPrefix)
	digits, _, _ = strings.Cut(digits, ";")
	ms, err := strconv.ParseUint(digits, 10, 32)
	if !full || err != nil {
		return 0, false
	}
	return min(time.Duration(ms)*time.Millisecond, maxRetry), true
}
