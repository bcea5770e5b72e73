package client

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Options configure [Publish] and [Subscribe]. nil stands for the zero value.
type Options struct {
	// TLS says which relays to trust; nil = those whose certificate the system trusts.
	TLS *tls.Config
	// Log receives a warning for each failed attempt and lost session; nil discards them.
	Log *slog.Logger
	// MaxAge is how far behind the newest group, in media time, a subscriber still wants one; 0 = 5 s.
	MaxAge time.Duration
	// Prepare is called before a publisher's broadcast is announced, to create tracks that viewers expect at once.
	Prepare func(*moq.Broadcast) error
	// Unordered yields each frame as soon as it arrives, so frames of different groups can be interleaved.
	Unordered bool
	// Relays are the URLs of further relays, the best first. A publisher is connected to all of them, a subscriber moves
	// to the next when its relay fails. See [Relays].
	Relays []string
	// Cost makes a publisher a standby: its broadcast is chosen only while no cheaper one has the name.
	Cost uint64

	dial transport.DialConfig // tests set it, for a simulated network
}

// simpleCache bounds the memory that Publish and Subscribe take for groups, in bytes.
const simpleCache = 64 << 20

// connection is a session that is kept up in the background.
type connection struct {
	origin *moq.Origin
	relays *Relays
	stop   context.CancelCauseFunc
	over   <-chan struct{} // closed when there will be no other session
	why    func() error    // read after over
	work   sync.WaitGroup

	mu sync.Mutex // guards up
	up gate.Gate  // opens with each new session
}

// errDone is a cancellation, so that the session is closed without an error code.
var errDone = fmt.Errorf("disconnected: %w", context.Canceled)

// stayConnected connects to a relay, and again whenever the session is lost. It returns when the first session is up. The
// context that it returns ends when there will be no more, and says why. The caller calls close.
func stayConnected(ctx context.Context, url string, role lite.Role, opts *Options, expect ...string) (context.Context, *connection, error) {
	u := &connection{origin: moq.NewOrigin(session.RandomID(), moq.NewCache(simpleCache))}
	cfg := Config{Dial: opts.dial, Origin: u.origin, Role: role, Log: opts.Log, Expect: expect, FailUntrusted: true}
	cfg.Dial.TLS = opts.TLS
	var err error
	if u.relays, err = NewRelays(append([]string{url}, opts.Relays...), cfg); err != nil {
		return nil, nil, err
	}
	ctx, u.stop = context.WithCancelCause(ctx)
	u.over, u.why = ctx.Done(), func() error { return context.Cause(ctx) }
	u.work.Go(func() { u.stop(u.relays.Run(ctx, u.connected)) })
	u.work.Go(func() { age(ctx, u.origin.Cache()) })
	if err := u.session(ctx); err != nil {
		u.close()
		return nil, nil, err
	}
	return ctx, u, nil
}

func (u *connection) connected(*Client) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.up.Open()
}

// session waits for a session that lives.
func (u *connection) session(ctx context.Context) error {
	for {
		u.mu.Lock()
		next := u.up.Next()
		u.mu.Unlock()
		if len(u.relays.Sessions()) > 0 {
			return nil
		}
		select {
		case <-next:
		case <-u.over:
			return u.why()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (u *connection) close() {
	u.stop(errDone)
	u.work.Wait()
}

// age tells a cache the time, so that it drops what nobody reads any more.
func age(ctx context.Context, cache *moq.Cache) {
	for now := range timing.Ticks(ctx, time.Second) {
		cache.Advance(now)
	}
}
