package ingest

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/ingest/internal/gauge"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/httpclient"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/throttle"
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

	measures bool // whether a control API takes evidence
	inputs   gauge.Inputs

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
		measures: cfg.API != "" && cfg.Member.Enabled(),
		budget:   budget, room: newRoom(budget, cfg.Limits), handshakes: newHandshakes(budget),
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
			s.inputs.Interrupt(time.Now())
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
