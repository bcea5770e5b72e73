package store

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
)

const (
	// deleters is how many objects are deleted at a time. At 30 ms each, they keep up with 8,000 broadcasts of four tracks.
	deleters = 32
	// purgeTimeout bounds the removing in one pass of retention, so that a slow bucket does not delay the next decision.
	purgeTimeout = time.Minute
)

// removeEach calls remove for several runs at a time. What purgeTimeout interrupts goes on in the next pass, which is due at once.
func removeEach[T any](ctx context.Context, s *Store, runs []T, remove func(T, context.Context) error) {
	ctx, cancel := context.WithTimeout(ctx, purgeTimeout)
	defer cancel()
	_ = inParallel(ctx, deleters, runs, func(r T) error {
		s.deleteFailed(ctx, remove(r, ctx))
		return nil // a failure costs no other run
	})
	if ctx.Err() != nil {
		s.wake()
	}
}

// purge removes the files of condemned chunks. Tracks and runs that have ended go with their last chunk.
func (s *Store) purge(ctx context.Context) { removeEach(ctx, s, s.Own(), (*Run).purge) }

func (r *Run) purge(ctx context.Context) (err error) {
	if r.Deleted() {
		return nil
	}
	_ = r.Save() // the store logs its errors, and the next pass tries again
	for _, t := range r.Tracks() {
		if err = cmp.Or(t.purge(ctx), err); t.spent() {
			err = cmp.Or(r.removeTrack(ctx, t), err)
		}
	}
	if r.spent() {
		return r.store.removeRun(ctx, r)
	}
	return err
}

func (t *Track) purge(ctx context.Context) (err error) {
	t.mu.Lock()
	var due []*page
	for _, p := range t.state.Pages {
		if p.Deleted != p.Condemned || p.spent() {
			due = append(due, p)
		}
	}
	t.mu.Unlock()
	// The manifest goes first, so that a crash leaves nothing listed that is gone. On a full disk it has to follow instead.
	_ = t.save()
	for _, p := range due {
		err = cmp.Or(err, t.delete(ctx, p))
	}
	_ = t.save()
	return err
}

func (p *page) spent() bool { return p.Condemned == p.Chunks && !p.Open }

// delete deletes the condemned chunks of a page, and the page with its last one.
func (t *Track) delete(ctx context.Context, p *page) error {
	s, key := t.run.store, t.pageKey(p)
	t.mu.Lock()
	whole := p.spent()
	t.mu.Unlock()
	if !whole {
		return t.deleteChunks(ctx, p)
	}
	if err := errors.Join(s.files.root.RemoveAll(key), s.files.removeRemote(ctx, key)); err != nil {
		return err
	}
	t.update(func() { t.state.Pages = slices.DeleteFunc(t.state.Pages, func(o *page) bool { return o == p }) })
	return nil
}

func (t *Track) deleteChunks(ctx context.Context, p *page) error {
	var keys []string
	err := t.withChunks(ctx, p, func(chunks []chunk.Summary) {
		for _, c := range chunks[p.Deleted:p.Condemned] {
			keys = append(keys, t.pageKey(p)+"/"+c.Name())
		}
	})
	if err = errors.Join(err, t.run.store.files.remove(ctx, keys)); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	p.Deleted, p.editNotes().freeing = p.Condemned, 0 // a restart may delete them again, which does no harm
	return nil
}

// spent reports whether a track has ended and has nothing left.
func (t *Track) spent() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state.Ended && len(t.state.Pages) == 0
}

func (r *Run) spent() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state.Ended && len(r.tracks) == 0
}

// removeFolder removes the folder of a run or track, unless that has been continued since it was spent. The bucket may be slow,
// so it is asked without the lock that new recordings need.
func (s *Store) removeFolder(ctx context.Context, m *manifest, spent func() bool, forget func()) error {
	if err := s.files.removeRemote(ctx, path.Dir(m.key)); err != nil {
		return err
	}
	if err := s.removeLocalFolder(m, spent, forget); err != nil || s.files.bucket == nil {
		return err
	}
	defer s.upload(upload{key: m.key, run: m.run}) // in case it has been continued or begun anew
	return s.files.bucket.Delete(ctx, m.key)       // an upload may have put it back meanwhile
}

func (s *Store) removeLocalFolder(m *manifest, spent func() bool, forget func()) error {
	s.layout.acquire()
	defer s.layout.release()
	if !spent() {
		m.dirty.Store(true)
		return nil
	}
	if err := s.files.root.RemoveAll(path.Dir(m.key)); err != nil {
		return err
	}
	forget()
	return nil
}

func (r *Run) removeTrack(ctx context.Context, t *Track) error {
	r.update(func() { r.state.Tracks = r.otherTracksLocked(t.Name) })
	_ = r.Save() // the store logs its errors, and the next pass tries again
	return r.store.removeFolder(ctx, &t.file, t.spent, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.tracks, t.Name)
		r.changed.Open()
	})
}

func (s *Store) removeRun(ctx context.Context, r *Run) error {
	return s.removeFolder(ctx, &r.file, r.spent, func() {
		_ = s.files.root.Remove(path.Dir(r.key)) // fails unless this was the broadcast's last run
		s.forget(r)
	})
}
