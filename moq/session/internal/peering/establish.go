package peering

import (
	"context"
	"errors"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

// Establish runs the handshake, and counts timeouts.
func (p *Peer) Establish(ctx context.Context, handshake func(context.Context) error) error {
	err := Establish(ctx, p.Conn, handshake, p.Fail)
	if err != nil {
		p.CountTimeout(err)
	}
	return err
}

// Establish runs a handshake once conn is ready, until ctx ends. If that fails, it closes conn with
// fail and returns the underlying reason.
func Establish(ctx context.Context, conn core.Conn, handshake func(context.Context) error, fail func(error)) error {
	defer context.AfterFunc(ctx, func() { fail(context.Cause(ctx)) })()
	err := Ready(ctx, conn)
	if err == nil {
		err = handshake(ctx)
	}
	if err == nil {
		return nil
	}
	var closed *core.CloseError
	switch {
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case errors.As(context.Cause(conn.Context()), &closed):
		err = closed
	}
	fail(err)
	return err
}

// Ready waits until conn has credit. Some transports have none before the peer's first message.
func Ready(ctx context.Context, conn core.Conn) error {
	if c, ok := conn.(interface{ Ready(context.Context) error }); ok {
		return c.Ready(ctx)
	}
	return nil
}
