package websocket

import (
	"errors"
	"fmt"

	"github.com/coder/websocket"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/transport/qmux"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// Close statuses 4000 to 4999 are for private use (RFC 6455 §7.4.2). A session code below
// maxPrivate is sent as privateStatus+code.
const (
	privateStatus = 4000
	maxPrivate    = 1000
)

// maxStatusReason is the longest reason in a WebSocket close frame, in bytes.
const maxStatusReason = 123

// statusOf returns the status for a WebSocket close frame. ok is false if the connection has failed
// and none can be sent.
func statusOf(cause error) (status websocket.StatusCode, reason string, ok bool) {
	var closed *core.CloseError
	var broken *qmux.ViolationError
	var remote *qmux.RemoteError
	switch {
	case errors.As(cause, &closed):
		return statusOfCode(closed.Code), wire.CutText(closed.Reason, maxStatusReason), true
	case errors.As(cause, &broken):
		return websocket.StatusProtocolError, string(broken.Violation), true
	case errors.As(cause, &remote):
		return websocket.StatusProtocolError, "", true
	}
	return 0, "", false
}

func statusOfCode(code core.SessionCode) websocket.StatusCode {
	switch {
	case code == core.CodeNoError:
		return websocket.StatusNormalClosure
	case code < maxPrivate:
		return privateStatus + websocket.StatusCode(code)
	}
	return websocket.StatusInternalError
}

// closeErrorOf translates the WebSocket close frame of a peer that sent no qmux close before. It
// returns other errors unchanged.
func closeErrorOf(err error) error {
	var ce websocket.CloseError
	if !errors.As(err, &ce) {
		return err
	}
	closed := &core.CloseError{Reason: ce.Reason, Remote: true}
	switch {
	case ce.Code >= privateStatus && ce.Code < privateStatus+maxPrivate:
		closed.Code = core.SessionCode(ce.Code - privateStatus)
	case ce.Code != websocket.StatusNormalClosure && ce.Code != websocket.StatusGoingAway && ce.Code != websocket.StatusNoStatusRcvd:
		return fmt.Errorf("peer closed the WebSocket: %w", ce)
	}
	return closed
}
