package store

import (
	"context"
	"path"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/chunk"
)

// purge deletes the chunks whose time has come, or with urgent all that are unlisted. Tracks and runs that have ended go with
// their last chunk.
func (r *Run) purge(ctx context.Context, urgent bool) {
	s := r.store
	if r.Deleted() {
		return
	}
	_ = r.Save() // the store logs its errors, and the next pass tries again
	for _, t := range r.Tracks() {
		err := t.purge(ctx, urgent)
		if err == nil && t.spent() {
			err = r.removeTrack(ctx, t)
		}
		if err != nil && ctx.Err() == nil {
			_ = s.failed(&s.Counters.DeleteErrors, "archive cannot delete; will retry", err)
		}
	}
	if r.spent() {
		if err := s.removeRun(ctx, r); err != nil && ctx.Err() == nil {
			_ = s.failed(&s.Counters.DeleteErrors, "archive cannot delete; will retry", err)
		}
	}
}

func (t *Track) purge(ctx context.Context, urgent bool) error {
	now := time.Now()
	due := make(map[*page]int) // how many of its first chunks
	t.mu.Lock()
	for _, p := range t.state.Pages {
		chunks := p.Deleted
		if len(p.doomed) == 0 { // they were unlisted before a restart
			chunks = p.Unlisted
		}
		for _, d := range p.doomed {
			if urgent || !d.at.After(now) {
				chunks = d.chunks
			}
		}
		if chunks > p.Deleted || chunks == p.Chunks && !p.Open {
			due[p] = chunks
			t.file.dirty.Store(true)
		}
	}
	t.mu.Unlock()
	// The manifest goes first, so that a crash leaves nothing listed that is gone. On a full disk it has to follow instead.
	_ = t.save()
	for p, chunks := range due {
		if err := t.delete(ctx, p, chunks); err != nil {
			return err
		}
	}
	_ = t.save()
	return nil
}

// delete deletes the first chunks of a page, and the page with its last one.
func (t *Track) delete(ctx context.Context, p *page, count int) error {
	s, key := t.run.store, t.pageKey(p)
	t.mu.Lock()
	whole := count == p.Chunks && !p.Open
	t.mu.Unlock()
	if whole {
		if err := s.files.root.RemoveAll(key); err != nil {
			return err
		}
		if err := s.files.removeRemote(ctx, key); err != nil {
			return err
		}
	} else if err := t.deleteChunks(ctx, p, count); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for len(p.doomed) > 0 && p.doomed[0].chunks <= count {
		s.Counters.DeletedBytes.Add(uint64(p.doomed[0].bytes))
		p.doomed = p.doomed[1:]
	}
	p.Deleted = min(count, p.Unlisted) // a restart may delete them again, which does no harm
	if whole {
		t.state.Pages = slices.DeleteFunc(t.state.Pages, func(o *page) bool { return o == p })
		t.file.dirty.Store(true)
	}
	return nil
}

func (t *Track) deleteChunks(ctx context.Context, p *page, count int) error {
	var names []string
	err := t.withChunks(ctx, p, func(chunks []chunk.Summary) {
		for i := p.Deleted; i < min(count, p.Unlisted); i++ {
			names = append(names, chunks[i].Name())
		}
	})
	for _, name := range names {
		if err == nil {
			err = t.run.store.files.remove(ctx, t.pageKey(p)+"/"+name)
		}
	}
	return err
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
	key := path.Dir(m.key)
	if err := s.files.removeRemote(ctx, key); err != nil {
		return err
	}
	s.layout.acquire()
	defer s.layout.release()
	if !spent() {
		m.dirty.Store(true)
		return nil
	}
	if err := s.files.root.RemoveAll(key); err != nil {
		return err
	}
	forget()
	return nil
}

func (r *Run) removeTrack(ctx context.Context, t *Track) error {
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
