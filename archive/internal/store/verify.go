package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
)

// verifiers is how many chunks are read at a time.
const verifiers = 8

// Fault is a file or folder that is not as the archive expects.
type Fault struct{ File, Problem string }

// Verify reads every chunk that is listed or hidden, checks each record, and reports the faults. It returns the number and the
// size of the good chunks. An error of the disk or the bucket ends it.
func (in *Inspection) Verify(ctx context.Context, report func(Fault)) (chunks int, bytes int64, err error) {
	for _, f := range in.store.skipped {
		report(f)
	}
	for _, r := range in.store.All() {
		for _, name := range r.missingTracks() {
			report(Fault{r.key + "/" + name, "missing: the whole track"})
		}
	}
	for t, p := range in.store.pages() {
		good, err := t.verify(ctx, p, report)
		if err != nil {
			return chunks, bytes, err
		}
		chunks, bytes = chunks+len(good), bytes+extentOf(good).Bytes
	}
	return chunks, bytes, nil
}

// missingTracks returns the folders that are gone although the run's manifest still names them.
func (r *Run) missingTracks() []string {
	gone := slices.DeleteFunc(slices.Clone(r.snapshot().Tracks), func(name string) bool { return r.store.files.has(r.key + "/" + name) })
	var now runManifest // a running archive may have deleted them meanwhile
	if len(gone) == 0 || r.store.readManifest(r.file.key, &now) != nil {
		return nil
	}
	return slices.DeleteFunc(gone, func(name string) bool { return !slices.Contains(now.Tracks, name) })
}

func (t *Track) verify(ctx context.Context, p *page, report func(Fault)) (good []chunk.Summary, err error) {
	type check struct {
		chunk.Summary
		index int
		fault Fault
	}
	var checks []*check
	err = t.withChunks(ctx, p, func(chunks []chunk.Summary) {
		for i := p.Condemned; i < len(chunks); i++ {
			checks = append(checks, &check{Summary: chunks[i], index: i})
		}
	})
	err = errors.Join(err, inParallel(ctx, verifiers, checks, func(c *check) (err error) {
		c.fault, err = t.run.store.verifyChunk(ctx, t.pageKey(p), c.Summary)
		return err
	}))
	if err != nil {
		return nil, err
	}
	for _, c := range checks {
		if c.fault == (Fault{}) {
			good = append(good, c.Summary)
		} else if !t.deletedMeanwhile(p, c.index) {
			report(c.fault)
		}
	}
	return good, nil
}

// verifyChunk returns the zero Fault for a chunk that has what its index says.
func (s *Store) verifyChunk(ctx context.Context, pageKey string, want chunk.Summary) (Fault, error) {
	if want.Size == 0 {
		return Fault{pageKey, "a chunk is missing, and so is the index that names it"}, nil
	}
	key := pageKey + "/" + want.Name()
	groups := fmt.Sprintf("groups %d to %d", want.Spans[0].Group, want.Spans[len(want.Spans)-1].Group)
	data, err := s.files.read(ctx, key, 0, int64(want.Size))
	if errors.Is(err, fs.ErrNotExist) {
		return Fault{key, "missing: " + groups}, nil
	} else if err != nil {
		return Fault{}, err
	}
	if got, err := chunk.Scan(data); err != nil || !slices.Equal(got.Spans, want.Spans) {
		return Fault{key, fmt.Sprintf("damaged after byte %d of %d: %s", got.Size, want.Size, groups)}, nil
	}
	return Fault{}, nil
}

// deletedMeanwhile reports whether a running archive has deleted a chunk since its manifest was read.
func (t *Track) deletedMeanwhile(p *page, index int) bool {
	s := t.run.store
	var now trackManifest
	if err := s.readManifest(t.file.key, &now); err != nil || !s.files.has(t.run.file.key) {
		return err == nil || errors.Is(err, fs.ErrNotExist)
	}
	return !slices.ContainsFunc(now.Pages, func(o *page) bool { return o != nil && o.Number == p.Number && o.Condemned <= index })
}
