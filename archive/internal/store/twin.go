package store

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// A twin is another archive whose runs this one serves from the bucket. They are among the store's runs, but nothing is written
// to them. This file follows the twin's change list, twinrun.go reads a run, twincache.go keeps what was read for the next
// process, twindelete.go deletes, and handover.go joins the runs of both archives in one timeline.

const (
	// pollEvery is how often a twin's change list is read.
	pollEvery = 2 * time.Second
	// twinReaders is how many runs of a twin are read at a time.
	twinReaders = 32
	// scanBatch is how many runs or broadcasts a scan reads before it looks at the change list again.
	scanBatch = 128
	// headSize holds the position at the start of changesFile.
	headSize = 96
	// lostAfter is how long a twin's change list stands still before its recordings expire here.
	lostAfter = time.Hour
)

// TwinBucket is the prefix of a twin.
type TwinBucket struct {
	Tag    string // its short name
	Bucket Bucket
}

// TwinHooks tell the caller of FollowTwins what happens. Several goroutines call them.
type TwinHooks struct {
	// Changed is called when a run of a twin has appeared, changed or gone.
	Changed func(*Run)
	// Delete has to delete runs of this archive that were deleted at a twin.
	Delete func(runs []*Run, by string)
}

// twin is what the store knows of one.
type twin struct {
	store *Store
	tag   string
	files files // has only its bucket
	pollc chan struct{}

	// The goroutine that follows the twin owns these.
	head       []byte // the start of the change list that was read last
	at         position
	scanned    bool            // there is no change list, and a scan has begun
	unlisted   []string        // the folders of the broadcasts that the scan has yet to list
	unread     map[string]bool // the keys of the runs that it has yet to read
	requests   requests
	requestsAt string // their digest

	mu        sync.Mutex // guards what follows
	id        string
	runs      map[string]*Run // by key
	changed   map[string]bool // the keys of the runs to read at once
	deleted   map[string]bool // the keys of its runs that were deleted here, until it has deleted them too; true = they are erased
	answers   []string        // those of its requests that have been carried out
	failing   time.Time       // since when no round has succeeded; zero = the last one has
	silent    time.Time       // since when its change list stands still; zero = it has none, or that cannot be read
	begun     int             // rounds of reading its changes
	done      int
	roundDone gate.Gate
}

// Tag returns the short name by which twins know this archive; "" = it has none.
func (s *Store) Tag() string { return s.tag }

// TwinTags returns the short names of the twins.
func (s *Store) TwinTags() (tags []string) {
	for _, w := range s.twins {
		tags = append(tags, w.tag)
	}
	return tags
}

// TwinIDs returns the identities of the twins, as far as they are known.
func (s *Store) TwinIDs() (ids []string) {
	for _, w := range s.twins {
		w.mu.Lock()
		if w.id != "" {
			ids = append(ids, w.id)
		}
		w.mu.Unlock()
	}
	return ids
}

// Twin returns the short name of the twin that has recorded the run; "" = this archive has.
func (r *Run) Twin() string {
	if r.twin == nil {
		return ""
	}
	return r.twin.tag
}

// Own returns the runs that this archive has recorded, in the order of Below.
func (s *Store) Own() []*Run {
	return slices.DeleteFunc(s.All(), func(r *Run) bool { return r.twin != nil })
}

// source returns where the run's chunks and indexes are.
func (r *Run) source() *files {
	if r.twin != nil {
		return &r.twin.files
	}
	return &r.store.files
}

// FollowTwins keeps the runs of the twins up to date, and passes on deletions, until ctx ends.
func (s *Store) FollowTwins(ctx context.Context, hooks TwinHooks) {
	var work sync.WaitGroup
	for _, w := range s.twins {
		work.Go(func() { w.follow(ctx, hooks) })
	}
	work.Wait()
}

// CatchUp waits until the store has read what the twins have listed as changed by now, or has failed to, or ctx ends. It
// reports whether it has read all.
func (s *Store) CatchUp(ctx context.Context) bool {
	var work sync.WaitGroup
	var behind atomic.Bool
	for _, w := range s.twins {
		work.Go(func() {
			w.mu.Lock()
			wanted := w.begun + 1
			w.mu.Unlock()
			signal(w.pollc)
			err := w.roundDone.Wait(ctx, &w.mu, func() bool { return w.done >= wanted })
			if err != nil || w.unreadable() > 0 {
				behind.Store(true)
			}
		})
	}
	work.Wait()
	return !behind.Load()
}

// TwinsUnreadable returns for how long the prefix of some twin could not be read; 0 = all can.
func (s *Store) TwinsUnreadable() (longest time.Duration) {
	for _, w := range s.twins {
		longest = max(longest, w.unreadable())
	}
	return longest
}

func (w *twin) unreadable() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failing.IsZero() {
		return 0
	}
	return max(time.Since(w.failing), 1)
}

func (w *twin) follow(ctx context.Context, hooks TwinHooks) {
	for ctx.Err() == nil {
		err := w.readChanges(ctx, hooks)
		if err == nil {
			err = w.scan(ctx, hooks)
		}
		w.settleDeletions(hooks)
		if err != nil && ctx.Err() == nil {
			err = fmt.Errorf("twin %s: %w", w.tag, err)
			_ = w.store.failed(&w.store.Counters.ReadErrors, "archive cannot read the recordings of a twin; will retry", err)
		} else if len(w.unlisted)+len(w.unread) > 0 {
			continue
		}
		select {
		case <-time.After(pollEvery):
		case <-w.pollc:
		case <-ctx.Done():
		}
	}
}

// readChanges reads the change list, and the runs that it names.
func (w *twin) readChanges(ctx context.Context, hooks TwinHooks) error {
	w.mu.Lock()
	w.begun++
	w.mu.Unlock()
	err := w.poll(ctx)
	w.mu.Lock()
	var keys []string
	if err == nil {
		keys = slices.Collect(maps.Keys(w.changed))
		clear(w.changed)
	} else {
		w.silent, w.head = time.Time{}, nil
	}
	w.mu.Unlock()
	failed, readErr := w.readRuns(ctx, keys, hooks)
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, key := range failed {
		w.changed[key] = true
	}
	err = errors.Join(err, readErr)
	if err == nil {
		w.failing = time.Time{}
	} else if w.failing.IsZero() {
		w.failing = time.Now()
	}
	w.done = w.begun
	w.roundDone.Open()
	return err
}

// poll notes the runs that have changed. If the list does not reach back far enough, it begins a scan.
func (w *twin) poll(ctx context.Context) error {
	head, err := w.files.bucket.Get(ctx, changesFile, 0, headSize)
	switch {
	case errors.Is(err, fs.ErrNotExist) && w.scanned:
		return nil
	case errors.Is(err, fs.ErrNotExist): // the twin has not run as one yet
		err = w.beginScan(ctx)
		w.scanned = err == nil
		return err
	case err != nil || bytes.Equal(head, w.head):
		return err
	}
	var list changeList
	if err := w.readJSON(ctx, changesFile, &list); err != nil {
		return err
	}
	if err := w.readRequests(ctx, list.Requests); err != nil {
		return err
	}
	since := w.at.Seq
	if !list.covers(w.at) {
		if err := w.beginScan(ctx); err != nil {
			return err
		}
		since = 0
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for key, seq := range list.Runs {
		if seq > since && validRunKey(key) {
			w.changed[key] = true
		}
	}
	w.head, w.at, w.silent = head, list.position, time.Now()
	if validID(list.Archive) {
		w.id = list.Archive
	}
	return nil
}

func (w *twin) readJSON(ctx context.Context, key string, into any) error {
	data, err := w.files.bucket.Get(ctx, key, 0, maxManifest)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, into); err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	return nil
}

func validRunKey(key string) bool {
	broadcast, id, _ := strings.Cut(key, "/")
	return validFolder(broadcast) && replay.ValidRun(id)
}

// beginScan has all runs read again: those that the bucket lists, and those that it may no longer have.
func (w *twin) beginScan(ctx context.Context) error {
	found, err := w.files.bucket.Get(ctx, formatFile, 0, 100)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the prefix is empty so far
	}
	if err == nil {
		err = checkFormat(string(found))
	}
	if err != nil {
		return err
	}
	broadcasts, err := w.files.remoteFolders(ctx, "")
	if err != nil {
		return err
	}
	w.store.log.Info("reading the list of a twin's recordings", "twin", w.tag)
	w.unlisted = broadcasts
	w.mu.Lock()
	defer w.mu.Unlock()
	for key := range w.runs {
		w.unread[key] = true
	}
	return nil
}

// scan does the next step of a scan, if one is under way.
func (w *twin) scan(ctx context.Context, hooks TwinHooks) error {
	if len(w.unlisted) > 0 {
		return w.listBroadcasts(ctx)
	}
	var keys []string
	for key := range w.unread {
		if len(keys) == scanBatch {
			break
		}
		keys = append(keys, key)
		delete(w.unread, key)
	}
	failed, err := w.readRuns(ctx, keys, hooks)
	for _, key := range failed {
		w.unread[key] = true
	}
	return err
}

func (w *twin) listBroadcasts(ctx context.Context) error {
	var found sync.Mutex // guards unread
	n := min(len(w.unlisted), scanBatch)
	err := inParallel(ctx, twinReaders, w.unlisted[:n], func(broadcast string) error {
		ids, err := w.files.remoteFolders(ctx, broadcast)
		found.Lock()
		defer found.Unlock()
		for _, id := range ids {
			if replay.ValidRun(id) {
				w.unread[broadcast+"/"+id] = true
			}
		}
		return err
	})
	if err == nil {
		w.unlisted = w.unlisted[n:]
	}
	return err
}

// readRuns brings some runs up to date. It returns those that have to be read again, and one of their errors.
func (w *twin) readRuns(ctx context.Context, keys []string, hooks TwinHooks) (failed []string, err error) {
	var results sync.Mutex // guards left and err
	left := make(map[string]bool, len(keys))
	for _, key := range keys {
		left[key] = true
	}
	_ = inParallel(ctx, twinReaders, keys, func(key string) error {
		changed, cause := w.refresh(ctx, key)
		if changed != nil {
			hooks.Changed(changed)
		}
		results.Lock()
		defer results.Unlock()
		if cause != nil {
			err = cause
		} else {
			delete(left, key)
		}
		return nil // a failure costs no other run
	})
	return slices.Collect(maps.Keys(left)), err
}

// lost reports whether the twin has been silent for so long that it no longer applies retention.
func (w *twin) lost() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.silent.IsZero() && time.Since(w.silent) >= lostAfter
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
