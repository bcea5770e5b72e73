// Package server serves the broadcasts of a relay as HLS and Low-Latency HLS.
//
// A [Service] does HTTP, access and the limits of accounts. It starts a stream of package live, or a recording of
// package recorded, at the first request for it, and stops it when nobody asks. A [Server] is the program around it.
package server

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/audience"
	"github.com/moqmesh/moqmesh/hls/internal/live"
	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/recorded"
	"github.com/moqmesh/moqmesh/hls/internal/thumbnails"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/handover"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/token"
)

// sweepPeriod is how often what nobody asks for is looked for, and stopped.
const sweepPeriod = 5 * time.Second

// Service answers the requests of players.
type Service struct {
	cfg        Config
	host       *presentation.Host
	gate       *httpgate.Gate
	secrets    *source.Source[secrets] // nil = no CDN has one
	client     *http.Client            // for the archive
	slots      *quota.Quota            // of streams and recordings
	sending    transfers
	thumbnails *thumbnails.Cache
	counts     counts
	shortages  quota.Shortages
	audience   audience.Audience
	several    atomic.Bool // the control API knows more than one HLS server

	mu         sync.Mutex                // guards what follows; it comes before that of a presentation
	streams    map[string][]*live.Stream // by broadcast, the newest last: their runs are known only once they have started
	recordings map[runKey][]*recorded.Recording
	closed     bool
	drained    []*live.Stream // the streams that went on until Drain
}

// NewService reads the files of a valid configuration. It serves the broadcasts of origin, which has them while ready returns nil.
func NewService(ctx context.Context, cfg Config, origin *moq.Origin, ready func() error, log *slog.Logger) (*Service, error) {
	memory := cfg.Limits.memoryWithin(proc.Budget())
	s := &Service{
		cfg: cfg, host: presentation.NewHost(upstream.Relays{Origin: origin, Ready: ready}, memory, log),
		client: newArchiveClient(), slots: quota.New(int64(cfg.Limits.Broadcasts)),
		streams: make(map[string][]*live.Stream), recordings: make(map[runKey][]*recorded.Recording),
	}
	s.sending = transfers{memory: quota.New(memory / 2), evicted: s.evicted, bodies: make(map[bodyKey]*transfer)}
	s.thumbnails = thumbnails.New(origin, memory/thumbnailShare)
	s.slots.NoteIn(&s.shortages, "broadcasts")
	s.host.Cache.Pinned.NoteIn(&s.shortages, "memory")
	s.sending.memory.NoteIn(&s.shortages, "memory")
	var err error
	if s.secrets, err = openSecrets(ctx, cfg.CDN.SecretFile, log); err != nil {
		return nil, fmt.Errorf("cdn.secret_file: %w", err)
	}
	if _, err := cfg.Archive.token(); err != nil {
		return nil, fmt.Errorf("archive.token_file: %w", err)
	}
	if s.gate, err = httpgate.New(ctx, cfg.Auth.Managed(cfg.Member.Enabled()), cfg.SessionLog, log); err != nil {
		return nil, err
	}
	return s, nil
}

// Run does the background work until ctx ends. End it after the last response, so that the session log has that.
func (s *Service) Run(ctx context.Context) {
	defer s.suspend()
	defer s.host.Working.Wait()
	defer s.client.CloseIdleConnections()
	defer s.Drain()
	s.host.Working.Go(func() { s.gate.Run(ctx) })
	s.host.Working.Go(func() {
		s.gate.FollowScopes(ctx, func(previous, file *token.ScopeFile) {
			s.handOver(previous, file)
			handover.Flush(s.host.Origin, previous, file)
		})
	})
	if s.secrets != nil {
		s.host.Working.Go(func() { _ = s.secrets.Run(ctx) }) // until ctx ends
	}
	for now := range timing.Ticks(ctx, sweepPeriod) {
		s.host.Cache.Expire(now)
		for _, p := range s.all() {
			p.Sweep(now)
		}
	}
}

// Drain stops all streams and recordings, and starts no more. Requests that wait are answered with 503.
func (s *Service) Drain() {
	s.mu.Lock()
	if !s.closed {
		for _, streams := range s.streams {
			s.drained = append(s.drained, streams...)
		}
		s.drained = slices.DeleteFunc(s.drained, (*live.Stream).Stopped)
	}
	s.closed = true
	s.mu.Unlock()
	s.thumbnails.Close()
	for _, p := range s.all() {
		p.Common().Stop(message.ErrStopped)
	}
}
