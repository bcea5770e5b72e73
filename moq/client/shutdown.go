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

// maxIdle bounds the sum of such pauses. It lets a new viewer ask for a catalog and then for its tracks, but one that keeps asking
// for tracks that have ended cannot hold the session open.
const maxIdle = 3 * quiet

// Shutdown ends the session after everything has been written and the tracks are finished
// ([moq.TrackWriter.Finish]). It waits until the relay has received all that it has requested, or
// requests within a second, and returns nil. If the session breaks or ctx ends first, it returns an
// error with the tracks that are incomplete. A track that is not finished is live, and Shutdown
// waits for it until ctx ends.
//
// It waits for new requests for three seconds in all, however often they come.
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
	const step = quiet / 20
	tick := time.NewTicker(step)
	defer tick.Stop()
	var paused time.Duration
	for idle := time.Now(); ctx.Err() == nil && conn.Err() == nil && time.Since(idle) < quiet && paused < maxIdle; {
		select {
		case <-tick.C:
		case <-ctx.Done():
		case <-conn.Done():
		}
		if c.pending() {
			idle = time.Now()
		} else {
			paused += step
		}
	}
}
