package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"net/url"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// Recent is how far before the end of a track a restart looks for groups that are incomplete. Publishers keep less.
const Recent = 2 * time.Minute

// load reads the manifests of all runs. A run or track that cannot be read is left alone, and costs no other.
func (s *Store) load(ctx context.Context) error {
	broadcasts, err := s.folders(".")
	if err != nil {
		return err
	}
	for _, broadcast := range broadcasts {
		if broadcast == twinsFolder || broadcast == "lost+found" { // the folder may be a file system of its own
			continue
		}
		ids, err := s.folders(broadcast)
		s.skip(broadcast, err)
		for _, id := range ids {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if replay.ValidRun(id) {
				s.skip(broadcast+"/"+id, s.loadRun(ctx, broadcast+"/"+id, id))
			}
		}
	}
	s.numberBoot()
	s.loadHistory()
	return nil
}

// lastBoot stands for the last process, in a page that it had no time to put into the manifest.
const lastBoot = -1

// numberBoot gives this process its number.
func (s *Store) numberBoot() {
	for _, p := range s.pages() {
		s.boot = max(s.boot, p.Boot)
	}
	for t, p := range s.pages() {
		if p.Boot == lastBoot {
			t.update(func() { p.Boot = s.boot })
		}
	}
	s.boot++
}

// pages yields the pages of all tracks that this archive has recorded. It holds no lock meanwhile.
func (s *Store) pages() iter.Seq2[*Track, *page] {
	return func(yield func(*Track, *page) bool) {
		for _, r := range s.Own() {
			for _, t := range r.Tracks() {
				t.mu.Lock()
				pages := slices.Clone(t.state.Pages)
				t.mu.Unlock()
				for _, p := range pages {
					if !yield(t, p) {
						return
					}
				}
			}
		}
	}
}

// skip reports a folder that cannot be read. One without a manifest was being created or deleted, and is removed if it is empty.
func (s *Store) skip(key string, err error) {
	if err == nil || errors.Is(err, fs.ErrNotExist) && s.removeEmpty(key) {
		return
	}
	s.skipped = append(s.skipped, Fault{key, err.Error()})
	s.Counters.ReadErrors.Add(1)
	s.log.Error("recording cannot be read; leaving it alone", "file", key, "err", err, "cure", "restore its manifest from a backup, or delete the folder")
}

func (s *Store) removeEmpty(key string) bool {
	entries, err := s.files.listLocal(key)
	return err == nil && len(entries) == 0 && (s.files.readOnly || s.files.root.Remove(key) == nil)
}

func (s *Store) folders(key string) (names []string, err error) {
	entries, err := s.files.listLocal(key)
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, err
}

func (s *Store) loadRun(ctx context.Context, key, id string) error {
	if s.files.has(key + "/" + tombstoneFile) {
		s.queueErase(s.newRun(key, "", id, runManifest{}))
		return nil
	}
	var state runManifest
	if err := s.readManifest(key+"/"+runFile, &state); err != nil {
		return err
	}
	broadcast, err := url.PathUnescape(state.Broadcast)
	if err != nil || folder(broadcast)+"/"+id != key {
		return fmt.Errorf("%s names another broadcast", runFile)
	}
	r := s.newRun(key, broadcast, id, state)
	tracks, err := s.folders(key)
	if err != nil {
		return err
	}
	for _, name := range tracks {
		s.skip(key+"/"+name, r.loadTrack(ctx, key+"/"+name))
	}
	s.add(r)
	s.noteClosed(r)
	return nil
}

func (r *Run) loadTrack(ctx context.Context, key string) error {
	s := r.store
	var state trackManifest
	if err := s.readManifest(key+"/"+trackFile, &state); err != nil {
		return err
	}
	name, err := url.PathUnescape(state.Name)
	if err != nil || r.key+"/"+folder(name) != key {
		return fmt.Errorf("%s names another track", trackFile)
	}
	folders, err := s.folders(key)
	if err != nil {
		return err
	}
	if state.Pages, err = withUnknownPages(state.Pages, folders); err != nil {
		return err
	}
	t := r.newTrack(key, name, state)
	for _, p := range state.Pages {
		if p.Open {
			err = t.repair(ctx, p)
		} else if p.Local {
			err = t.uploadPage(p)
		}
		if err != nil {
			return err
		}
	}
	if !state.Ended {
		t.findPending(ctx)
	}
	r.tracks[name] = t
	_ = t.save() // on a full disk the next start repairs the same again
	return nil
}

// withUnknownPages adds the pages that began after the manifest was last saved, as open ones.
func withUnknownPages(pages []*page, folders []string) ([]*page, error) {
	known := make(map[int64]bool, len(pages))
	for _, p := range pages {
		if p == nil || p.Deleted < 0 || p.Deleted > p.Condemned || p.Condemned > p.Chunks {
			return nil, fmt.Errorf("%s: %w", trackFile, chunk.ErrDamaged)
		}
		known[p.Number], p.Unlisted = true, p.Condemned
	}
	for _, name := range folders {
		if number, err := strconv.ParseInt(name, 10, 64); err == nil && !known[number] {
			pages = append(pages, &page{Number: number, Boot: lastBoot, Open: true, Local: true})
		}
	}
	slices.SortFunc(pages, comparePages)
	return pages, nil
}

func comparePages(a, b *page) int { return cmp.Compare(a.Number, b.Number) }

// repair closes a page that was open at a crash. It reads only the chunks that its index lacks.
func (t *Track) repair(ctx context.Context, p *page) error {
	s, key := t.run.store, t.pageKey(p)
	chunks := []chunk.Summary{}
	data, err := s.files.readLocal(key+"/"+indexFile, 0, maxManifest)
	if err == nil {
		chunks, err = chunk.DecodeIndex(data)
	}
	if errors.Is(err, chunk.ErrDamaged) {
		chunks, err = s.files.summariseAll(ctx, key, nil)
		p.Unlisted, p.Condemned, p.Deleted = 0, 0, 0 // retention decides anew about what is left
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	entries, err := s.files.localChunks(key)
	if err != nil {
		return err
	}
	indexed := make(map[string]bool, len(chunks))
	for _, c := range chunks {
		indexed[c.Name()] = true
	}
	for _, e := range entries {
		if indexed[e.Name] {
			continue
		}
		c, err := s.repairChunk(ctx, key+"/"+e.Name, e.Size)
		if err != nil {
			return err
		}
		if len(c.Spans) > 0 && c.Name() == e.Name {
			chunks = append(chunks, c)
		}
	}
	sortChunks(chunks[len(indexed):])
	p.chunks = append([]chunk.Summary{}, chunks...)
	p.summarise(chunks)
	if s.files.readOnly || s.writeFailed(s.saveIndex(key, chunks)) != nil {
		return nil // the page is served from memory, and retention makes room
	}
	t.close(p)
	return t.uploadPage(p)
}

// repairChunk cuts an unsealed chunk after its last good record, and seals it. One without a record is deleted.
func (s *Store) repairChunk(ctx context.Context, key string, size int64) (chunk.Summary, error) {
	c, sealed, err := s.files.summarise(ctx, key, size)
	if err != nil || sealed || s.files.readOnly {
		return c, err
	}
	if cut := size - int64(c.Size); cut > 0 {
		s.log.Warn("chunk cut at a damaged record", "file", key, "bytes", cut)
	}
	if len(c.Spans) == 0 {
		return c, s.files.root.Remove(key)
	}
	file, err := s.files.root.OpenFile(key, os.O_WRONLY, 0)
	if err != nil {
		return c, err
	}
	if err = file.Truncate(int64(c.Size)); err == nil {
		_, err = file.WriteAt(c.Footer(), int64(c.Size))
	}
	_ = s.writeFailed(errors.Join(err, s.files.sync(file), file.Close())) // its records can be read without a footer
	return c, nil
}

// findPending notes the groups of the last minutes that have no end.
func (t *Track) findPending(ctx context.Context) {
	since := t.Extent().Last - Recent.Milliseconds()
	for _, p := range t.state.Pages {
		if p.Last < since {
			continue
		}
		_ = t.withChunks(ctx, p, func(chunks []chunk.Summary) { // the error is logged, and such groups end where they are
			for _, c := range chunks[p.Unlisted:] {
				for _, s := range c.Spans {
					if s.Last == chunk.Frame && c.Last >= since {
						t.pending[s.Group] = struct{}{}
					} else {
						delete(t.pending, s.Group)
					}
				}
			}
		})
	}
}
