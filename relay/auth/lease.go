package auth

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/token"
)

// Lease is a grant of the service at auth.url, which can change it or take it back while the session is open. Whoever
// gets one calls End when the session or request is over. A nil *Lease is that of a grant which nobody changes.
type Lease struct {
	service *service
	about   question
	started time.Time
	recheck chan struct{} // asks Keep for a question now
	grant   atomic.Pointer[Grant]

	mu    sync.Mutex // guards the rest
	term  term
	over  LeaseEnd // set by Keep; "" = not by the service
	ended bool
	wider gate.Gate
}

// LeaseEnd is why a lease ended before its session did.
type LeaseEnd string

// The reasons, in the service's words but for the last two.
const (
	LeaseExpired     LeaseEnd = "expired"     // the service did not prolong it
	LeaseRefused     LeaseEnd = "refused"     // the service took it back
	LeaseInvalid     LeaseEnd = "invalid"     // the service's answer was no grant
	LeaseChanged     LeaseEnd = "changed"     // it no longer allows all that it did: the client may come back for less
	LeaseUnreachable LeaseEnd = "unreachable" // it expired while the service could not be asked
)

// LeaseEnds lists all reasons.
var LeaseEnds = []LeaseEnd{LeaseExpired, LeaseRefused, LeaseInvalid, LeaseChanged, LeaseUnreachable}

// term says when a lease is due.
type term struct {
	expires time.Time     // zero = never
	every   time.Duration // between two questions; 0 = none are asked
	next    time.Time     // of the next question; zero = none
	failed  int           // questions in a row without an answer
}

// begin is the term of a grant that came at now.
func begin(now, expires time.Time, every time.Duration) term {
	t := term{every: every}
	if !expires.IsZero() {
		t.expires = now.Add(expires.Sub(now)) // by the monotonic clock from here on
	}
	if every > 0 {
		t.next = now.Add(every)
	}
	return t
}

const (
	firstRetry = time.Second
	maxRetry   = time.Minute
)

// fail is the term after a question without an answer. random is from 0 to 1.
func (t term) fail(now time.Time, random float64) term {
	t.failed++
	wait := min(backoff.After(t.failed, firstRetry, maxRetry), cmp.Or(t.every, maxRetry))
	t.next = now.Add(time.Duration(float64(wait) * (0.75 + random/2)))
	return t
}

// due returns when something has to be done, and whether that is the end; zero = never.
func (t term) due() (at time.Time, end bool) {
	if t.next.IsZero() || !t.expires.IsZero() && !t.next.Before(t.expires) {
		return t.expires, true
	}
	return t.next, false
}

// lease asks the service about a new session.
func (s *service) lease(ctx context.Context, now time.Time, r Request, path string) (Grant, error) {
	l := &Lease{service: s, about: ask(r, path), started: now, recheck: make(chan struct{}, 1)}
	l.about.Node = s.node
	g, every, err := s.ask(ctx, l.about)
	switch {
	case errors.Is(err, errRefused):
		return Grant{}, refuse(CodeRefused, "%w", err)
	case err != nil:
		return Grant{}, err
	case !g.Expires.IsZero() && !now.Before(g.Expires):
		return Grant{}, refuse(CodeUpstream, "ask %s: the grant had ended at %s: do the clocks agree?", s.name, g.Expires.UTC().Format(time.RFC3339))
	}
	l.term = begin(now, g.Expires, every)
	g.Lease = l
	l.grant.Store(&g)
	return g, nil
}

// ask is the question about a session that has dialled path.
func ask(r Request, path string) question {
	id := make([]byte, 16)
	rand.Read(id) // never fails
	q := question{
		ID: hex.EncodeToString(id), Event: eventConnect, Transport: r.Transport, Remote: address(r.Remote), Local: address(r.Local),
		ServerName: r.ServerName, ALPN: r.ALPN, Path: "/" + path, Query: r.Query,
	}
	switch r.Transport { // to the services that there are
	case "webtransport":
		q.Transport = "quic"
	case "tls":
		q.Transport = "tcp"
	}
	if r.Role == Publisher || r.Role == Subscriber {
		q.Role = r.Role
	}
	if r.Token != "" {
		q.Token = &setupToken{Value: base64.RawURLEncoding.EncodeToString([]byte(r.Token))}
	}
	if leaf := r.Certificate; leaf != nil {
		q.TLS = &presentedCert{
			Name: certificateName(leaf), Fingerprint: fingerprint(leaf), Expires: leaf.NotAfter.Unix(), Issuer: leaf.Issuer.String(),
		}
	}
	return q
}

func address(a netip.AddrPort) string {
	if !a.IsValid() {
		return ""
	}
	return a.String()
}

// Renews reports whether the rights may change.
func (l *Lease) Renews() bool {
	if l == nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.term.every > 0
}

// MayPublish reports whether the session may publish a path now. It is relative to the session's root.
func (l *Lease) MayPublish(path string) bool { return l.grant.Load().MayPublish(path) }

// MaySubscribe reports whether the session may read a path now. It is relative to the session's root.
func (l *Lease) MaySubscribe(path string) bool { return l.grant.Load().MaySubscribe(path) }

// Widened returns a channel that is closed when the session next gets further rights.
func (l *Lease) Widened() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.wider.Next()
}

// ID is what the service knows the session by; "" for a nil lease.
func (l *Lease) ID() string {
	if l == nil {
		return ""
	}
	return l.about.ID
}

// Revalidate has Keep ask the service now. It does not wait for the answer.
func (l *Lease) Revalidate() {
	select {
	case l.recheck <- struct{}{}:
	default: // a question is due already
	}
}

// Keep asks the service whenever that is due, and puts wider rights in force. It returns why the lease has ended, or ""
// once ctx has. Call it once.
func (l *Lease) Keep(ctx context.Context) LeaseEnd {
	return l.Follow(ctx, func(string) {})
}

// Follow is [Lease.Keep] that also calls moved whenever the service names another tier.
func (l *Lease) Follow(ctx context.Context, moved func(tier string)) LeaseEnd {
	for {
		l.mu.Lock()
		at, end := l.term.due()
		failed := l.term.failed > 0
		l.mu.Unlock()
		woken := sleepUntil(ctx, at, l.recheck)
		switch {
		case ctx.Err() != nil:
			return ""
		case woken:
		case end && failed:
			return l.finish(LeaseUnreachable)
		case end:
			return l.finish(LeaseExpired)
		}
		before := l.grant.Load().Tier
		if why := l.revalidate(ctx); why != "" {
			return l.finish(why)
		}
		if tier := l.grant.Load().Tier; tier != before {
			moved(tier)
		}
	}
}

// sleepUntil waits for a time, the end of ctx or wake, and reports whether it was woken. Zero is never.
func sleepUntil(ctx context.Context, at time.Time, wake <-chan struct{}) (woken bool) {
	var due <-chan time.Time
	if !at.IsZero() {
		timer := time.NewTimer(time.Until(at))
		defer timer.Stop()
		due = timer.C
	}
	select {
	case <-wake:
		return true
	case <-due:
	case <-ctx.Done():
	}
	return false
}

// finish records why the lease has ended.
func (l *Lease) finish(why LeaseEnd) LeaseEnd {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.over = why
	l.service.tally.over(why)
	return why
}

// revalidate asks the service once more, until the lease expires at most.
func (l *Lease) revalidate(ctx context.Context) LeaseEnd {
	q := l.about
	q.Event = eventRevalidate
	l.mu.Lock()
	expires := l.term.expires
	l.mu.Unlock()
	if !expires.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, expires)
		defer cancel()
	}
	g, every, err := l.service.ask(ctx, q)
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case errors.Is(err, errRefused):
		return LeaseRefused
	case errors.Is(err, errInvalid):
		return LeaseInvalid
	case err != nil:
		l.term = l.term.fail(now, mathrand.Float64())
		return ""
	}
	before := l.grant.Load()
	if !g.continues(*before) {
		return LeaseChanged
	}
	l.term = begin(now, g.Expires, every)
	g.Lease = l
	l.grant.Store(&g)
	if !before.continues(g) {
		l.wider.Open()
	}
	return ""
}

// continues reports whether a session with the rights of before may go on with those of g.
func (g Grant) continues(before Grant) bool {
	return g.Root == before.Root && g.Peer == before.Peer && g.Upstream == before.Upstream &&
		g.Publish.Covers(before.Publish) && g.Subscribe.Covers(before.Subscribe) &&
		g.replays(g.Publish).Covers(before.replays(before.Publish)) && g.replays(g.Subscribe).Covers(before.replays(before.Subscribe))
}

// End tells the service that the session is over, once. It waits for that, a few seconds at most and less after ctx has
// ended. reason is why the session ended, unless the lease did first.
func (l *Lease) End(ctx context.Context, reason string, sent, received uint64) {
	if l == nil {
		return
	}
	l.mu.Lock()
	done := l.ended
	l.ended = true
	if l.over != "" {
		reason = string(l.over)
	}
	l.mu.Unlock()
	if done {
		return
	}
	q := l.about
	q.Event, q.outcome = eventEnd, &outcome{Reason: reason, Duration: time.Since(l.started).Seconds()}
	q.Bytes.Sent, q.Bytes.Received = sent, received
	telling, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), endTimeout, fmt.Errorf("no answer within %v", endTimeout))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		sleepUntil(telling, time.Now().Add(endHurry), nil)
		cancel()
	})()
	_, err := l.service.post(telling, q)
	l.service.tally.called(eventEnd, err)
}

// isShared reports whether a session that the service let in presents our own cluster token.
func (a *Authorizer) isShared(r Request) bool {
	tok, err := r.presented()
	return err == nil && a.isClusterToken(tok)
}

// decideByService is decide for relays with auth.url.
func (a *Authorizer) decideByService(ctx context.Context, now time.Time, r Request, path string) (Grant, error) {
	g, err := a.service.lease(ctx, now, r, token.Clean(path))
	g.Peer = g.Peer || err == nil && a.isShared(r)
	return g, err
}
