// Package server serves the broadcasts of a relay as HLS and Low-Latency HLS.
//
// A [Service] starts to read a broadcast at the first request for it, and stops when nobody asks. It decides nothing about
// segments: it follows the index of package hlsindex, so that all servers answer a URL with the same bytes. A [Server] is the
// program around it.
package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/audience"
	"github.com/moqmesh/moqmesh/internal/handover"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/token"
)

const (
	// idleTimeout is how long after the last request a run stops. It is above the longest time that a request waits.
	idleTimeout = startTimeout + 15*time.Second
	// lingerTime is how long the last window of a live run is served after its end.
	lingerTime  = 2 * time.Minute
	sweepPeriod = 5 * time.Second
)

// Service answers the requests of players.
type Service struct {
	cfg       Config
	origin    *moq.Origin
	ready     func() error // nil while a relay is connected
	log       *slog.Logger
	warnings  throttle.Lines
	gate      *httpgate.Gate
	secrets   *source.Source[secrets] // nil = no CDN has one
	client    *http.Client            // for the archive
	cache     *cache
	slots     *quota.Quota // of runs
	sending   transfers
	counts    counts
	shortages quota.Shortages
	audience  audience.Audience
	working   sync.WaitGroup

	mu     sync.Mutex // guards what follows; it comes before that of a run
	runs   map[runKey][]*run
	closed bool
}

// runKey finds runs. All live runs of a broadcast have one key, the newest last: their ids are known only once they have started.
type runKey struct{ broadcast, recording string }

// path returns where the relays announce the runs.
func (k runKey) path() string {
	if k.recording == "" {
		return k.broadcast
	}
	return replay.Path(k.broadcast, k.recording)
}

// NewService reads the files of a valid configuration. It serves the broadcasts of origin, which has them while ready returns nil.
func NewService(ctx context.Context, cfg Config, origin *moq.Origin, ready func() error, log *slog.Logger) (*Service, error) {
	memory := cfg.Limits.memoryWithin(proc.Budget())
	s := &Service{
		cfg: cfg, origin: origin, ready: ready, log: log, warnings: throttle.Lines{Every: time.Minute},
		client: newArchiveClient(),
		cache:  newCache(memory), slots: quota.New(int64(cfg.Limits.Broadcasts)), runs: make(map[runKey][]*run),
	}
	s.sending = transfers{memory: quota.New(memory / 2), evicted: s.evicted, bodies: make(map[bodyKey]*transfer)}
	s.slots.NoteIn(&s.shortages, "broadcasts")
	s.cache.pinned.NoteIn(&s.shortages, "memory")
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
	defer s.working.Wait()
	defer s.client.CloseIdleConnections()
	defer s.Drain()
	s.working.Go(func() { s.gate.Run(ctx) })
	s.working.Go(func() {
		s.gate.FollowScopes(ctx, func(previous, file *token.ScopeFile) {
			s.handOver(previous, file)
			handover.Flush(s.origin, previous, file)
		})
	})
	if s.secrets != nil {
		s.working.Go(func() { _ = s.secrets.Run(ctx) }) // until ctx ends
	}
	for now := range timing.Ticks(ctx, sweepPeriod) {
		s.cache.expire(now)
		for _, r := range s.all() {
			r.sweep(now)
		}
	}
}

// Drain stops all runs, and starts no more. Requests that wait are answered with 503.
func (s *Service) Drain() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	for _, r := range s.all() {
		r.stop(errStopped)
	}
}

func (s *Service) all() (all []*run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, runs := range s.runs {
		all = append(all, runs...)
	}
	return all
}

// open returns the run that a request is for, and starts it if need be.
func (s *Service) open(ctx context.Context, q request) (*run, error) {
	r, err := s.find(q)
	if err != nil || q.run == "" || q.recorded {
		return r, err
	}
	var known bool // another server may have listed the next publisher a moment earlier
	if err := r.await(ctx, func() bool { known = r.hasLocked(q); return known || r.attached != nil }); errors.Is(err, errReplaced) {
		return nil, errDetached
	} else if err != nil {
		return nil, err
	}
	if !known {
		return nil, errNotFound
	}
	return r, nil
}

// find returns the run with the id of a request, or else the one that is live.
func (s *Service) find(q request) (*run, error) {
	key := runKey{broadcast: q.broadcast}
	if q.recorded {
		key.recording = q.run
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var found *run
	best := 0
	for _, r := range s.runs[key] {
		if rank := r.rank(q); (rank > best || rank == best && rank == rankEnded) && r.admit(q.stream) {
			found, best = r, rank
		}
	}
	if s.closed {
		return nil, errStopped
	}
	if found == nil {
		return s.startLocked(key, q.stream)
	}
	found.used.Store(time.Now().UnixNano())
	return found, nil
}

// Ranks of a run. Of two that go on, the older is taken, so that viewers keep their numbers.
const (
	rankLive = iota + 1
	rankEnded
	rankNamed
)

// rank says how well a run suits a request; 0 = not at all. A publisher that is on the air again is not answered for by playlists
// that have ended.
func (r *run) rank(q request) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch has := r.hasLocked(q); {
	case r.isStopped() || (r.over != nil || r.handedOver) && !has:
		return 0
	case !has:
		return rankLive
	case r.over != nil || r.handedOver:
		return rankEnded
	}
	return rankNamed
}

func (r *run) isStopped() bool {
	select {
	case <-r.stopped:
		return true
	default:
		return false
	}
}

func (r *run) state() (id string, over, stopped bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.id, r.over != nil, r.isStopped()
}

func (s *Service) startLocked(key runKey, stream string) (*run, error) {
	if _, err := s.lookUp(key.path()); err != nil { // nobody gives way to a broadcast that does not exist
		return nil, err
	}
	ctx, stop := context.WithCancelCause(context.Background())
	account, evict := share.Account(key.broadcast), func() { stop(errFull) }
	slot := s.slots.Lease(account, evict)
	if !slot.Take(1) {
		stop(errFull)
		return nil, errFull
	}
	r := &run{
		service: s, broadcast: key.broadcast, path: key.path(), recorded: key.recording != "", stop: stop, stopped: ctx.Done(),
		began: time.Now(), id: key.recording, stream: stream, replays: make(map[string]time.Time), memory: s.cache.pinned.Lease(account, evict),
	}
	if r.recorded {
		r.recording, r.spans, r.views = r.id, []timeline.Span{timeline.First("", r.id, r.id)}, make(map[viewKey]*view)
	} else {
		r.transcoding = transcoding{offers: make(map[string]offer), played: make(map[string]*transcodedRendition), pending: r.began}
	}
	r.used.Store(time.Now().UnixNano())
	s.runs[key] = append(s.runs[key], r)
	s.working.Go(func() {
		r.serve(ctx)
		s.supersede(key, r)
		<-ctx.Done()
		slot.Release()
		s.retire(r, context.Cause(ctx))
		if r.recorded && interrupted(context.Cause(ctx)) {
			time.Sleep(reannounceTime) // see reappears
		}
		s.remove(key, r)
	})
	return r, nil
}

// retire frees a run that has stopped, and reports why if an operator has to know.
func (s *Service) retire(r *run, cause error) {
	served := r.isSettled()
	if statusOf(cause) == http.StatusBadGateway && (!r.recorded || !interrupted(cause)) { // else requests begin it anew
		s.warn("source", "broadcast cannot be served", "broadcast", r.broadcast, "err", cause)
	} else if errors.Is(cause, errFull) && served {
		s.evicted()
		s.warn("evicted", "broadcast evicted", "broadcast", r.broadcast, "cure", cureFull)
	}
	if r.release(cause); served {
		s.cache.expire(time.Now())
	}
}

const cureFull = "raise limits.broadcasts or limits.memory, or add a server"

func (s *Service) evicted() { s.counts.evicted.Add(1) }

// supersede stops earlier runs with the id of one that has ended. A broadcast that is still announced after its end starts one
// for each viewer who comes.
func (s *Service) supersede(key runKey, ended *run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	id, _, stopped := ended.state()
	for _, r := range s.runs[key] {
		if other, over, _ := r.state(); r != ended && over && other == id && !stopped {
			r.stop(errStopped)
		}
	}
}

func (s *Service) remove(key runKey, gone *run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var left []*run
	for _, r := range s.runs[key] {
		if r != gone {
			left = append(left, r)
		}
	}
	if s.runs[key] = left; left == nil {
		delete(s.runs, key)
	}
}

// lost counts a segment that the index has and this server cannot get.
func (s *Service) lost(r *run, track string, err error) {
	s.counts.lost.Add(1)
	s.warn("lost", "segment lost", "broadcast", r.broadcast, "track", track, "err", err)
}

// warn logs at most one line of a kind in a minute.
func (s *Service) warn(kind, message string, args ...any) {
	if skipped, ok := s.warnings.Allow(time.Now(), kind, ""); ok {
		s.log.Warn(message, append(args, "repeats", skipped)...)
	}
}
