package webhook

import (
	"context"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/delivery"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/wire"
)

const (
	// pollPeriod is how often the store is asked for events. After a webhook has finished a batch it is asked sooner, but
	// not within rest, nor within restFactor times as long as the last round took.
	pollPeriod = time.Second
	rest       = 100 * time.Millisecond
	restFactor = 10
	batchSize  = 20 // events that a webhook is given at once
	storeTime  = 5 * time.Second
	maxFailure = 200 // bytes
)

// Store has the queues.
type Store interface {
	// Due returns the ids of the webhooks for which events wait.
	Due(ctx context.Context) ([]string, error)
	// Oldest returns a webhook with its first events; none if it has been deleted.
	Oldest(ctx context.Context, id string, limit int) (Hook, []Event, error)
	// Settle records progress, by the ids of webhooks.
	Settle(ctx context.Context, all map[string]Progress) error
}

// Config configures a Sender.
type Config struct {
	Store  Store
	Client *http.Client
	Sends  func() bool // whether this instance does
	Tried  func(delivered bool)
	Log    *slog.Logger
}

// Sender delivers the events that wait in the store. Each webhook that has some gets a goroutine, which sends them in
// order and shares nothing with the others while it waits.
type Sender struct {
	Config
	wake     chan struct{}
	wg       sync.WaitGroup
	workers  map[string]*worker // by webhook; used only by Run
	warnings throttle.Lines
}

// worker delivers one batch.
type worker struct {
	stop context.CancelFunc

	mu       sync.Mutex // guards what follows
	progress Progress   // of the whole batch
	changes  int        // of progress
	saved    int        // how many of them the store has
	done     bool
}

// NewSender returns a sender that Run starts.
func NewSender(cfg Config) *Sender {
	return &Sender{Config: cfg, wake: make(chan struct{}, 1), workers: make(map[string]*worker), warnings: throttle.Lines{Every: time.Hour, Keys: 100}}
}

// Run delivers until ctx ends, and then saves what has been delivered.
func (s *Sender) Run(ctx context.Context) error {
	tick := time.NewTicker(pollPeriod)
	defer tick.Stop()
	for ctx.Err() == nil {
		select {
		case <-tick.C:
		case <-s.wake:
		case <-ctx.Done():
			continue
		}
		began := time.Now()
		err := s.save(ctx)
		if err == nil {
			err = s.start(ctx)
		}
		if ctx.Err() == nil {
			s.warn(err)
		}
		_ = timing.Sleep(ctx, min(max(rest, restFactor*time.Since(began)), pollPeriod)) // the loop looks at ctx
	}
	s.wg.Wait()
	s.Client.CloseIdleConnections()
	s.warn(s.save(context.WithoutCancel(ctx)))
	return context.Cause(ctx)
}

func (s *Sender) warn(err error) {
	if err == nil {
		return
	}
	if _, ok := s.warnings.Allow(time.Now(), "store", ""); ok {
		s.Log.Warn("the queues of webhooks cannot be used", "err", err)
	}
}

// save stores the progress of all workers in one transaction, and forgets those that are done.
func (s *Sender) save(ctx context.Context) error {
	progress, changes := make(map[string]Progress), make(map[*worker]int)
	for id, w := range s.workers {
		w.mu.Lock()
		if w.changes > w.saved {
			progress[id], changes[w] = w.progress, w.changes
		}
		w.mu.Unlock()
	}
	if len(progress) > 0 {
		ctx, cancel := context.WithTimeout(ctx, storeTime)
		defer cancel()
		if err := s.Store.Settle(ctx, progress); err != nil {
			return err
		}
	}
	maps.DeleteFunc(s.workers, func(_ string, w *worker) bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.saved = max(w.saved, changes[w])
		return w.done && w.saved == w.changes
	})
	return nil
}

// start gives a worker to each webhook that has events and none yet, and stops those that have nothing to send any more.
func (s *Sender) start(ctx context.Context) (err error) {
	reading, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	var due []string
	if s.Sends() {
		if due, err = s.Store.Due(reading); err != nil {
			return err
		}
	}
	slices.Sort(due)
	for id, w := range s.workers {
		if _, waits := slices.BinarySearch(due, id); !waits {
			w.stop()
		}
	}
	for _, id := range due {
		if s.workers[id] != nil {
			continue
		}
		hook, events, err := s.Store.Oldest(reading, id, batchSize)
		if err != nil {
			return err
		}
		working, stop := context.WithCancel(ctx)
		w := &worker{stop: stop}
		s.workers[id] = w
		s.wg.Go(func() { defer stop(); s.work(working, w, hook, events) })
	}
	return nil
}

// work delivers a batch. It ends early after an event that took retries: the others may have been dropped meanwhile.
func (s *Sender) work(ctx context.Context, w *worker, hook Hook, events []Event) {
	for _, e := range events {
		if !s.deliver(ctx, w, hook, e) {
			break
		}
	}
	w.mu.Lock()
	w.done = true
	w.mu.Unlock()
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// deliver tries until an event is accepted or given up, and reports whether one attempt settled it.
func (s *Sender) deliver(ctx context.Context, w *worker, hook Hook, e Event) bool {
	since := e.happened(time.Now())
	for tries := 1; s.Sends(); tries++ {
		err := delivery.Post(ctx, s.Client, delivery.Message{URL: hook.URL, ID: e.ID, Secret: hook.Secret, Body: []byte(e.Body)})
		if err != nil && ctx.Err() != nil {
			break
		}
		s.Tried(err == nil)
		pause, again := delivery.Pause(tries, time.Since(since), err)
		settled := err == nil || !again
		w.note(time.Now(), e, err, settled)
		if settled {
			if err != nil {
				s.gaveUp(hook)
			}
			return tries == 1
		}
		if timing.Sleep(ctx, pause) != nil {
			break
		}
	}
	return false
}

// gaveUp logs without the cause, which may quote the receiver. The account sees that.
func (s *Sender) gaveUp(hook Hook) {
	if _, ok := s.warnings.Allow(time.Now(), hook.ID, ""); ok {
		s.Log.Info("an event for an account's webhook was given up", "scope", hook.Scope, "webhook", hook.ID)
	}
}

// note records an attempt.
func (w *worker) note(now time.Time, e Event, err error, settled bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.changes++
	if err != nil {
		w.progress.Failure, w.progress.FailedAt = wire.CutText(text.Printable(err.Error()), maxFailure), now
	}
	if settled {
		w.progress.Outcomes = append(w.progress.Outcomes, Outcome{e.Seq, err == nil, now})
	}
}
