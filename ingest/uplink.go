package ingest

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// place is where a broadcast is published, and by what right.
type place struct {
	relay   string   // URL where its name begins
	others  []string // the same for further relays
	name    string
	token   string // "" = none
	trust   *tls.Config
	expires time.Time // when the relay ends a session with this token; zero = unknown
}

// address is the place for a relay that judges the token. No protocol has a way to refuse an announcement; so the session's own
// path is that of the broadcast: where nothing may be published there, the relay refuses the session.
func (p place) address(relay string) (string, error) {
	u, err := url.Parse(relay)
	if err != nil {
		return "", errors.New("the URL of the relay cannot be read") // it may hold a token
	}
	u.Path, u.RawPath = strings.TrimSuffix(u.Path, "/")+"/"+p.name, ""
	if p.token != "" {
		q := u.Query()
		q.Set("jwt", p.token)
		u.RawQuery = q.Encode()
	}
	return u.String(), nil
}

const (
	// drainTimeout is how long a broadcast that ends waits for what is still on its way.
	drainTimeout = time.Minute
	// overlapTimeout is how long sessions with an old token wait for the slower relays to take the new one.
	overlapTimeout = 2 * time.Second
)

// uplink keeps a broadcast at its relays. A new token needs other sessions, which begin before the old ones end: viewers stay.
type uplink struct {
	log    *slog.Logger
	origin *moq.Origin
	b      *moq.Broadcast
	ctx    context.Context // of all sessions
	stop   context.CancelCauseFunc
	work   sync.WaitGroup

	announcement *moq.Announcement
	cost         uint64 // while its encoder sends

	// refused, if not nil, is called when all relays refuse the token in use. The broadcast ends unless it connects anew.
	refused   func(place)
	replacing atomic.Bool // it is running

	mu  sync.Mutex // guards now
	now *link
}

// link is the sessions that are kept up with one token.
type link struct {
	stop     context.CancelFunc
	counters session.Counters
	relays   *client.Relays
}

func newUplink(log *slog.Logger, cost uint64, cache *moq.Cache) *uplink {
	u := &uplink{log: log, cost: cost, origin: moq.NewOrigin(session.RandomID(), cache)}
	u.b = moq.NewBroadcast(u.origin.Cache(), nil)
	u.ctx, u.stop = context.WithCancelCause(context.Background())
	return u
}

// connect opens sessions at p, and returns when a relay has accepted one: only then it asks what there is. The sessions before
// end.
func (u *uplink) connect(ctx context.Context, p place) error {
	var addresses []string
	for _, relay := range append([]string{p.relay}, p.others...) {
		address, err := p.address(relay)
		if err != nil {
			return err
		}
		addresses = append(addresses, address)
	}
	l := new(link)
	cfg := client.Config{Origin: u.origin, Role: lite.RolePublisher, Log: u.log, Counters: &l.counters, RequiredPath: new("")}
	cfg.Dial.TLS, cfg.ExpireCache = p.trust, true
	announced := make(chan struct{}, 1)
	cfg.OnAnnounce = func() {
		select {
		case announced <- struct{}{}:
		default:
		}
	}
	var err error
	if l.relays, err = client.NewRelays(addresses, cfg); err != nil {
		return err
	}
	live, stop := context.WithCancel(u.ctx)
	l.stop = stop
	over := make(chan error, 1)
	u.work.Go(func() {
		err := l.relays.Run(live, nil)
		over <- err
		if u.refused != nil && client.Refused(err) && u.uses(l) {
			u.replacing.Store(true)
			defer u.replacing.Store(false)
			u.refused(p)
		}
		u.mu.Lock()
		defer u.mu.Unlock()
		if u.now == l { // the relay takes it no more, and whoever writes is told
			u.b.Close(err)
		}
	})
	overlap := time.After(overlapTimeout)
	for wanted := max(min(u.sessions(), len(addresses)), 1); l.counters.Egress.AnnouncesStarted.Load() < uint64(wanted); {
		select {
		case <-announced:
		case <-overlap:
			wanted = 1
		case err := <-over:
			stop()
			return err
		case <-ctx.Done():
			stop()
			return context.Cause(ctx)
		}
	}
	u.mu.Lock()
	before := u.now
	u.now = l
	u.mu.Unlock()
	select {
	case err := <-over: // in the meantime
		u.b.Close(err)
	default:
	}
	if before != nil {
		before.stop()
	}
	return nil
}

func (u *uplink) uses(l *link) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.now == l
}

// sessions is the number of relays that are connected.
func (u *uplink) sessions() int {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.now == nil {
		return 0
	}
	return len(u.now.relays.Sessions())
}

// watched reports whether a relay subscribes to a track.
func (u *uplink) watched() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.now != nil && u.now.counters.Egress.SubscriptionsClosed.Load() < u.now.counters.Egress.SubscriptionsOpened.Load()
}

// close ends the broadcast, once viewers have what they asked for.
func (u *uplink) close() error {
	defer u.work.Wait()
	defer u.stop(errFinished)
	u.mu.Lock()
	l := u.now
	u.mu.Unlock()
	if l == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(u.ctx, drainTimeout)
	defer cancel()
	defer time.AfterFunc(media.WithdrawDelay, u.announcement.Withdraw).Stop()
	return l.relays.Shutdown(ctx)
}

// abort ends the sessions without waiting for viewers.
func (u *uplink) abort(err error) {
	u.stop(err)
	u.work.Wait()
}
