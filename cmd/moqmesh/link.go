package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// How long a command that ends waits for the relay to take the rest: by itself, and when it
// is interrupted.
const (
	parting      = time.Minute
	hastyParting = time.Second
)

// link keeps a command's session up.
type link struct {
	url  string
	cfg  client.Config
	once bool // do not reconnect
	con  *console
	// connected, if not nil, is told of each session.
	connected func(*client.Client)
	upc       chan struct{} // closed when the first session is up

	mu  sync.Mutex
	now *client.Client // the newest session
}

// during runs work beside the session and returns when both have ended. The
// context of work ends with ctx, and with the session for good. Then, and when
// work is done, the session is ended, once the peer has what is owed to it. What
// stopped ctx is not an error.
func (l *link) during(ctx context.Context, work func(context.Context) error) error {
	sessions, hangUp := context.WithCancel(context.WithoutCancel(ctx))
	defer hangUp()
	working, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	ended := make(chan error, 1)
	go func() {
		err := l.run(sessions)
		ended <- err
		stop(err)
	}()
	err := work(working)
	var why error
	if l.once && errors.Is(err, moq.ErrClosed) {
		why = <-ended // it took the broadcast with it, and knows more
	} else {
		if undelivered := l.finish(ctx); err == nil {
			err = undelivered
		}
		hangUp()
		<-ended
	}
	switch {
	case ctx.Err() != nil:
		return nil
	case why != nil:
		return why
	}
	return err
}

// run keeps the session up. A certificate that is not trusted at the beginning will not be
// later: that is a wrong command line, and no relay to wait for.
func (l *link) run(ctx context.Context) error {
	cfg := l.cfg
	c, err := client.Dial(ctx, l.url, cfg)
	if err == nil {
		l.up(c)
		cfg.Dial = cfg.Dial.Again(c.Transport)
		err = c.Run(ctx)
	}
	var untrusted *tls.CertificateVerificationError
	switch {
	case errors.As(err, &untrusted):
		return fmt.Errorf("%w (one that the relay has made up is trusted with --tls-fingerprint, or an http:// URL)", err)
	case l.once, client.Refused(err), ctx.Err() != nil:
		return err
	}
	return client.Run(ctx, l.url, cfg, l.up)
}

func (l *link) up(c *client.Client) {
	l.cfg.Log.Info("connected", "transport", c.Transport, "proto", c.Protocol())
	if l.connected != nil {
		l.connected(c)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.now == nil {
		close(l.upc)
	}
	l.now = c
}

// session waits for the first session.
func (l *link) session(ctx context.Context) (*client.Client, error) {
	select {
	case <-l.upc:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.now, nil
}

// finish ends the session that is up. interrupted has ended if the user wants no more;
// otherwise an error says what of a publisher's the relay has not got.
func (l *link) finish(interrupted context.Context) error {
	l.con.hush()
	l.mu.Lock()
	c := l.now
	l.mu.Unlock()
	if c == nil {
		return nil
	}
	if l.cfg.Role == lite.RolePublisher && interrupted.Err() == nil {
		ctx, cancel := context.WithTimeout(interrupted, parting)
		defer cancel()
		return c.Shutdown(ctx)
	}
	patience := parting
	if interrupted.Err() != nil {
		patience = hastyParting
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(interrupted), patience)
	defer cancel()
	c.Finish(ctx)
	return nil
}
