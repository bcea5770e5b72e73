package mediacmd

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
	con  *console
	// connected, if not nil, is told of each session.
	connected func(*client.Client)

	relays *client.Relays // set before work begins
}

// during runs work beside the session and returns when both have ended. The
// context of work ends with ctx, and with the session for good. Then, and when
// work is done, the session is ended, once the peer has what is owed to it. What
// stopped ctx is not an error.
func (l *link) during(ctx context.Context, work func(context.Context) error) error {
	var err error
	if l.relays, err = client.NewRelays(l.urls, l.cfg); err != nil {
		return err
	}
	sessions, hangUp := context.WithCancel(context.WithoutCancel(ctx))
	defer hangUp()
	working, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	ended := make(chan error, 1)
	go func() {
		err := l.relays.Run(sessions, l.up)
		ended <- err
		stop(err)
	}()
	err = work(working)
	var why error
	if l.cfg.Once && errors.Is(err, moq.ErrClosed) {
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
	return adviseTrust(err)
}

func adviseTrust(err error) error {
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return fmt.Errorf("%w (one that the relay has made up is trusted with --tls-fingerprint, or an http:// URL)", err)
	}
	return err
}

func (l *link) up(c *client.Client) {
	l.cfg.Log.Info("connected", "transport", c.Transport, "proto", c.Protocol())
	if l.connected != nil {
		l.connected(c)
	}
}

// finish ends the sessions that are up. interrupted has ended if the user wants no more;
// otherwise an error says what of a publisher's the relay has not got.
func (l *link) finish(interrupted context.Context) error {
	l.con.hush()
	if l.cfg.Role == lite.RolePublisher && interrupted.Err() == nil {
		ctx, cancel := context.WithTimeout(interrupted, parting)
		defer cancel()
		return l.relays.Shutdown(ctx)
	}
	patience := parting
	if interrupted.Err() != nil {
		patience = hastyParting
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(interrupted), patience)
	defer cancel()
	var finishing sync.WaitGroup
	for _, c := range l.relays.Sessions() {
		finishing.Go(func() { c.Finish(ctx) })
	}
	finishing.Wait()
	return nil
}
