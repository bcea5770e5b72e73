package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// uploaders is how many files go to the bucket at a time. At 100 ms each, they keep up with 1,000 broadcasts of four tracks.
const uploaders = 16

// upload is a file that the bucket lacks.
type upload struct {
	key   string
	run   *Run   // nil = the file belongs to none
	track *Track // with page: where a chunk or index belongs
	page  *page
}

// uploadQueue lists files on the disk, each once, so the disk bounds it. The zero value is ready.
type uploadQueue struct {
	mu      sync.Mutex
	waiting []upload
	queued  map[string]bool
	active  map[string]bool
	changed gate.Gate
}

// upload queues a file if there is a bucket. It reports whether the file is new to the queue.
func (s *Store) upload(u upload) bool {
	q := &s.uploads
	q.mu.Lock()
	defer q.mu.Unlock()
	if s.files.bucket == nil || s.files.readOnly || q.queued[u.key] {
		return false
	}
	if q.queued == nil {
		q.queued, q.active = make(map[string]bool), make(map[string]bool)
	}
	q.waiting, q.queued[u.key] = append(q.waiting, u), true
	q.changed.Open()
	return true
}

// take waits for the oldest file that nobody is uploading: two versions of a manifest must not overtake each other.
func (q *uploadQueue) take(ctx context.Context) (u upload, err error) {
	err = q.changed.Wait(ctx, &q.mu, func() bool {
		i := slices.IndexFunc(q.waiting, func(u upload) bool { return !q.active[u.key] })
		if i < 0 {
			return false
		}
		u = q.waiting[i]
		copy(q.waiting[1:], q.waiting[:i])
		q.waiting[0], q.waiting = upload{}, q.waiting[1:]
		delete(q.queued, u.key)
		q.active[u.key] = true
		return true
	})
	return u, err
}

func (q *uploadQueue) done(u upload) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.active, u.key)
	q.changed.Open()
}

// Backlog is the number of files that wait for the bucket.
func (s *Store) Backlog() int {
	s.uploads.mu.Lock()
	defer s.uploads.mu.Unlock()
	return len(s.uploads.waiting) + len(s.uploads.active)
}

// Drain waits until no file waits for the bucket, or ctx ends.
func (s *Store) Drain(ctx context.Context) error {
	q := &s.uploads
	if err := q.changed.Wait(ctx, &q.mu, func() bool { return len(q.waiting)+len(q.active) == 0 }); err != nil {
		return err
	}
	return s.journal.publish(ctx)
}

// uploadFile queues a chunk or the index of a page.
func (t *Track) uploadFile(p *page, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.run.store.upload(upload{key: t.pageKey(p) + "/" + name, run: t.run, track: t, page: p}) {
		p.uploading++
	}
}

// uploadPage queues what the disk still has of a closed page, and the manifests that lead to it.
func (t *Track) uploadPage(p *page) error {
	s := t.run.store
	if s.files.bucket == nil {
		return nil
	}
	entries, err := s.files.localChunks(t.pageKey(p))
	s.upload(upload{key: t.run.file.key, run: t.run})
	s.upload(upload{key: t.file.key, run: t.run})
	for _, e := range entries {
		t.uploadFile(p, e.Name)
	}
	t.uploadFile(p, indexFile)
	return err
}

// Upload moves files to the bucket, and keeps its lease, until ctx ends. While the bucket fails, they wait on the disk.
func (s *Store) Upload(ctx context.Context) {
	if s.files.bucket == nil {
		return
	}
	var workers sync.WaitGroup
	defer workers.Wait()
	workers.Go(func() { s.lease.keep(ctx) })
	if s.journal != nil {
		workers.Go(func() { s.journal.keep(ctx) })
	}
	for range uploaders {
		workers.Go(func() {
			for ctx.Err() == nil {
				if u, err := s.uploads.take(ctx); err == nil && s.insist(ctx, u) {
					s.uploads.done(u)
				}
			}
		})
	}
}

// insist uploads a file, however long that takes. It reports false if ctx ends first.
func (s *Store) insist(ctx context.Context, u upload) bool {
	put := func() error { return s.put(ctx, u) }
	for failures := 1; ; failures++ {
		var err error
		if u.run == nil {
			err = put()
		} else {
			err = u.run.writing(put)
		}
		switch {
		case errors.Is(err, ErrDeleted):
			return true
		case err == nil:
			u.settle()
			return true
		case ctx.Err() != nil:
			return false
		case errors.Is(err, fs.ErrExist):
			_ = s.failed(&s.Counters.UploadErrors, "bucket has another file of that name; keeping ours on the disk", fmt.Errorf("%s: %w", u.key, err))
			return true
		}
		_ = s.failed(&s.Counters.UploadErrors, "archive cannot upload; will retry", err)
		_ = timing.Sleep(ctx, backoff.Jitter(backoff.After(failures, time.Second, 30*time.Second))) // put looks at ctx
	}
}

// put uploads a file, and deletes a chunk from the disk afterwards. Manifests and indexes are small, and stay.
func (s *Store) put(ctx context.Context, u upload) error {
	file, err := s.files.root.Open(u.key)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // retention was faster
	} else if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it was only read
	info, err := file.Stat()
	if err != nil {
		return err
	}
	moves := isChunk(path.Base(u.key), false)
	if err := s.files.bucket.Put(ctx, u.key, io.NewSectionReader(file, 0, info.Size()), !moves); err != nil {
		return err
	}
	s.Counters.Uploads.Add(1)
	if moves {
		err = s.files.root.Remove(u.key)
	} else {
		_, err = s.files.root.Stat(u.key)
	}
	if errors.Is(err, fs.ErrNotExist) { // retention has deleted it during the upload
		return s.files.bucket.Delete(ctx, u.key)
	}
	return err
}

// settle notes that a file of a page is in the bucket.
func (u upload) settle() {
	if u.page == nil {
		return
	}
	t, p := u.track, u.page
	t.mu.Lock()
	p.uploading--
	last := p.uploading == 0 && !p.Open
	t.mu.Unlock()
	if last {
		t.update(func() { p.Local = false })
		_ = t.save() // else the next start looks at the page again
	}
}
