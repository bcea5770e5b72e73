// Package recorder copies the broadcasts of an origin into a store.
//
// A goroutine follows each name (follow.go). For each route to a publisher it starts a recording (recording.go), which decides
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

	"github.com/moqmesh/moqmesh/internal/archive/store"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// Config says what to record.
type Config struct {
	Origin *moq.Origin
	Store  *store.Store
	// Wanted reports whether to record a broadcast. Call Recheck when its answers change. Hidden broadcasts are never recorded.
	Wanted func(broadcast string) bool
	// Tracks are recorded beside those that the catalogs name.
	Tracks []string
	// MaxBroadcasts is how many are recorded at a time.
	MaxBroadcasts int
	// Informed reports whether we would hear of a broadcast that is on the air. Runs do not end while it is false.
	Informed func() bool
	// Begun is called when a run begins or continues.
	Begun func(*store.Run)
	Log   *slog.Logger
}

// Recorder records broadcasts.
type Recorder struct {
	cfg      Config
	recheckc chan struct{}
	fetches  chan struct{} // see fetchLimit
	repeats  throttle.Lines

	recording atomic.Int64
	refused   atomic.Int64

	mu        sync.Mutex // guards followers
	followers map[string]*follower
}

// New returns a recorder that has not started.
func New(cfg Config) *Recorder {
	return &Recorder{
		cfg: cfg, recheckc: make(chan struct{}, 1), fetches: make(chan struct{}, maxTotalFetches),
		repeats: throttle.Lines{Every: time.Minute, Change: 10 * time.Second}, followers: make(map[string]*follower),
	}
}

// Recording is the number of broadcasts that are being recorded.
func (r *Recorder) Recording() int { return int(r.recording.Load()) }

// Refused is the number of broadcasts that are wanted, but beyond MaxBroadcasts.
func (r *Recorder) Refused() int { return int(r.refused.Load()) }

// Recheck starts and ends recordings by what Config.Wanted says now.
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
}

func sourceOf(ev moq.Event) source {
	s := source{broadcast: ev.Broadcast}
	if hops := ev.Route.Hops; len(hops) > 1 && !slices.Contains(hops, 0) { // else the first hop stands for our session
		s.publisher = ev.Route.Publisher()
	}
	return s
}

// Run records until ctx ends. It leaves the runs open, so that the next process can continue them.
func (r *Recorder) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	offer := func(name string, s source) bool {
		f, fresh := r.offer(name, s)
		if fresh {
			work.Go(func() { f.follow(ctx) })
		}
		return f != nil
	}
	for _, run := range r.cfg.Store.All() {
		if !run.Ended() {
			offer(run.Broadcast, source{})
		}
	}
	watcher := r.cfg.Origin.Watch("", moq.Reader{})
	defer watcher.Close()
	onAir := make(map[string]source)
	wanted := make(map[string]bool) // of those on the air: true = it has a follower
	review := func(name string) {
		s, followed := onAir[name], wanted[name]
		if s.broadcast != nil && r.cfg.Wanted(name) && r.fits(name) {
			wanted[name] = offer(name, s)
			return
		}
		if delete(wanted, name); followed {
			offer(name, source{})
		}
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		for ev, ok := watcher.Next(); ok; ev, ok = watcher.Next() {
			if onAir[ev.Path] = sourceOf(ev); ev.Change == moq.Ended {
				delete(onAir, ev.Path)
			}
			review(ev.Path)
		}
		select {
		case <-watcher.Changed():
		case <-r.recheckc:
			for name := range onAir {
				review(name)
			}
		case <-tick.C:
			refused := 0
			for name, followed := range wanted {
				if !followed {
					review(name)
					refused++
				}
			}
			r.refused.Store(int64(refused))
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

// offer tells the follower of a name about its source. fresh: the caller has to start it. f is nil if there are too many.
func (r *Recorder) offer(name string, s source) (f *follower, fresh bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if f = r.followers[name]; f == nil {
		if s.broadcast != nil && len(r.followers) >= r.cfg.MaxBroadcasts {
			if _, ok := r.repeats.Allow(time.Now(), "", ""); ok {
				r.cfg.Log.Warn("too many broadcasts to record", "broadcast", name, "cure", "raise record.max_broadcasts, or share the names among several archives")
			}
			return nil, false
		}
		f, fresh = &follower{Recorder: r, name: name, log: r.cfg.Log.With("broadcast", name)}, true
		r.followers[name] = f
	}
	if f.source.broadcast != s.broadcast {
		f.changed.Open()
	}
	f.source = s
	return f, fresh
}
