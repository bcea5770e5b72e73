package store

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"

	"github.com/moqmesh/moqmesh/archive/internal/retention"
	"github.com/moqmesh/moqmesh/internal/share"
)

// ErrDeleted is the error for writing to a run that was deleted on purpose. Reads fail with both it and ErrNotFound.
var ErrDeleted = errors.New("the recording was deleted")

// Delete deletes a run on purpose, even a live one; by says for the log who ordered it. It only renames the run's manifest, which
// needs neither free space nor the bucket. The next Retain removes the files, and until then Begin refuses the run's id with
// ErrDeleted. It is no error if the run is gone already.
func (s *Store) Delete(ctx context.Context, run *Run, by string) error {
	if run.twin != nil {
		return run.twin.delete(ctx, run, by)
	}
	for _, lock := range []semaphore{s.layout, run.file.saving} {
		if err := lock.wait(ctx); err != nil {
			return err
		}
		defer lock.release()
	}
	if s.Run(run.Broadcast, run.ID) != run {
		return nil
	}
	if err := s.files.root.Rename(run.file.key, run.key+"/"+tombstoneFile); err != nil {
		return s.writeFailed(err)
	}
	s.logDeletion(Effect{share.Account(run.Broadcast), retention.Order, run.Size()}, "broadcast", run.Broadcast, "run", run.ID, "who", by)
	s.forget(run)
	s.queueErase(run)
	return s.writeFailed(s.files.syncFolder(run.key))
}

// markDeleted marks a run as deleted, and wakes those who wait for it.
func (r *Run) markDeleted() {
	r.deleted.Store(true)
	r.update(func() { r.state.Ended = true })
	for _, t := range r.Tracks() {
		t.update(func() { t.state.Ended = true })
	}
}

// queueErase has the files of a run that has a tombstone removed.
func (s *Store) queueErase(r *Run) {
	r.markDeleted()
	s.mu.Lock()
	s.erasing[r.key] = r
	s.mu.Unlock()
	s.wake()
}

func (s *Store) wake() { signal(s.duec) }

// Due receives when Retain has work that should not wait.
func (s *Store) Due() <-chan struct{} { return s.duec }

// Deleted reports whether the run was deleted on purpose. It and its tracks have then ended.
func (r *Run) Deleted() bool { return r.deleted.Load() }

// writing calls write, which may create files of the run, unless the run is deleted. Erasing waits for it, so no file comes back.
func (r *Run) writing(write func() error) error {
	if r.Deleted() {
		return ErrDeleted
	}
	r.writes.Add(1)
	defer func() {
		if r.writes.Add(-1) == 0 && r.Deleted() {
			r.store.wake()
		}
	}()
	if r.Deleted() {
		return ErrDeleted
	}
	return write()
}

func (s *Store) isErasing(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.erasing[key] != nil
}

func (s *Store) erasingRuns() []*Run {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.erasing))
}

// erasingBytes is the space that eraseDeleted will free.
func (s *Store) erasingBytes() (bytes int64) {
	for _, r := range s.erasingRuns() {
		bytes += r.Size()
	}
	return bytes
}

// eraseDeleted removes the files of the runs that have a tombstone.
func (s *Store) eraseDeleted(ctx context.Context) {
	runs := slices.DeleteFunc(s.erasingRuns(), func(r *Run) bool { return r.writes.Load() > 0 || s.deleteFailed(ctx, s.eraseTracks(r.key)) })
	removeEach(ctx, s, runs, (*Run).erase)
	for _, w := range s.twins {
		w.eraseDeleted(ctx)
	}
}

func (r *Run) erase(ctx context.Context) error {
	if err := r.store.files.eraseRemote(ctx, r.key); err != nil {
		return err
	}
	return r.store.eraseTombstone(r.key)
}

// eraseTracks frees the disk of a run, which does not have to wait for the bucket.
func (s *Store) eraseTracks(key string) error {
	tracks, err := s.folders(key)
	for _, name := range tracks {
		err = errors.Join(err, s.files.root.RemoveAll(key+"/"+name))
	}
	return err
}

// eraseRemote removes a run from the bucket. The tombstone lets a new folder finish that if this machine is lost.
func (f *files) eraseRemote(ctx context.Context, key string) error {
	b, tombstone := f.bucket, key+"/"+tombstoneFile
	if b == nil {
		return nil
	}
	_ = b.Put(ctx, tombstone, section([]byte("{}")), true) // a bucket over its quota still deletes
	if err := b.Delete(ctx, key+"/"+runFile); err != nil {
		return err
	}
	tracks, err := f.remoteFolders(ctx, key)
	for _, name := range tracks {
		if err == nil {
			err = f.eraseRemoteTrack(ctx, key+"/"+name)
		}
	}
	if err != nil {
		return err
	}
	return b.Delete(ctx, tombstone)
}

func (f *files) eraseRemoteTrack(ctx context.Context, key string) error {
	pages, err := f.remoteFolders(ctx, key)
	for _, name := range pages {
		if err == nil {
			err = f.removeRemote(ctx, key+"/"+name)
		}
	}
	if err != nil {
		return err
	}
	return f.removeRemote(ctx, key)
}

func (s *Store) eraseTombstone(key string) error {
	s.layout.acquire()
	defer s.layout.release()
	if err := s.files.root.RemoveAll(key); err != nil {
		return err
	}
	_ = s.files.root.Remove(path.Dir(key)) // fails unless this was the broadcast's last run
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.erasing, key)
	return nil
}

// deleteFailed counts and logs an error, and reports whether there is one.
func (s *Store) deleteFailed(ctx context.Context, err error) bool {
	if err != nil && ctx.Err() == nil {
		_ = s.failed(&s.Counters.DeleteErrors, "archive cannot delete; will retry", err)
	}
	return err != nil
}
