// Package recorder copies the broadcasts of an origin into a store.
//
// A lineup chooses the names (lineup.go), and a goroutine follows each (follow.go).
// For each route to a publisher it starts a recording (recording.go), which decides
// on the run and reads the catalogs, and that starts a copy of each track (track.go). Nothing is queued in between: what the
// store has not taken yet waits in the origin's cache, and what is lost there is fetched again or noted as a gap.
package recorder

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// Config says what to record.
type Config struct {
	Origin *moq.Origin
	Store  *store.Store
	// Rule says whether to record a broadcast. Call Recheck when its answers change. Hidden broadcasts are never recorded.
	Rule func(broadcast string) Rule
	// Deleted returns when a run with a publisher's id, or for "" any run of a broadcast, was deleted on purpose; zero = never.
	Deleted func(broadcast, id string) time.Time
	// Tracks are recorded beside those that the catalogs name.
	Tracks []string
	// MaxBroadcasts and MaxTracks are how many are recorded at a time. Accounts share both.
	MaxBroadcasts, MaxTracks int
	// Shortages is told which accounts are refused or evicted at those two limits; nil = nobody is.
	Shortages *quota.Shortages
	// Informed reports whether we would hear of a broadcast that is on the air. Runs do not end while it is false.
	Informed func() bool
	// Begun is called when a run begins or continues. again says that it had ended.
	Begun func(run *store.Run, again bool)
	// Changed is called when the recorder has ended a twin's run, or has changed or deleted its own because of a twin.
	Changed func(run *store.Run)
	// Read returns the replay of a run, which need not be announced.
	Read func(*store.Run) (replay *moq.Broadcast, release func())
	Log  *slog.Logger
}

// Recorder records broadcasts.
type Recorder struct {
	cfg        Config
	recheckc   chan struct{}
	fetches    *quota.Semaphore // see fetchLimit
	trackQuota *quota.Quota
	repeats    throttle.Lines
	claims     *claims // nil = the archive has no twins
	orphans    orphans

	recording   atomic.Int64
	refused     atomic.Int64 // by MaxBroadcasts
	withoutRoom atomic.Int64 // by MaxTracks

	mu        sync.Mutex          // guards what follows
	places    *share.Pool[string] // of names
	followers map[string]*follower
}

// New returns a recorder that has not started.
func New(cfg Config) *Recorder {
	r := &Recorder{
		cfg: cfg, recheckc: make(chan struct{}, 1), fetches: newFetchSlots(maxTotalFetches),
		repeats: throttle.Lines{Every: time.Minute, Change: 10 * time.Second}, followers: make(map[string]*follower),
		places: share.New[string](int64(cfg.MaxBroadcasts)), trackQuota: quota.New(int64(cfg.MaxTracks)),
	}
	r.trackQuota.NoteIn(cfg.Shortages, "tracks")
	if tag := cfg.Store.Tag(); tag != "" {
		r.claims, r.orphans.since = newClaims(cfg.Origin, tag, cfg.Store.TwinTags()), make(map[*store.Run]time.Time)
	}
	return r
}

// Recording is the number of broadcasts that are being recorded.
func (r *Recorder) Recording() int { return int(r.recording.Load()) }

// Refused is the number of broadcasts that are wanted, but beyond MaxBroadcasts or MaxTracks.
func (r *Recorder) Refused() int { return int(r.refused.Load() + r.withoutRoom.Load()) }

// Recheck starts and ends recordings by what Config.Rule says now.
func (r *Recorder) Recheck() { signal(r.recheckc) }

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// source is the way to the publisher of a broadcast. The zero value means that there is none.
type source struct {
	broadcast *moq.Broadcast
	publisher uint64 // its hop id; 0 = unknown

	rule  Rule
	since time.Time // when it came on the air; zero = unknown
	halt  halt      // why there is no broadcast although the name is on the air
}

type halt int

const (
	switchedOff halt = iota + 1
	evicted          // by another account
)

func sourceOf(ev moq.Event) source {
	s := source{broadcast: ev.Broadcast}
	if hops := ev.Route.Hops; len(hops) > 1 && !slices.Contains(hops, 0) { // else the first hop stands for our session
		s.publisher = ev.Route.Publisher()
	}
	return s
}

// Run records until ctx ends. It leaves the runs open, so that the next process can continue them.
func (r *Recorder) Run(ctx context.Context) {
	defer r.startTwins(ctx)()
	var work sync.WaitGroup
	defer work.Wait()
	offer := func(name string, s source) []string {
		return r.offer(name, s, func(f *follower) { work.Go(func() { f.follow(ctx) }) })
	}
	for _, run := range r.cfg.Store.Own() {
		if unfinished(run) {
			offer(run.Broadcast, source{})
		}
	}
	watcher := r.cfg.Origin.Watch("", moq.Reader{})
	defer watcher.Close()
	l := newLineup(r, offer)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		for ev, ok := watcher.Next(); ok; ev, ok = watcher.Next() {
			l.note(time.Now(), ev)
		}
		select {
		case <-watcher.Changed():
		case <-r.recheckc:
			for name := range l.onAir {
				l.review(name)
			}
		case now := <-tick.C:
			l.advance(now)
		case <-ctx.Done():
			return
		}
	}
}

// fits reports whether the protocols can carry the paths of a broadcast's replays.
func (r *Recorder) fits(name string) bool {
	_, err := wire.ParsePath(replay.Path(name, strings.Repeat("x", replay.MaxRun)))
	if err != nil {
		if _, ok := r.repeats.Allow(time.Now(), name, ""); ok {
			r.cfg.Log.Warn("not recording: the name is too long for its replays", "broadcast", name, "err", err)
		}
	}
	return err == nil
}

// offer tells the follower of a name about its source, and calls start if that is new. A broadcast needs a place, which it keeps
// until its follower retires. offer returns the names that are left without one: this, or others that have to give way.
func (r *Recorder) offer(name string, s source, start func(*follower)) (refused []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s.broadcast != nil && !r.places.Has(name) {
		var ok bool
		if refused, ok = r.places.Take(share.Account(name), name, 1); !ok {
			return []string{name}
		}
		for _, other := range refused {
			r.followers[other].setLocked(source{halt: evicted})
		}
	}
	f := r.followers[name]
	if f == nil {
		f = r.newFollower(name)
		r.followers[name] = f
		start(f)
	}
	f.setLocked(s)
	return refused
}

func (f *follower) setLocked(s source) {
	if f.source.broadcast != s.broadcast || f.source.rule.Owner.ID != s.rule.Owner.ID || f.source.halt != s.halt {
		f.changed.Open()
	}
	f.source = s
}
