package ingest

import (
	"context"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/httpclient"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// ReconnectWindow is how long a broadcast waits for its encoder to come back.
const ReconnectWindow = 10 * time.Second

const (
	// handshakeTimeout bounds what an encoder takes to say who it is, and the relay to take it.
	handshakeTimeout = 10 * time.Second
	// idleTimeout is how long an encoder may send nothing.
	idleTimeout = 30 * time.Second
	// maxBroadcasts bounds what one ingest takes. It takes fewer if it has little memory.
	maxBroadcasts = 1000
	// maxConns bounds the encoders that are connecting, and the HTTP connections of WHIP.
	maxConns = 2 * maxBroadcasts
)

// Server takes broadcasts from encoders.
type Server struct {
	cfg    Config
	log    *slog.Logger
	tls    *tls.Config
	api    http.RoundTripper // for calls to the control API
	webTLS *tls.Config       // for that, and for the sources that are pulled

	budget     int64 // bytes of memory
	room       *room
	handshakes *handshakes
	evicting   sync.WaitGroup
	restarting atomic.Bool // whether the server stops only to be started again, so that its encoders will return
	fromLast   restartNote // what the process before this one has left
	forNext    noteWriter

	limited    [len(limitNames)]atomic.Uint64 // refusals and evictions, in the order of limitNames
	limitLines throttle.Lines                 // by account
	refused    throttle.Lines                 // by host
	failures   atomic.Uint64                  // connections that were refused or lost

	mu   sync.Mutex            // guards live
	live map[string]*broadcast // by relay and name
}

// New prepares a server.
func New(ctx context.Context, cfg Config, log *slog.Logger) (*Server, error) {
	return newWithin(ctx, cfg, proc.Budget(), log)
}

// newWithin is New with a memory budget in bytes.
func newWithin(ctx context.Context, cfg Config, budget int64, log *slog.Logger) (*Server, error) {
	trust, err := certs.ClientTLS(ctx, certs.ClientConfig{Roots: cfg.TLS.Root, Fingerprints: cfg.TLS.Fingerprint, Insecure: cfg.TLS.Insecure})
	if err != nil {
		return nil, fmt.Errorf("TLS: %w", err)
	}
	apiTrust, err := certs.ClientTLS(ctx, certs.ClientConfig{Roots: cfg.TLS.Root})
	if err != nil {
		return nil, fmt.Errorf("TLS: %w", err)
	}
	return &Server{
		cfg: cfg, log: log, tls: trust, api: httpclient.New(apiTrust.Clone), webTLS: apiTrust.Clone(), live: make(map[string]*broadcast),
		budget: budget, room: newRoom(budget, cfg.Limits), handshakes: newHandshakes(budget),
		refused: throttle.Lines{Every: time.Minute}, limitLines: throttle.Lines{Every: time.Minute},
	}, nil
}

// Run serves until ctx ends.
func (s *Server) Run(ctx context.Context) error {
	run, err := s.start(ctx)
	if err != nil {
		return err
	}
	return run(ctx)
}

// start opens the listeners, which serve until the context of run ends. The caller must call run.
func (s *Server) start(ctx context.Context) (run func(context.Context) error, err error) {
	if err := service.TakeNote(&s.fromLast); err != nil {
		s.log.Warn("the note of the last process is ignored", "err", err)
	}
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	g, serving := errgroup.WithContext(serving)
	run = func(ctx context.Context) error {
		defer s.endAll()
		defer context.AfterFunc(ctx, func() {
			s.restarting.Store(service.Restarting(ctx))
			stop()
		})()
		return g.Wait()
	}
	if err := s.listen(serving, g); err != nil {
		stop()
		return nil, errors.Join(err, run(ctx))
	}
	return run, nil
}

// listen opens the listeners, and serves them in g.
func (s *Server) listen(ctx context.Context, g *errgroup.Group) error {
	certificates, err := s.cfg.serverTLS().Open(ctx, s.log)
	if err != nil {
		return err
	}
	store := certificates.Store
	if s.cfg.API != "" && s.cfg.Limits.AccountBroadcasts == 0 {
		s.log.Warn("configuration", "warning", "one account can take all slots and memory that the others do not use: set limits.account_broadcasts and limits.account_bitrate")
	}
	g.Go(func() error { return s.keepRoom(ctx) })
	if err := s.listenTCP(ctx, g, "rtmp", s.cfg.RTMP, s.serveRTMP); err != nil {
		return fmt.Errorf("RTMP: %w", err)
	}
	if s.cfg.RTMPS != "" && store == nil {
		return errors.New("RTMPS needs tls.cert or tls.acme")
	}
	if err := s.listenTCP(ctx, g, "rtmps", s.cfg.RTMPS, func(ctx context.Context, l net.Listener) error {
		return s.serveRTMP(ctx, tls.NewListener(l, store.TLS()))
	}); err != nil {
		return fmt.Errorf("RTMPS: %w", err)
	}
	if s.cfg.SRT != "" {
		l, err := listenSRT(s.cfg.SRT)
		if err != nil {
			return fmt.Errorf("SRT: %w", err)
		}
		s.log.Info("listening", "kind", "srt", "addr", l.Addr().String())
		g.Go(func() error { return s.serveSRT(ctx, l) })
	}
	if s.cfg.WHIP != "" {
		if err := s.listenWHIP(ctx, g, store); err != nil {
			return fmt.Errorf("WHIP: %w", err)
		}
	}
	// The internal port comes last: it says that all are open.
	credentials := expiry.Watch{Log: s.log, List: func() []expiry.Credential {
		return append(certificates.Credentials(), s.cfg.tokens()...)
	}}
	internal, err := httpserve.Listen(ctx, s.log, httpserve.InternalPort(config.HostPort(s.cfg.InternalListen), s.inside(ctx, credentials)))
	if err != nil {
		return err
	}
	g.Go(func() error { return internal.Run(ctx, certificates.Run, credentials.Run) })
	if err := s.join(ctx, g, credentials.List); err != nil {
		return err
	}
	for _, src := range s.cfg.sources(func(key, text string) { err = fmt.Errorf("%s: %s", key, text) }) {
		g.Go(func() error {
			s.pull(ctx, src)
			return nil
		})
	}
	for _, relay := range s.cfg.relays() {
		g.Go(func() error {
			s.probe(ctx, relay)
			return nil
		})
	}
	return err
}

// listenTCP opens a listener, if it has an address, and serves it in g.
func (s *Server) listenTCP(ctx context.Context, g *errgroup.Group, kind, addr string, serve func(context.Context, net.Listener) error) error {
	if addr == "" {
		return nil
	}
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	s.log.Info("listening", "kind", kind, "addr", l.Addr().String())
	g.Go(func() error { return serve(ctx, l) })
	return nil
}

// contain turns a panic into an error. Several libraries parse what encoders send, and a bug there must end one session only.
func contain(f func() error) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("panic: %v\n%s", v, debug.Stack())
		}
	}()
	return f()
}

// report logs how a connection ended. Encoders that are refused try again all the time.
func (s *Server) report(kind string, from net.Addr, err error) {
	if err == nil || errors.Is(err, io.EOF) || errors.Is(err, errReplaced) || errors.Is(err, context.Canceled) || errors.Is(err, net.ErrClosed) {
		s.log.Info("encoder left", "kind", kind, "peer", from.String())
		return
	}
	s.failures.Add(1)
	host, _, _ := net.SplitHostPort(from.String())
	if repeats, ok := s.refused.Allow(time.Now(), host, logging.Steady(err.Error())); ok {
		s.log.Warn("encoder refused or lost", "kind", kind, "peer", from.String(), "err", err, "repeats", repeats)
	}
}

// broadcast is one that we publish. Its encoder may change.
type broadcast struct {
	at         string // relay, name and cost, by which it is found
	name       string
	root       string        // where that begins at the relay
	cost       uint64        // that its encoder asks for
	credential string        // token or stream key: who has the same may take over
	host       string        // of an encoder with neither: only that may take over
	ready      chan struct{} // closed when the relay has taken it, or not
	err        error         // why not; this and what follows is read after ready
	up         *uplink
	lease      *lease

	mu      sync.Mutex    // guards what follows, and what w does
	w       *media.Writer // set before ready
	encoder *encoder      // that publishes now
	wait    *time.Timer   // for the next one
	stall   *time.Timer   // runs out when no sample comes; nil before the first
	stalled bool          // it is announced at stalledCost
	over    bool
}

// encoder is one connection. It is the [media.Sink] of what that sends.
type encoder struct {
	b     *broadcast
	close func()

	warnings media.Warnings
	lost     atomic.Uint64 // packets

	// b.mu guards these.
	heard      time.Time // when it connected or sent its last sample
	kind, peer string    // empty until it is accepted
	since      time.Time
	meter      meter
}

// errReplaced ends an encoder that has come back over another connection.
var errReplaced = errors.New("the encoder has connected again")

// open finds or makes the broadcast for an encoder. Who has the same token or stream key replaces an encoder that is silent.
// An encoder with another cost gets a broadcast of its own.
func (s *Server) open(ctx context.Context, name, token string, cost uint64, from net.Addr, disconnect func()) (*encoder, error) {
	if cost > maxCost {
		return nil, errCost
	}
	p := place{name: strings.Trim(name, "/"), token: token, trust: s.tls}
	if relays := s.cfg.relays(); len(relays) > 0 {
		p.relay, p.others = relays[0], relays[1:]
	}
	credential := token
	for _, key := range []string{token, p.name} { // a key says which broadcast it is for
		if isKey(key) {
			if e, err := s.resume(ctx, key, cost, disconnect); e != nil || err != nil { // without the control API, which may be down
				return e, err
			}
			var err error
			if p, err = s.exchange(ctx, key); err != nil {
				return nil, err
			}
			credential = key
			break
		}
	}
	if p.relay == "" {
		return nil, errKeys
	}
	path, err := wire.ParsePath(p.name)
	if err != nil || path == "" || slices.ContainsFunc(strings.Split(path, "/"), func(s string) bool { return s == "." || s == ".." }) {
		return nil, errNoName
	}
	if holdsSecret.MatchString(path) { // names are public, and logged
		return nil, errSecretName
	}
	p.name = path
	var host string
	if credential == "" {
		host, _, _ = net.SplitHostPort(from.String())
	}
	for {
		b, err := s.find(ctx, p, cost, credential, host)
		if err != nil {
			return nil, err
		}
		if e, err := b.take(ctx, disconnect); e != nil || err != nil {
			return e, err
		}
		s.forget(b) // it has just ended
	}
}

// resume finds what the holder of a stream key publishes already.
func (s *Server) resume(ctx context.Context, key string, cost uint64, disconnect func()) (*encoder, error) {
	s.mu.Lock()
	all := slices.Collect(maps.Values(s.live))
	s.mu.Unlock()
	for _, b := range all {
		if subtle.ConstantTimeCompare([]byte(b.credential), []byte(key)) == 0 || b.cost != cost {
			continue
		}
		select {
		case <-b.ready:
			if b.err == nil {
				return b.take(ctx, disconnect)
			}
		default:
		}
	}
	return nil, nil
}

// find returns the broadcast at a place once the relay has it. An attempt that the relay refuses keeps nobody else out.
func (s *Server) find(ctx context.Context, p place, cost uint64, credential, host string) (*broadcast, error) {
	mine := &broadcast{at: p.relay + "/" + p.name, name: p.name, root: p.root(), cost: cost, credential: credential, host: host, ready: make(chan struct{})}
	if cost > 0 {
		mine.at = fmt.Sprint(cost, " ", mine.at)
	}
	for {
		b := s.claim(mine)
		if b == mine {
			b.err = s.publish(ctx, b, p)
			if b.err != nil {
				s.forget(b)
			}
			close(b.ready)
			return b, b.err
		}
		select {
		case <-b.ready:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		switch {
		case subtle.ConstantTimeCompare([]byte(b.credential), []byte(credential)) == 1 && b.host == host, errors.Is(b.err, errRelay):
			return b, b.err
		case b.err == nil && b.up.b.Err() == nil:
			return nil, errTaken
		}
		s.forget(b) // its token was refused, or has expired
	}
}

// claim returns the broadcast that has the place of b, which is b if that was free.
func (s *Server) claim(b *broadcast) *broadcast {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.live[b.at] == nil {
		s.live[b.at] = b
	}
	return s.live[b.at]
}

// publish announces a broadcast at the relay, which judges the token. The broadcast is admitted as soon as its account is
// certain: before that for a stream key, which the control API has accepted, and after it for a token.
func (s *Server) publish(ctx context.Context, b *broadcast, p place) error {
	first, cancel := context.WithTimeoutCause(ctx, handshakeTimeout, errRelay)
	defer cancel()
	b.up = newUplink(s.log.With("broadcast", b.name), s.cfg.Cost+b.cost, s.room.newCache())
	var err error
	b.w, err = media.NewWriter(b.up.b)
	if err == nil && isKey(b.credential) {
		b.up.refused = func(p place) { s.replaceRevoked(b, p) }
		err = s.admit(b)
	}
	if err == nil {
		b.w.HLSTarget, b.w.HLSPart, b.w.MSFVersion = s.cfg.HLS.Target, s.cfg.HLS.Part, s.cfg.MSFVersion
		if b.w.HLSTarget == 0 {
			b.w.HLSTarget = s.fromLast.hlsTarget(time.Now(), b)
		}
		// Until there is media, a standby stays on the air.
		b.stalled, b.up.announcement = true, b.up.origin.PublishAt("", b.up.b, b.up.cost+stalledCost)
		err = b.up.connect(first, p)
	}
	if err == nil && !isKey(b.credential) {
		err = s.admit(b)
	}
	if err != nil {
		b.lease.release()
		b.up.abort(err)
		return err
	}
	if isKey(b.credential) {
		b.up.work.Go(func() { s.renew(b, p) })
	}
	return nil
}

// leave says that an encoder is gone. Its broadcast waits for it, except an idle standby: that has no viewers to keep, and would
// show its stale last group if the primary ended meanwhile.
func (s *Server) leave(e *encoder) {
	wait := ReconnectWindow
	if up := e.b.up; up.cost > 0 && !up.watched() {
		wait = 0
	}
	s.leaveFor(e, wait)
}

// leaveFor is leave with the time that the broadcast waits.
func (s *Server) leaveFor(e *encoder, wait time.Duration) {
	b := e.b
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.encoder != e {
		return
	}
	b.encoder = nil
	b.stallLocked()
	b.wait = time.AfterFunc(wait, func() { s.end(b) })
}

// finish says that an encoder has finished. Its broadcast is over.
func (s *Server) finish(e *encoder) {
	b := e.b
	b.mu.Lock()
	mine := b.encoder == e
	if mine {
		b.encoder = nil
	}
	b.mu.Unlock()
	if mine {
		s.end(b)
	}
}

// end withdraws a broadcast, unless its encoder has come back.
func (s *Server) end(b *broadcast) {
	b.mu.Lock()
	if b.encoder != nil || b.over {
		b.mu.Unlock()
		return
	}
	b.over = true
	b.mu.Unlock()
	s.forget(b)
	defer b.lease.release()
	if s.restarting.Load() {
		s.forNext.interrupt(b)
		return
	}
	_ = b.w.Close() // the broadcast is over, whatever became of its last catalog
	if err := b.up.close(); err != nil {
		s.log.Warn("broadcast ended before all was delivered", "broadcast", b.name, "err", err)
		return
	}
	s.log.Info("broadcast ended", "broadcast", b.name)
}

// endAll withdraws all broadcasts, whose encoders have been disconnected.
func (s *Server) endAll() {
	s.mu.Lock()
	all := slices.Collect(maps.Values(s.live))
	s.mu.Unlock()
	var ending sync.WaitGroup
	for _, b := range all {
		ending.Go(func() {
			<-b.ready
			if b.err == nil {
				s.end(b)
			}
		})
	}
	ending.Wait()
	s.evicting.Wait()
	if s.restarting.Load() {
		if err := service.LeaveNote(s.forNext.note(time.Now())); err != nil {
			s.log.Warn("no note for the next process; HLS will resume later", "err", err)
		}
	}
}

// forget frees the name and the slot of a broadcast.
func (s *Server) forget(b *broadcast) {
	b.lease.releaseSlot()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.live[b.at] == b {
		delete(s.live, b.at)
	}
}

// with calls f with the writer, as long as e is the encoder.
func (e *encoder) with(f func(w *media.Writer) error) error {
	b := e.b
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.encoder != e {
		return errReplaced
	}
	return f(b.w)
}

// why returns the reason of a connection that ended with err: it may be the relay's, the control API's, or a limit.
func (e *encoder) why(err error) error {
	if cause := e.b.up.b.Err(); cause != nil {
		return cause
	}
	return err
}

// Tracks implements [media.Sink].
func (e *encoder) Tracks(all []*media.Track) error {
	return e.with(func(w *media.Writer) error {
		e.meter.keep(all)
		return w.Tracks(time.Now(), all)
	})
}

// Sample implements [media.Sink].
func (e *encoder) Sample(t *media.Track, s media.Sample) error {
	return e.with(func(w *media.Writer) error {
		e.heard = time.Now()
		e.b.sendingLocked()
		if e.meter.add(e.heard, t, s) > longKeyInterval {
			e.Warn(warnKeys)
		}
		err := w.Sample(e.heard, t, s)
		if errors.Is(err, moq.ErrEvicted) { // its newest groups alone have passed the ceiling of its cache
			e.b.lease.overflow(e.heard)
			return errMemory
		}
		e.b.lease.sample(e.heard, len(s.Payload))
		return err
	})
}
