// Package server is the service behind moqmesh-archive. It joins a store, a recorder, the replays and restreaming to the relays,
// and answers HTTP requests for lists of recordings and for clips.
package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/bucket"
	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/push"
	"github.com/moqmesh/moqmesh/archive/internal/recorder"
	"github.com/moqmesh/moqmesh/archive/internal/replays"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/service/apilink"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/service/relaylink"
	"github.com/moqmesh/moqmesh/internal/service/servertls"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/token"
)

// drainTimeout is how long a stop waits for the bucket. What is left goes up after the next start.
const drainTimeout = 10 * time.Second

// Server is an archive.
type Server struct {
	log       *slog.Logger
	settings  atomic.Pointer[conf.Config]
	rules     atomic.Pointer[rules]
	notes     notes
	applied   atomic.Uint64   // revision of the owners by which replays are announced
	serving   atomic.Bool     // the start has waited for the control API
	newsc     chan *store.Run // see tell
	link      link
	gate      *httpgate.Gate
	api       *apilink.Link
	store     *store.Store
	recorder  *recorder.Recorder
	replays   *replays.Publisher
	pusher    *push.Pusher
	ports     httpserve.Group
	certs     servertls.Certificates
	clips     clipCache
	counts    counts
	shortages quota.Shortages
	reloadc   chan struct{} // wakes retention
}

// link is the sessions with the relays.
type link interface {
	Run(context.Context)
	Ready() error
	Sessions() int
	Dropped() uint64
	Credentials() []expiry.Credential
}

// New opens the folder and the listeners of a valid configuration. The caller must call Run, which closes them.
func New(ctx context.Context, cfg conf.Config, log *slog.Logger) (*Server, error) {
	memory := cfg.MemoryWithin(proc.Budget())
	var s *Server // the link does not run before it is set
	l, err := relaylink.New(ctx, cfg.Connect, relaylink.Options{
		Publishes: true, CacheBytes: memory.Cache, CacheCeiling: memory.CacheCeiling, Log: log,
		CacheFull: func(account string) { s.shortages.Note(time.Now(), "cache", account) },
	})
	if err != nil {
		return nil, err
	}
	opts, err := storeOptions(ctx, cfg, log)
	if err != nil {
		return nil, err
	}
	s, err = newServer(ctx, cfg, l, l.Origin, opts)
	return s, err
}

func storeOptions(ctx context.Context, cfg conf.Config, log *slog.Logger) (opts store.Options, err error) {
	opts.Log = log
	if cfg.S3.URL == "" {
		return opts, nil
	}
	opts.Bucket, err = bucket.New(ctx, cfg.S3)
	if err != nil {
		return opts, err
	}
	opts.Tag = cfg.S3.Tag()
	opts.Twins, err = twinBuckets(ctx, cfg.S3)
	return opts, err
}

func newServer(ctx context.Context, cfg conf.Config, l link, origin *moq.Origin, opts store.Options) (_ *Server, err error) {
	log := opts.Log
	trust, err := conf.Trust(ctx, cfg.Push.Root)
	if err != nil {
		return nil, fmt.Errorf("push.root: %w", err)
	}
	s := &Server{log: log, link: l, pusher: push.New(origin, trust, log), reloadc: make(chan struct{}, 1), newsc: make(chan *store.Run, maxNews)}
	s.pusher.Meter = s.meterRestream
	memory := s.fitMemory(cfg)
	s.clips.init(memory.Clips)
	s.clips.memory.NoteIn(&s.shortages, "memory")
	s.clips.downloads.NoteIn(&s.shortages, "downloads")
	opts.IndexBytes = memory.Indexes
	if s.store, err = store.Open(ctx, cfg.Folder, opts); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.close())
		}
	}()
	s.replays = replays.New(origin, s.store, cfg.Linger, memory.Reads)
	s.replays.Withheld = s.withheld
	if err := s.notes.load(s.store); err != nil {
		log.Warn("archive.notes cannot be read, and begins anew", "err", err)
	}
	s.recorder = recorder.New(recorder.Config{
		Origin: origin, Store: s.store, Rule: s.rule, Deleted: s.notes.deleted, Tracks: cfg.Record.Tracks,
		MaxBroadcasts: cfg.Record.MaxBroadcasts, MaxTracks: memory.Tracks, Shortages: &s.shortages,
		Informed: func() bool { return s.link.Ready() == nil && s.rules.Load() != nil }, Begun: s.begun, Changed: s.changed,
		Read: s.replays.Read, Log: log,
	})
	s.loadRules(cfg.API)
	cfg, absurd := cfg.Plausible(s.diskSize())
	for _, p := range absurd {
		log.Warn("limit is not applied", "key", p.Key, "warning", p.Text)
	}
	if err := s.Reload(cfg); err != nil {
		return nil, err
	}
	<-s.reloadc // Reload has asked for a pass of retention, which is this one
	s.store.Apply(ctx, s.policy())
	if err := s.listen(ctx, cfg); err != nil {
		return nil, err
	}
	if s.gate, err = httpgate.New(ctx, cfg.Auth.Managed(cfg.Member.Enabled()), cfg.SessionLog, log); err != nil {
		return nil, err
	}
	s.api, err = apilink.New(cfg.Member, s.asService(cfg))
	if err != nil {
		return nil, err
	}
	return s, nil
}

// fitMemory divides the memory of the process.
func (s *Server) fitMemory(cfg conf.Config) conf.Memory {
	budget := proc.Budget()
	memory := cfg.MemoryWithin(budget)
	if memory.Clips+memory.CacheCeiling > budget/3*2 {
		s.log.Warn("configuration", "warning", "cache.capacity and clips.memory take more than two thirds of the memory: lower them, or load may kill the archive")
	}
	return memory
}

func (s *Server) close() error {
	s.ports.Close()
	return s.store.Close()
}

// Reload applies those settings of a valid configuration that can change while the archive runs. It refuses absurd limits.
func (s *Server) Reload(cfg conf.Config) error {
	if _, absurd := cfg.Plausible(s.diskSize()); len(absurd) > 0 {
		return absurd
	}
	patterns, err := token.ParsePatterns(cfg.Record.Broadcasts)
	if err != nil {
		return fmt.Errorf("record.broadcasts: %w", err)
	}
	destinations, err := cfg.Push.Destinations()
	if err != nil {
		return fmt.Errorf("push.to: %w", err)
	}
	s.pusher.Set(destinations)
	s.settings.Store(&cfg)
	s.notes.choose(time.Now(), patterns)
	s.rulesChanged()
	return nil
}

func (s *Server) rulesChanged() {
	s.recorder.Recheck()
	select {
	case s.reloadc <- struct{}{}:
	default:
	}
}

func (s *Server) begun(run *store.Run, again bool) {
	s.replays.Begin(run, again)
	s.tell(run)
}

// Run serves until ctx ends. Then it seals what it was recording, which the next start continues.
func (s *Server) Run(ctx context.Context) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	// Sessions, uploads and the session log outlast those who need them.
	lasting, stop := context.WithCancel(context.WithoutCancel(ctx))
	var support, work sync.WaitGroup
	leave := s.api.Start(ctx)
	support.Go(func() { s.link.Run(lasting) })
	support.Go(func() { s.store.Upload(lasting) })
	support.Go(func() { s.gate.Run(lasting) })
	work.Go(func() { s.pusher.Run(ctx) })
	work.Go(func() { s.followTwins(ctx) })
	s.awaitAPI()
	s.serving.Store(true)
	work.Go(func() { s.recorder.Run(ctx) })
	work.Go(func() { s.replays.Run(ctx) })
	work.Go(func() { s.store.Scrub(ctx) })
	work.Go(func() { s.retain(ctx) })
	err := s.ports.Run(ctx, s.certs.Run, s.expiry().Run)
	fail(err)
	work.Wait()

	draining, cancel := context.WithTimeout(lasting, drainTimeout)
	defer cancel()
	if s.store.Drain(draining) != nil {
		s.log.Warn("stopping before all is uploaded", "files", s.store.Backlog(), "cure", "start the archive again with the same folder")
	}
	stop()
	support.Wait()
	leave()
	return errors.Join(err, s.close())
}
