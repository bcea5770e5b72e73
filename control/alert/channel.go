package alert

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/delivery"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// MaxQueue limits the alerts waiting for delivery. Beyond it the least important one is dropped.
const MaxQueue = 4000

// Patience is how long an instance that does not lead keeps an alert, in case the leader fails before it has sent it.
const Patience = 20 * time.Minute

// An instance that cannot reach the webhook for yieldAfter lets another one lead, but not again within yieldPeriod,
// because the webhook may be down for all.
const (
	yieldAfter  = 15 * time.Second
	yieldPeriod = 5 * time.Minute
)

// Format is the form of a message.
type Format string

// The formats.
const (
	JSON    Format = "json"
	Discord Format = "discord"
	Slack   Format = "slack"
)

// Config configures a Channel.
type Config struct {
	URL    string // URL of the webhook, http or https; private addresses are allowed
	Format Format
	Secret []byte       // signs JSON messages; empty = not signed
	Log    *slog.Logger // nil = discard
	// Leads reports whether this instance sends alerts. Others keep theirs for Patience in case they have to take over.
	// nil = always.
	Leads func() bool
	// Yield lets another instance lead; nil = there is none.
	Yield func()
	// Settled is called with each alert that was delivered or given up, but not with those still waiting when Run ends.
	// It must not block; nil = ignored.
	Settled func(fleet.Alert)
}

// Channel delivers alerts to a webhook. Create it with [New]; Run sends.
type Channel struct {
	cfg    Config
	target *url.URL
	client *http.Client
	counts counts
	gave   time.Time // when it last yielded; used only by Run

	wake chan struct{} // signals new alerts
	mu   sync.Mutex    // guards the following fields
	out  outbox
	sent []fleet.Alert // being delivered now
	now  message       // the same; zero = none
	gone bool          // another instance has delivered it
	fail failure       // of the last attempt
	// reached is when an alert was last delivered; zero = never.
	reached time.Time
}

// failure is why deliveries fail; zero = they do not.
type failure struct {
	err   error
	since time.Time
}

// Counts are totals of alerts. Dropped ones found the queue full or were rejected.
type Counts struct{ Sent, Retried, Dropped uint64 }

type counts struct{ sent, retried, dropped atomic.Uint64 }

// New validates cfg.
func New(cfg Config) (*Channel, error) {
	u, err := url.Parse(cfg.URL)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" {
		return nil, errors.New("the alert webhook is no http:// or https:// URL")
	}
	if _, err := encode(cfg.Format, fleet.Alert{}); err != nil {
		return nil, err
	}
	if len(cfg.Secret) > 0 && cfg.Format != JSON {
		return nil, errors.New("only alerts in the format json are signed")
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Settled == nil {
		cfg.Settled = func(fleet.Alert) {}
	}
	if cfg.Leads == nil {
		cfg.Leads = func() bool { return true }
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	return &Channel{cfg: cfg, target: u, wake: make(chan struct{}, 1), client: delivery.NewClient(transport)}, nil
}

// Counts returns the totals so far.
func (c *Channel) Counts() Counts {
	return Counts{Sent: c.counts.sent.Load(), Retried: c.counts.retried.Load(), Dropped: c.counts.dropped.Load()}
}

// Send is [Channel.SendAll] for one alert.
func (c *Channel) Send(a fleet.Alert) { c.SendAll([]fleet.Alert{a}) }

// SendAll queues alerts that belong together, so that the most important one goes first. It never blocks.
func (c *Channel) SendAll(all []fleet.Alert) {
	c.drop(c.queue(all), errTooMany)
}

// queue is SendAll, but returns the alerts that it dropped because there are too many.
func (c *Channel) queue(all []fleet.Alert) (dropped []fleet.Alert) {
	if len(all) == 0 {
		return nil
	}
	now := time.Now()
	c.mu.Lock()
	for _, a := range all {
		dropped = append(dropped, c.out.add(now, a)...)
	}
	c.mu.Unlock()
	select {
	case c.wake <- struct{}{}:
	default:
	}
	return dropped
}

// holds reports whether an alert, or a reminder of it, is not delivered yet.
func (c *Channel) holds(a fleet.Alert) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.sent, a.Is) || slices.ContainsFunc(c.out.waiting, func(m message) bool { return slices.ContainsFunc(m.of, a.Is) })
}

// same reports whether the channel delivers as cfg says.
func (c *Channel) same(cfg Config) bool {
	return c.cfg.URL == cfg.URL && c.cfg.Format == cfg.Format && bytes.Equal(c.cfg.Secret, cfg.Secret)
}

// reachedSince reports whether an alert was delivered since then.
func (c *Channel) reachedSince(at time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.reached.After(at)
}

// MarkDelivered removes alerts that another instance has delivered.
func (c *Channel) MarkDelivered(all []fleet.Alert) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.out.withdraw(all)
	c.gone = c.gone || len(c.sent) > 0 && deliveredBy(all)(c.now)
}

// withdrawn reports whether another instance has delivered the message that this one is about to repeat.
func (c *Channel) withdrawn() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.gone
}

// Waits reports whether there are undelivered alerts.
func (c *Channel) Waits() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.out.waiting) > 0
}

// Waiting returns the undelivered alerts.
func (c *Channel) Waiting() []fleet.Alert {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := slices.Clone(c.sent)
	for _, m := range c.out.waiting {
		all = append(all, m.of...)
	}
	return all
}

// Reach checks that the webhook's server is reachable, without sending anything.
func (c *Channel) Reach(ctx context.Context) error {
	transport, at := c.client.Transport.(*http.Transport), c.target
	if via, err := transport.Proxy(&http.Request{URL: c.target}); err == nil && via != nil {
		at = via
	}
	port := cmp.Or(at.Port(), map[string]string{"http": "80", "https": "443", "socks5": "1080"}[at.Scheme])
	conn, err := transport.DialContext(ctx, "tcp", net.JoinHostPort(at.Hostname(), port))
	switch {
	case err == nil:
		return conn.Close()
	case errors.Is(err, syscall.ECONNREFUSED): // a refused connection proves it, too
		return nil
	}
	return delivery.Scrub(c.cfg.URL, err)
}

// Failing returns why deliveries fail, and since when; nil = the last one succeeded, there was none, or another
// instance sends.
func (c *Channel) Failing() (since time.Time, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.fail.since, c.fail.err
}

// attempted records the result of an attempt.
func (c *Channel) attempted(now time.Time, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err == nil:
		c.fail, c.reached = failure{}, now
	case c.fail.err == nil:
		c.fail = failure{err, now}
	default:
		c.fail.err = err
	}
}

func (c *Channel) drop(all []fleet.Alert, err error) {
	for _, a := range all {
		c.counts.dropped.Add(1)
		c.cfg.Log.Error("alert not delivered", "type", string(a.Type), "node", a.Node, "region", a.Region, "root", a.Scope, "err", err)
		c.cfg.Settled(a)
	}
}

// lookAgain is the interval at which a change of the leader is noticed.
const lookAgain = time.Second

// Run delivers alerts until ctx ends, and returns its cause. The rest can be read with Waiting.
func (c *Channel) Run(ctx context.Context) error {
	defer c.client.CloseIdleConnections()
	tick := time.NewTicker(lookAgain)
	defer tick.Stop()
	for ctx.Err() == nil {
		if m, ok := c.next(); ok {
			c.settle(ctx, m, c.deliver(ctx, &m))
			continue
		}
		select {
		case <-c.wake:
		case <-tick.C:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

func (c *Channel) next() (message, bool) {
	leads, now := c.cfg.Leads(), time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	if !leads {
		c.fail = failure{}
		c.out.forget(now)
		return message{}, false
	}
	m, ok := c.out.next(now)
	c.sent, c.now, c.gone = m.of, m, false
	return m, ok
}

// settle handles the result of a delivery.
func (c *Channel) settle(ctx context.Context, m message, err error) {
	switch {
	case err == nil:
		for _, a := range m.of {
			c.cfg.Settled(a)
		}
	case errors.Is(err, errDelivered):
	case errors.Is(err, errNotOurs):
		c.mu.Lock()
		dropped := c.out.again(m)
		c.mu.Unlock()
		c.drop(dropped, errTooMany)
	case ctx.Err() == nil:
		c.drop(m.of, err)
	default: // the next process will send it
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sent = nil
}

var (
	errTooMany = errors.New("too many alerts wait")
	// errNotOurs means that another instance has taken over.
	errNotOurs = errors.New("another instance sends alerts")
	// errDelivered means that another instance delivered the message while this one waited to try again.
	errDelivered = errors.New("delivered by another instance")
)

// deliver retries until the message is accepted or finally rejected.
func (c *Channel) deliver(ctx context.Context, m *message) error {
	began := time.Now()
	for {
		if err := c.superseded(); err != nil {
			return err
		}
		err := c.attempt(ctx, *m)
		if errors.Is(err, errDelivered) || errors.Is(err, errNotOurs) {
			return err
		}
		if ctx.Err() == nil {
			c.attempted(time.Now(), err)
		}
		if err == nil {
			c.counts.sent.Add(1)
			return nil
		}
		m.tries++
		pause, again := delivery.Pause(m.tries, time.Since(m.since), err)
		if !again {
			return err
		}
		if m.tries == 1 {
			c.cfg.Log.Warn("alert delivery failed; trying again", "type", string(m.Type), "node", m.Node, "region", m.Region, "root", m.Scope, "wait", pause, "err", err)
		}
		c.counts.retried.Add(1)
		if !delivery.Answered(err) && time.Since(began) >= yieldAfter && c.yield(time.Now()) {
			continue
		}
		if err := timing.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// superseded returns why the current message is no longer for this instance to send; nil = it is.
func (c *Channel) superseded() error {
	switch {
	case c.withdrawn():
		return errDelivered
	case !c.cfg.Leads():
		return errNotOurs
	}
	return nil
}

// attempt posts a message, but gives up if it is superseded before there is a connection. An instance that is cut off waits
// for one until the network is back, and by then another has sent the message. A request that is on its way is left to
// finish, because only its answer shows that the message was delivered.
func (c *Channel) attempt(ctx context.Context, m message) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	connecting, connected := context.WithCancel(ctx)
	defer connected()
	watching.Go(func() {
		for range timing.Ticks(connecting, lookAgain/4) {
			if err := c.superseded(); err != nil {
				cancel(err)
			}
		}
	})
	err := c.post(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected() }}), m)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// post sends a message once.
func (c *Channel) post(ctx context.Context, m message) error {
	body, err := encode(c.cfg.Format, m.Alert)
	if err != nil {
		return err
	}
	out := delivery.Message{URL: c.cfg.URL, Body: body}
	if c.cfg.Format == JSON {
		out.ID, out.Secret = m.id, c.cfg.Secret
	}
	return delivery.Post(ctx, c.client, out)
}

// yield lets another instance lead, at most once in yieldPeriod.
func (c *Channel) yield(now time.Time) bool {
	if c.cfg.Yield == nil || !c.gave.IsZero() && now.Sub(c.gave) < yieldPeriod {
		return false
	}
	c.gave = now
	c.cfg.Yield()
	return !c.cfg.Leads()
}
