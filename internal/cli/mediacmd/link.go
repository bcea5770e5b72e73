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
	urls []string
	cfg  client.Config
	once bool // do not reconnect
	con  *console
	// connected, if not nil, is told of each session.
	connected func(*client.Client)
	upc       chan struct{} // closed when the first session is up

	relays *client.Relays // nil with one relay; set before work begins

	mu  sync.Mutex
	now *client.Client // the newest session
}

// during runs work beside the session and returns when both have ended. The
// context of work ends with ctx, and with the session for good. Then, and when
// work is done, the session is ended, once the peer has what is owed to it. What
// stopped ctx is not an error.
func (l *link) during(ctx context.Context, work func(context.Context) error) error {
	if len(l.urls) > 1 {
		cfg := l.cfg
		cfg.FailUntrusted = true
		var err error
		if l.relays, err = client.NewRelays(l.urls, cfg); err != nil {
			return err
		}
	}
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
	if l.relays != nil {
		return adviseTrust(l.relays.Run(ctx, l.up))
	}
	cfg := l.cfg
	c, err := client.Dial(ctx, l.urls[0], cfg)
	if err == nil {
		l.up(c)
		cfg.Dial = cfg.Dial.Again(c.Transport)
		err = c.Run(ctx)
	}
	if untrusted(err) || l.once || client.Refused(err) || ctx.Err() != nil {
		return adviseTrust(err)
	}
	return client.Run(ctx, l.urls[0], cfg, l.up)
}

func untrusted(err error) bool {
	_, ok := errors.AsType[*tls.CertificateVerificationError](err)
	return ok
}

func adviseTrust(err error) error {
	if untrusted(err) {
		return fmt.Errorf("%w (one that the relay has made up is trusted with --tls-fingerprint, or an http:// URL)", err)
	}
	return err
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

// finish ends the sessions that are up. interrupted has ended if the user wants no more;
// otherwise an error says what of a publisher's the relay has not got.
func (l *link) finish(interrupted context.Context) error {
	l.con.hush()
	l.mu.Lock()
	c := l.now
	l.mu.Unlock()
	if c == nil {
		return nil
	}
	sessions, shutdown := []*client.Client{c}, c.Shutdown
	if l.relays != nil {
		sessions, shutdown = l.relays.Sessions(), l.relays.Shutdown
	}
	if l.cfg.Role == lite.RolePublisher && interrupted.Err() == nil {
		ctx, cancel := context.WithTimeout(interrupted, parting)
		defer cancel()
		return shutdown(ctx)
	}
	patience := parting
	if interrupted.Err() != nil {
		patience = hastyParting
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(interrupted), patience)
	defer cancel()
	var finishing sync.WaitGroup
	for _, c := range sessions {
		finishing.Go(func() { c.Finish(ctx) })
	}
	finishing.Wait()
	return nil
}
