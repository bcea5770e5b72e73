package client

import (
	"errors"
	"fmt"
	"testing"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/transport/websocket"
)

// TestRefused: a permanent refusal is not retried. It can be a session code of today, one of relays
// before 0.17, or an HTTP status.
func TestRefused(t *testing.T) {
	closed := func(code session.SessionCode, remote bool) error {
		return fmt.Errorf("handshake: %w", &session.CloseError{Code: code, Remote: remote})
	}
	for _, tt := range []struct {
		err  error
		want bool
	}{
		{nil, false},
		{errors.New("connection refused"), false},
		{&session.LostError{Idle: true, Err: errors.New("x")}, false},
		{closed(session.CodeUnauthorized, true), true},
		{closed(session.CodeUnauthorized, false), false},
		{closed(session.CodeVersion, true), true},
		{&session.CloseError{Code: session.CodeUnauthorized, Remote: true, Reason: "token-expired"}, true},
		{&session.CloseError{Code: session.CodeUnauthorized, Remote: true, Reason: "token-not-yet"}, false}, // may succeed later
		{closed(session.CodeKeyValue, true), true},                                                          // 0.14.12: unauthorized
		{closed(9, true), true},                                                                             // 0.14.12: version
		{closed(20, true), true},                                                                            // 0.14.12: invalid role
		{closed(session.CodeNoError, true), false},
		{closed(session.CodeGoawayTimeout, true), false},
		{closed(64+503, true), false},
		{&transport.StatusError{Status: 401}, true},
		{fmt.Errorf("dial: %w", &transport.StatusError{Status: 403}), true},
		{&transport.StatusError{Status: 404}, false},
		{&transport.StatusError{Status: 429}, false},
		{&session.LostError{Err: &quic.TransportError{Remote: true, ErrorCode: 0x130}}, true},   // TLS: unknown CA
		{&session.LostError{Err: &quic.TransportError{Remote: true, ErrorCode: 0x178}}, true},   // TLS: no common version
		{&session.LostError{Err: &quic.TransportError{Remote: false, ErrorCode: 0x130}}, false}, // we refuse its certificate
		{&session.LostError{Err: &quic.TransportError{Remote: true, ErrorCode: 0x150}}, false},  // TLS: internal error
		{&websocket.StatusError{Status: 401}, true},
		{&websocket.StatusError{Status: 401, Reason: "token-not-yet"}, false},
		{&websocket.StatusError{Status: 502}, false},
	} {
		if got := Refused(tt.err); got != tt.want {
			t.Errorf("Refused(%v) = %v, want %v", tt.err, got, tt.want)
		}
	}
}
