package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// Options configure [Publish], [Subscribe] and [Connect]. nil stands for the zero value.
type Options struct {
	// TLS says which relays to trust; nil = those whose certificate the system trusts.
	TLS *tls.Config
	// Log receives a warning for each failed attempt and lost session, and without OnGap for each [GapBrokenOff]; nil
	// discards them.
	Log *slog.Logger
	// MaxAge is how far behind the newest group, in media time, a subscriber still wants one, and a publisher keeps those
	// of [Publisher.Track]; 0 = 5 s. The lower of the two counts, so set both to the longest outage that must lose nothing.
	// Either side keeps at most 64 MiB.
	MaxAge time.Duration
	// Backlog makes a subscriber begin with the oldest group that is younger than MaxAge, also at a new publisher, and fetch
	// those that its relay lacks. That can delay the first frame by a few seconds.
	Backlog bool
	// OnGap tells a subscriber of each [Frame.Gap] before its frame, and of [GapBrokenOff], which has no frame. It never
	// runs at the same time as the body of that track's loop, nor after the loop, but may run in another goroutine.
	OnGap func(broadcast, track string, gap Gap)
	// Prepare is called before a publisher's broadcast is announced, to create tracks that viewers expect at once.
	Prepare func(*moq.Broadcast) error
	// Unordered yields each frame as soon as it arrives, so frames of different groups can be interleaved.
	Unordered bool
	// Relays are the URLs of further relays, the best first. A publisher is connected to all of them, a subscriber moves
	// to the next when its relay fails. See [Relays].
	Relays []string
	// Cost makes a publisher a standby: its broadcast is chosen only while no cheaper one has the name.
	Cost uint64
	// Renew supplies the next token, for all relays. It is called before the current one expires, one call at a time;
	// current is at first the token in the URL, or "" if that has none. The session takes the new token without losing a
	// frame; if the relay cannot do that, a new session takes over. Renew is called again soon if it fails, or returns a
	// token that lasts no longer. Return current if there will be no other: the relay then refuses it once it has expired.
	Renew func(ctx context.Context, current string) (string, error)

	dial transport.DialConfig // tests set it, for a simulated network
}

func (o *Options) maxAge() time.Duration { return cmp.Or(o.MaxAge, 5*time.Second) }

// simpleCache bounds the memory that Publish and Subscribe take for groups, in bytes.
const simpleCache = 64 << 20

// connection is a session that is kept up in the background.
type connection struct {
	origin *moq.Origin
	relays *Relays
	stop   context.CancelCauseFunc
	work   sync.WaitGroup
}

// errDone is a cancellation, so that the session is closed without an error code.
var errDone = fmt.Errorf("disconnected: %w", context.Canceled)

// stayConnected connects to a relay, and again whenever the session is lost. It returns when the first session is up. The
// context that it returns ends when there will be no more, and says why. cfg has what differs
// between the roles. The caller calls close.
func stayConnected(ctx context.Context, url string, cfg Config, opts *Options) (context.Context, *connection, error) {
	u := &connection{origin: moq.NewOrigin(session.RandomID(), moq.NewCache(simpleCache))}
	cfg.Dial, cfg.Origin, cfg.Log, cfg.FailUntrusted = opts.dial, u.origin, opts.Log, true
	cfg.Dial.TLS, cfg.Renew = opts.TLS, opts.Renew
	cfg.ExpireCache = opts.maxAge() < moq.CacheExpiry // otherwise the cache would drop groups that are still wanted
	var err error
	if u.relays, err = NewRelays(append([]string{url}, opts.Relays...), cfg); err != nil {
		return nil, nil, err
	}
	ctx, u.stop = context.WithCancelCause(ctx)
	u.work.Go(func() { u.stop(u.relays.Run(ctx, nil)) })
	if _, err := u.relays.Await(ctx); err != nil {
		u.close()
		return nil, nil, err
	}
	return ctx, u, nil
}

func (u *connection) close() {
	u.stop(errDone)
	u.work.Wait()
}
