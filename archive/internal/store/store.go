// Package store keeps recordings in a folder, and optionally moves them on to a bucket. docs/reference/archive-format.md describes the
// files.
//
// A Store has runs, a Run has tracks, and a Track has pages: about an hour of chunks each, with an index. Only the totals of
// pages stay in memory, so neither a start, a listing nor retention visits every chunk.
//
// Locks are taken in this order: Store.layout, Writer.lock, manifest.saving, Store.mu, Run.mu, Track.mu. The first three are
// held during IO, the mutexes never. No other lock is taken under those of a twin, the journal or the closures.
package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// format is the content of formatFile.
const format = "moqmesh archive 1\n"

// ErrNotFound is the error for a group that was never stored, or has been deleted.
var ErrNotFound = errors.New("not recorded")

// Options configure a store. Only Log is required.
type Options struct {
	// Bucket takes sealed chunks; nil = they stay on the disk.
	Bucket Bucket
	// Twins are the archives whose runs the store serves too, and Tag is the short name by which they know it. They need Bucket.
	Twins []TwinBucket
	Tag   string
	Log   *slog.Logger
	// IndexBytes bounds the indexes that stay in memory; 0 = 32 MiB.
	IndexBytes int64
	// Clock returns the time of day; nil = time.Now.
	Clock func() time.Time
	// Sync makes a file durable; nil = [os.File.Sync].
	Sync func(*os.File) error
	// Space returns the free bytes of the disk, and its size; nil = ask the file system.
	Space func() (free, total int64, err error)
}

// Counters count what a store has done since it was opened.
type Counters struct {
	Frames, Bytes    atomic.Uint64 // written
	Lost             atomic.Uint64 // groups that are missing or cut
	Reads, ReadBytes atomic.Uint64 // of chunks
	IndexReads       atomic.Uint64
	DeletedBytes     atomic.Uint64
	EvictedBytes     atomic.Uint64 // deleted because the disk was full
	Uploads          atomic.Uint64

	WriteErrors, ReadErrors, UploadErrors, DeleteErrors atomic.Uint64

	// Hidden and Reserve are of the last pass of retention: the bytes on hold, and the free space below which the disk is full.
	Hidden, Reserve atomic.Int64
}

// Store is an archive's folder. It is safe for concurrent use.
type Store struct {
	Counters Counters

	files         files
	lock          *os.File
	log           *slog.Logger
	clock         func() time.Time
	space         func() (free, total int64, err error)
	boot          int // higher than that of any page from an earlier process
	retainer      retainer
	stopped       atomic.Bool               // see CheckSpace
	writeFailedAt atomic.Pointer[time.Time] // the last time
	skipped       []Fault                   // the folders that load could not read
	indexes       *indexCache
	uploads       uploadQueue
	repeats       throttle.Lines
	layout        semaphore        // held while runs and tracks are created, reopened or removed
	newTracks     *quota.Semaphore // taken before layout, so that accounts take turns: each new track waits for the disk
	id            string
	idUnsaved     bool
	lease         *lease // nil = there is no bucket
	duec          chan struct{}

	tag         string
	twins       []*twin
	journal     *journal // nil = there are no twins
	closures    closures
	cacheFailed atomic.Bool // the folder lacks a run of a twin, so the next process has to read all again

	mu      sync.Mutex
	erasing map[string]*Run   // by key: deleted on purpose, with files left
	runs    map[string][]*Run // by broadcast, the oldest first
	newest  map[string]*Run   // by broadcast, the one that was on the air last
}

// Open opens the archive in dir, or creates one. It repairs what a crash has left. A folder that is new or a copy takes over
// what the bucket has, unless another archive uses that.
func Open(ctx context.Context, dir string, opts Options) (*Store, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, err
	}
	s, err := newStore(dir, opts)
	if err != nil {
		return nil, err
	}
	if err = s.takeLock(); err == nil {
		err = s.prepare(ctx)
	}
	if err == nil {
		err = s.loadID("")
	}
	if err == nil {
		err = s.load(ctx)
	}
	if err == nil {
		err = s.openTwins(opts.Twins)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open archive %s: %w", dir, err), s.Close())
	}
	return s, nil
}

func newStore(dir string, opts Options) (*Store, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	s := &Store{
		files: files{root: root, bucket: opts.Bucket, sync: opts.Sync, deleting: make(semaphore, deleters)}, log: opts.Log, clock: opts.Clock,
		space: opts.Space, retainer: retainer{warned: make(map[cause]time.Time)},
		repeats: throttle.Lines{Every: time.Minute, Change: time.Minute}, layout: newLock(), newTracks: quota.NewSemaphore(1, 1),
		runs: make(map[string][]*Run), newest: make(map[string]*Run),
		erasing: make(map[string]*Run), duec: make(chan struct{}, 1), indexes: newIndexCache(cmp.Or(opts.IndexBytes, 32<<20)),
	}
	s.closures.all = make(map[string]map[*Run][]timeline.Span)
	if len(opts.Twins) > 0 {
		s.tag = opts.Tag
	}
	if s.space == nil {
		s.space = func() (int64, int64, error) { return diskSpace(s.lock) }
	}
	if s.clock == nil {
		s.clock = time.Now
	}
	if s.files.sync == nil {
		s.files.sync = (*os.File).Sync
	}
	return s, nil
}

func (s *Store) takeLock() error {
	lock, err := s.files.root.OpenFile(lockFile, os.O_RDWR|os.O_CREATE, 0o640)
	if err != nil {
		return err
	}
	s.lock = lock
	err = fsutil.TryLock(lock, fsutil.Exclusive)
	if errors.Is(err, fsutil.ErrLocked) {
		err = errors.New("another archive uses this folder: stop it, or give each its own")
	}
	return err
}

// prepare checks the format of the folder, or makes it an archive, and joins it to its bucket.
func (s *Store) prepare(ctx context.Context) error {
	found, err := s.files.readLocal(formatFile, 0, 100)
	if err == nil {
		err = checkFormat(string(found))
	}
	fresh := errors.Is(err, fs.ErrNotExist)
	switch {
	case err != nil && !fresh:
		return err
	case s.files.bucket == nil:
		err = s.refuseWithoutBucket()
	default:
		err = s.attach(ctx, fresh)
	}
	if err != nil || !fresh {
		return err
	}
	return s.files.replace(formatFile, []byte(format))
}

// checkFormat checks the content of formatFile.
func checkFormat(found string) error {
	if found, want := strings.TrimSpace(found), strings.TrimSpace(format); found != want {
		return fmt.Errorf("%s says %q, and this release reads %q", formatFile, found, want)
	}
	return nil
}

// Close releases the folder. Close all writers first.
func (s *Store) Close() error {
	_ = s.writeFailed(s.saveResumption()) // without it, the twins read each other's runs again
	var err error
	if s.lock != nil {
		err = s.lock.Close()
	}
	return errors.Join(err, s.files.root.Close())
}

// Space returns the free bytes of the disk, and its size.
func (s *Store) Space() (free, total int64, err error) { return s.space() }

// DiskSize returns the size of the file system on which dir lies or would be created; 0 = unknown.
func DiskSize(dir string) int64 {
	f, err := os.Open(dir)
	if above := filepath.Dir(dir); errors.Is(err, fs.ErrNotExist) && above != dir {
		return DiskSize(above)
	} else if err != nil {
		return 0
	}
	defer func() { _ = f.Close() }() // it was only read
	_, size, _ := diskSpace(f)
	return size
}

// SaveRules keeps what the control API has said, for a start at which it does not answer.
func (s *Store) SaveRules(doc []byte) error { return s.writeFailed(s.files.replace(rulesFile, doc)) }

// Rules returns what SaveRules was given last, or fs.ErrNotExist.
func (s *Store) Rules() ([]byte, error) { return s.files.readLocal(rulesFile, 0, maxManifest) }

// Runs returns those of a broadcast, the oldest first.
func (s *Store) Runs(broadcast string) []*Run {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.runs[broadcast])
}

// Run returns a run of a broadcast, the one that was on the air last if id is ""; nil = there is none.
func (s *Store) Run(broadcast, id string) *Run {
	s.mu.Lock()
	defer s.mu.Unlock()
	if id == "" {
		return s.newest[broadcast]
	}
	for _, r := range slices.Backward(s.runs[broadcast]) {
		if r.ID == id {
			return r
		}
	}
	return nil
}

// Below returns the runs of the broadcasts at and below a path, by broadcast and then the oldest first.
func (s *Store) Below(prefix string) (all []*Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var names []string
	for name := range s.runs {
		if wire.HasPathPrefix(name, prefix) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	for _, name := range names {
		all = append(all, s.runs[name]...)
	}
	return all
}

// All returns all runs, in the order of Below.
func (s *Store) All() []*Run { return s.Below("") }

// Begin starts a run, or continues one that the store has, even if it had ended.
func (s *Store) Begin(broadcast, id string) (*Run, error) {
	return s.BeginAs(broadcast, id, Provenance{})
}

// BeginAs is Begin with the provenance of a new run.
func (s *Store) BeginAs(broadcast, id string, p Provenance) (*Run, error) {
	if !replay.ValidRun(id) {
		return nil, fmt.Errorf("%q is not the id of a run", id)
	}
	s.layout.acquire()
	defer s.layout.release()
	now := s.clock().UnixMilli()
	if newest := s.Run(broadcast, ""); newest != nil {
		now = max(now, newest.aired()+1) // the clock may have been set back
	}
	if r := s.Run(broadcast, id); r != nil && r.twin != nil {
		return nil, fmt.Errorf("run %s is that of a twin", id)
	} else if r != nil {
		r.update(func() { r.state.Aired = now })
		r.reopen()
		s.rank(r)
		return r, nil
	}
	if s.isErasing(folder(broadcast) + "/" + id) {
		return nil, ErrDeleted
	}
	r := s.newRun(folder(broadcast)+"/"+id, broadcast, id, runManifest{Provenance: p, Started: now, Aired: now})
	r.reopen()
	if err := s.files.makeFolder(r.key); err != nil {
		return nil, s.writeFailed(err)
	}
	if err := r.Save(); err != nil {
		return nil, err
	}
	s.add(r)
	return r, nil
}

func (s *Store) add(r *Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	runs := s.runs[r.Broadcast]
	i, _ := slices.BinarySearchFunc(runs, r, func(a, b *Run) int { return cmp.Compare(a.started, b.started) })
	s.runs[r.Broadcast] = slices.Insert(runs, i, r)
	s.rankLocked(r)
}

func (s *Store) rank(r *Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rankLocked(r)
}

// rankLocked notes a run as the newest of its broadcast, if it is.
func (s *Store) rankLocked(r *Run) {
	s.newest[r.Broadcast] = Newest([]*Run{cmp.Or(s.newest[r.Broadcast], r), r})
}

func (s *Store) forget(r *Run) {
	s.setClosures(r, nil)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.runs[r.Broadcast] = slices.DeleteFunc(s.runs[r.Broadcast], func(o *Run) bool { return o == r }); len(s.runs[r.Broadcast]) == 0 {
		delete(s.runs, r.Broadcast)
		delete(s.newest, r.Broadcast)
	} else if s.newest[r.Broadcast] == r {
		s.newest[r.Broadcast] = Newest(s.runs[r.Broadcast])
	}
}

// failed counts an error, and logs one of its kind a minute.
func (s *Store) failed(counter *atomic.Uint64, message string, err error) error {
	if errors.Is(err, ErrDeleted) {
		return err
	}
	counter.Add(1)
	if skipped, ok := s.repeats.Allow(time.Now(), message, ""); ok {
		s.log.Warn(message, "err", err, "skipped", skipped)
	}
	return err
}

func (s *Store) writeFailed(err error) error {
	if err == nil {
		return nil
	}
	s.writeFailedAt.Store(new(time.Now()))
	return s.failed(&s.Counters.WriteErrors, "archive cannot write", err)
}

func (s *Store) readFailed(ctx context.Context, err error) error {
	if ctx.Err() != nil { // the reader has left
		return context.Cause(ctx)
	}
	return s.failed(&s.Counters.ReadErrors, "archive cannot read", err)
}
