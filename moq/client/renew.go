package client

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/renewal"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport/websocket"
)

// stay connects to a relay, and serves the session until it ends. With Config.Renew it presents each new token, and
// changes to a new session if the relay does not accept it there. up is called for each session.
func stay(ctx context.Context, url string, cfg Config, up func(*Client)) error {
	token, err := cfg.token(ctx, url)
	if err != nil {
		return err
	}
	began := time.Now()
	c, err := dialWith(ctx, url, token, cfg)
	if err == nil {
		up(c)
		if cfg.tokens == nil {
			err = c.Run(ctx)
		} else {
			cfg.Dial = cfg.Dial.Again(c.Transport)
			r := &renewer{url: url, cfg: cfg, up: up, current: serve(ctx, c, token)}
			err = r.run(ctx)
			token = r.current.token
		}
	}
	if cfg.survivesExpiry(ctx, token, err) {
		return &expiryError{err, time.Since(began)}
	}
	return err
}

// token returns the token for a new session: that of the keeper, or else that in the URL; "" = none.
func (c Config) token(ctx context.Context, url string) (string, error) {
	if c.tokens == nil {
		return tokenIn(url), nil
	}
	return c.tokens.current(ctx)
}

// These are the reasons with which a moqmesh relay closes a session whose grant has expired, and refuses an expired token.
const grantExpired, tokenExpired = "expired", "token-expired"

// survivesExpiry reports whether err says that a token or grant has expired, and a new session may get another.
func (c Config) survivesExpiry(ctx context.Context, token string, err error) bool {
	reason := refusalReason(err)
	switch {
	case c.Once, reason != grantExpired && reason != tokenExpired:
		return false
	case c.tokens == nil: // the grant may be shorter than the token, or come without one
		expires := timesOf(token).Expires
		return reason == grantExpired && (expires == 0 || expires > float64(time.Now().Unix()+1))
	}
	c.tokens.expire(time.Now(), token)
	if reason == grantExpired {
		return true
	}
	next, err := c.tokens.current(ctx)
	return err != nil || next != token
}

// refusalReason returns what the relay said when it refused us; "" if it said nothing, or err is no refusal.
func refusalReason(err error) string {
	if !Refused(err) {
		return ""
	}
	if closed, ok := errors.AsType[*session.CloseError](err); ok {
		return closed.Reason
	}
	if status, ok := errors.AsType[*websocket.StatusError](err); ok {
		return status.Reason
	}
	return ""
}

// expiryError is the end of a session at an expiry that need not be final. It does not wrap its cause, so that [Refused]
// is false for it.
type expiryError struct {
	cause error
	lived time.Duration
}

func (e *expiryError) Error() string { return e.cause.Error() }

// servedSession is a session that runs in the background.
type servedSession struct {
	*Client
	token string // that the relay has accepted last
	ended chan struct{}
	err   error // why the session has ended; valid when ended is closed
}

func serve(ctx context.Context, c *Client, token string) *servedSession {
	s := &servedSession{Client: c, token: token, ended: make(chan struct{})}
	go func() {
		defer close(s.ended)
		s.err = c.Run(ctx)
	}()
	return s
}

// close ends the session and waits for that.
func (s *servedSession) close() {
	s.Close(session.CodeNoError, "")
	<-s.ended
}

// renewer keeps a client at one relay while its tokens change.
type renewer struct {
	url     string
	cfg     Config
	up      func(*Client)
	current *servedSession
}

// run returns when the current session has ended, with the reason.
func (r *renewer) run(ctx context.Context) error {
	r.askExpiry()
	for failures := 0; ; {
		open := r.current.Conn().Context()
		token, ok := r.cfg.tokens.awaitOther(open, r.current.token)
		if !ok {
			<-r.current.ended
			return r.current.err
		}
		err := r.present(token)
		if err != nil && open.Err() == nil && !r.current.leaving.Load() {
			r.logRefusal(err)
			err = r.changeSession(ctx, token)
		}
		if err == nil {
			failures = 0
			continue
		}
		if open.Err() == nil {
			r.cfg.Log.Warn("new token not accepted; will retry", "err", err)
		}
		failures++
		_ = timing.Sleep(open, backoff.After(failures, time.Second, maxRenewRetry)) // awaitOther looks at the context
		if Refused(err) {
			r.cfg.tokens.replace(open, token)
		}
	}
}

func (r *renewer) logRefusal(err error) {
	if errors.Is(err, renewal.ErrUnsupported) {
		r.cfg.Log.Debug("changing sessions for a new token", "err", err)
	} else {
		r.cfg.Log.Info("changing sessions for a new token", "err", err)
	}
}

// askExpiry finds out when a token expires that does not say so itself. Presenting the session's own token changes nothing.
func (r *renewer) askExpiry() {
	if timesOf(r.current.token).Expires == 0 {
		_ = r.present(r.current.token) // without an answer the token is renewed when the relay closes the session
	}
}

// present makes a token that of the current session.
func (r *renewer) present(token string) error {
	left, err := r.current.presentToken(r.current.Conn().Context(), token)
	if err != nil {
		return err
	}
	r.current.token = token
	r.cfg.tokens.confirm(time.Now(), token, left)
	return nil
}

// changeSession replaces the current session by one with a new token. Both serve the same origin, so its tracks continue over
// the new one. The old session stays if the new one fails.
func (r *renewer) changeSession(ctx context.Context, token string) error {
	c, err := dialWith(ctx, r.url, token, r.cfg)
	if err != nil {
		return err
	}
	old, next := r.current, serve(ctx, c, token)
	old.successor.Store(c)
	if !awaitTakeover(old, next) {
		old.successor.Store(nil)
		return next.err
	}
	r.current = next
	r.up(c)
	if old.leaving.Load() { // Shutdown ends it once everything has arrived
		<-old.ended
	}
	old.close()
	r.askExpiry()
	return nil
}

// awaitTakeover waits until a new session can replace the old one, and returns false if it ends first. A relay refuses a
// session only after the handshake, so the proof is that it has exchanged the same announcements.
func awaitTakeover(old, next *servedSession) bool {
	began := time.Now()
	tick := time.NewTicker(beat)
	defer tick.Stop()
	for {
		select {
		case <-next.ended:
			return false
		case <-old.ended:
			return true
		case now := <-tick.C:
			announced := next.announced.Load() || !old.announced.Load()
			if now.Sub(began) >= handover && announced && next.Offers() >= old.Offers() {
				return true
			}
		}
	}
}
