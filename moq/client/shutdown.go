package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/moq/session"
)

// quiet is how long nothing must have been requested before the session ends. Peers that have just
// learnt of a broadcast need that time.
const quiet = time.Second

// Shutdown ends the session after everything has been written and the tracks are finished
// ([moq.TrackWriter.Finish]). It waits until the relay has received all that it has requested, or
// requests within a second, and returns nil. If the session breaks or ctx ends first, it returns an
// error with the tracks that are incomplete. A track that is not finished is live, and Shutdown
// waits for it until ctx ends.
//
// Data that nobody requests is not sent. Cancelling the context of Run or returning from main ends
// the session immediately, and unsent data is lost.
func (c *Client) Shutdown(ctx context.Context) error {
	c.leaving.Store(true)
	err := c.shutdown(ctx)
	if next := c.successor.Load(); next != nil { // the relay may have moved its requests there
		if nextErr := next.Shutdown(ctx); nextErr == nil || err == nil && !Refused(nextErr) {
			return nextErr
		}
	}
	return err
}

func (c *Client) shutdown(ctx context.Context) error {
	conn := c.Conn().Context()
	c.settle(ctx, conn)
	pending, unread := c.pending(), c.access.Origin.Unread()
	if conn.Err() == nil {
		c.Finish(ctx)
	}
	var closed *session.CloseError
	switch cause := context.Cause(conn); {
	case cause != nil && !(errors.As(cause, &closed) && !closed.Remote):
		return fmt.Errorf("session ended before all was delivered: %w", cause)
	case ctx.Err() == nil || !pending:
		return nil
	}
	return fmt.Errorf("not complete: %s: %w", strings.Join(unread, ", "), context.Cause(ctx))
}

// pending reports whether the relay is waiting for an answer or for the rest of a track. The method is not part of
// [session.Engine], which programs may have implemented.
func (c *Client) pending() bool {
	e, ok := c.Engine.(interface{ Pending() bool })
	return ok && e.Pending()
}

// settle waits until nothing has been pending for a while.
func (c *Client) settle(ctx, conn context.Context) {
	tick := time.NewTicker(quiet / 20)
	defer tick.Stop()
	for idle := time.Now(); ctx.Err() == nil && conn.Err() == nil && time.Since(idle) < quiet; {
		select {
		case <-tick.C:
		case <-ctx.Done():
		case <-conn.Done():
		}
		if c.pending() {
			idle = time.Now()
		}
	}
}
