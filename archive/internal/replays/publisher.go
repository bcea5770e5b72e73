// Package replays publishes the runs of a store as broadcasts, from which viewers fetch any group.
package replays

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// OpenFor is how long a run stays announced after it was opened, or last read.
	OpenFor = time.Hour
	// MaxEnded bounds the ended runs that are announced because they were opened, and likewise those that are the newest of their
	// broadcast. Each announcement burdens every relay. Accounts share both limits.
	MaxEnded = 1000
	// Handover is how long a run stays announced after its last frame although a newer timeline has begun. HLS servers take its
	// withdrawal for a deletion, and their viewers have yet to reach its end.
	Handover = time.Minute
	// maxReads bounds the reads of the store at a time; others wait.
	maxReads = 256
	// standbyCost is the price of a twin's run, so that relays read it here only if that twin does not announce it.
	standbyCost = 10_000_000
)

// ErrTooMany is the error of Open at MaxEnded.
var ErrTooMany = errors.New("too many recordings are open, and this account has its share")

// ErrWithheld is the error of Open for a run that Publisher.Withheld names.
var ErrWithheld = errors.New("the name of this recording has passed to another stream, so relays cannot serve it; download it as a clip")

// Publisher announces the runs that are live, those of the newest timeline of each broadcast for a while, and those that were opened.
type Publisher struct {
	origin   *moq.Origin
	store    *store.Store
	linger   time.Duration
	maxEnded int64
	reads    *quota.Semaphore

	// Withheld, if not nil, reports whether a run must not be announced. Call Review when that may have changed.
	Withheld func(*store.Run) bool

	// Fetches counts the groups that were asked for.
	Fetches atomic.Uint64
	// RefusedReads and RefusedOpens count what accounts were denied at a limit, and Evicted the open runs that have given way.
	RefusedReads, RefusedOpens, Evicted atomic.Uint64

	mu      sync.Mutex // guards what follows, and the start of goroutines
	work    sync.WaitGroup
	replays map[*store.Run]*source
	opened  *share.Pool[*store.Run] // the ended runs that stay announced because they were opened or read
	stopped bool
}

// New returns a publisher. linger is how long the newest run of a broadcast stays announced after its end. readMemory bounds the
// bytes that are being read.
func New(origin *moq.Origin, s *store.Store, linger time.Duration, readMemory int64) *Publisher {
	return &Publisher{
		origin: origin, store: s, linger: linger, maxEnded: MaxEnded, reads: quota.NewSemaphore(readMemory, maxReads),
		replays: make(map[*store.Run]*source), opened: share.New[*store.Run](MaxEnded),
	}
}

// Run withdraws runs when their time is over, until ctx ends; then it withdraws all.
func (p *Publisher) Run(ctx context.Context) {
	p.Restore()
	for now := range timing.Ticks(ctx, time.Second) {
		p.review(now)
	}
	p.mu.Lock()
	p.stopped = true
	for _, s := range p.replays {
		p.withdrawLocked(s)
	}
	p.mu.Unlock()
	p.work.Wait()
}

// Restore announces the runs that need no opening, as at a start or when some are no longer withheld.
func (p *Publisher) Restore() {
	for _, run := range p.lingering(time.Now(), p.store.All()) {
		p.Announce(run)
	}
}

// Review withdraws the runs that are deleted or withheld now.
func (p *Publisher) Review() { p.review(time.Now()) }

func (p *Publisher) withheld(run *store.Run) bool {
	return run.Deleted() || p.Withheld != nil && p.Withheld(run)
}

// leftToTwin reports whether a twin is recording the run. Only that has its newest groups.
func leftToTwin(run *store.Run) bool { return run.Twin() != "" && !run.Ended() }

// Consider announces a run if it needs no opening, and withdraws it if it is deleted or a twin has resumed it.
func (p *Publisher) Consider(run *store.Run) {
	lingers := len(p.lingering(time.Now(), []*store.Run{run})) > 0
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.replays[run]; s != nil && (run.Deleted() || leftToTwin(run)) {
		p.withdrawLocked(s)
	} else if lingers {
		p.announceLocked(run)
	}
}

// lingering returns the runs that are announced without having been opened.
func (p *Publisher) lingering(now time.Time, runs []*store.Run) (chosen []*store.Run) {
	type endedRun struct {
		run  *store.Run
		last int64
	}
	var ended []endedRun
	for _, run := range runs {
		if !run.Ended() {
			chosen = append(chosen, run)
			continue
		}
		linger := p.linger
		if !run.Current() {
			linger = min(linger, Handover)
		}
		if last := run.Extent().Last; now.Sub(time.UnixMilli(last)) < linger {
			ended = append(ended, endedRun{run, last})
		}
	}
	slices.SortFunc(ended, func(a, b endedRun) int { return cmp.Compare(b.last, a.last) })
	pool := share.New[*store.Run](int64(len(ended)))
	for _, e := range ended { // so the oldest of an account is the first to give way
		pool.Take(share.Account(e.run.Broadcast), e.run, 1)
	}
	pool.SetLimit(p.maxEnded)
	for _, e := range ended {
		if pool.Has(e.run) {
			chosen = append(chosen, e.run)
		}
	}
	return chosen
}

func (p *Publisher) review(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	runs := make([]*store.Run, 0, len(p.replays))
	for run := range p.replays {
		runs = append(runs, run)
	}
	stay := make(map[*store.Run]bool)
	for _, run := range p.lingering(now, runs) {
		stay[run] = true
	}
	for run, s := range p.replays {
		if s.busy.Load() > 0 {
			s.until = now.Add(OpenFor)
			p.opened.Touch(run)
		}
		if !now.Before(s.until) || !p.holdLocked(run) {
			s.until = time.Time{}
			p.opened.Release(run)
		}
		if p.store.Run(run.Broadcast, run.ID) != run || p.withheld(run) || !stay[run] && !now.Before(s.until) {
			p.withdrawLocked(s)
		}
	}
}

// holdLocked reports whether a run may stay open. Those that give way to it are withdrawn at the next review, unless they linger.
func (p *Publisher) holdLocked(run *store.Run) bool {
	if !run.Ended() || p.opened.Has(run) {
		return true
	}
	evicted, ok := p.opened.Take(share.Account(run.Broadcast), run, 1)
	for _, other := range evicted {
		p.Evicted.Add(1)
		p.replays[other].until = time.Time{}
	}
	p.opened.Touch(run)
	return ok
}

func (p *Publisher) withdrawLocked(s *source) {
	p.opened.Release(s.run)
	delete(p.replays, s.run)
	s.withdraw()
}

func (s *source) withdraw() {
	s.announcement.Withdraw()
	s.broadcast.Close(moq.ErrClosed)
	s.stop()
}

// Begin announces a run that is being recorded. With again, the run had ended. It then gets a new announcement, since relays and
// HLS servers have seen its tracks end.
func (p *Publisher) Begin(run *store.Run, again bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.replays[run]; s != nil && again {
		p.opened.Release(run)
		delete(p.replays, run)
		defer s.withdraw() // afterwards, or it would look like a deletion
	}
	p.announceLocked(run)
}

// Announce announces a run.
func (p *Publisher) Announce(run *store.Run) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.announceLocked(run)
}

// Open announces a run for OpenFor, unless it has to give way to another account, and returns its path.
func (p *Publisher) Open(run *store.Run) (path string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.withheld(run) {
		return "", ErrWithheld
	}
	if !p.holdLocked(run) && p.replays[run] == nil {
		p.RefusedOpens.Add(1)
		return "", ErrTooMany
	}
	if s := p.announceLocked(run); s != nil {
		s.until = time.Now().Add(OpenFor)
		p.opened.Touch(run)
	} else {
		p.opened.Release(run)
	}
	return replay.Path(run.Broadcast, run.ID), nil
}

func (p *Publisher) announceLocked(run *store.Run) *source {
	if p.replays[run] == nil && !p.stopped && !p.withheld(run) && !leftToTwin(run) {
		s := p.newSource(run)
		var cost uint64
		if run.Twin() != "" {
			cost = standbyCost
		}
		s.announcement = p.origin.PublishAt(replay.Path(run.Broadcast, run.ID), s.broadcast, cost)
		p.replays[run] = s
	}
	return p.replays[run]
}

func (p *Publisher) newSource(run *store.Run) *source {
	s := &source{Publisher: p, run: run, nextGroup: make(map[string]uint64)}
	s.ctx, s.stop = context.WithCancel(context.Background())
	s.broadcast = moq.NewBroadcast(p.origin.Cache(), s)
	return s
}

// Read returns a replay of a run that only the caller sees, until it calls release.
func (p *Publisher) Read(run *store.Run) (replay *moq.Broadcast, release func()) {
	s := p.newSource(run)
	s.whole = true
	return s.broadcast, func() {
		s.broadcast.Close(moq.ErrClosed)
		s.stop()
	}
}

// Announced is the number of runs that are announced.
func (p *Publisher) Announced() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.replays)
}
