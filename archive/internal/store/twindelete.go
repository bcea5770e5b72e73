package store

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"net/url"
	"path"
	"slices"

	"github.com/moqmesh/moqmesh/archive/internal/retention"
	"github.com/moqmesh/moqmesh/internal/share"
)

// maxRequests bounds the deletions that a twin is asked for at a time.
const maxRequests = 10_000

// requests is the content of requestsFile. An archive that deletes the run of a twin erases it from the bucket, since the twin may
// be lost. It also asks the twin to delete it, since that may be recording it, or return with more of it.
type requests struct {
	Delete map[string][]string `json:"delete,omitempty"` // by the tag of a twin: the keys of its runs
	Done   map[string][]string `json:"done,omitempty"`   // by the tag of a twin: those of its requests that have been carried out
}

// delete is [Store.Delete] for a run of the twin.
func (w *twin) delete(ctx context.Context, r *Run, by string) error {
	s := w.store
	if err := s.layout.wait(ctx); err != nil {
		return err
	}
	defer s.layout.release()
	if r.Deleted() {
		return nil
	}
	// On a full disk the deletion holds for this process, which usually is long enough to erase the run.
	err := s.files.makeFolder(w.folder())
	if err == nil {
		err = s.writeManifest(w.file(r.key, deletionSuffix), map[string]string{"key": r.key})
	}
	_ = s.writeFailed(err)
	s.logDeletion(Effect{share.Account(r.Broadcast), retention.Order, r.Size()}, "broadcast", r.Broadcast, "run", r.ID, "who", by, "twin", w.tag)
	w.mu.Lock()
	w.deleted[r.key] = false
	w.mu.Unlock()
	w.forget(r)
	s.wake()
	signal(w.pollc)
	return nil
}

func (w *twin) isDeleted(key string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, deleted := w.deleted[key]
	return deleted
}

// eraseDeleted removes the objects of the twin's runs that were deleted here.
func (w *twin) eraseDeleted(ctx context.Context) {
	w.mu.Lock()
	keys := slices.DeleteFunc(slices.Collect(maps.Keys(w.deleted)), func(key string) bool { return w.deleted[key] })
	w.mu.Unlock()
	removeEach(ctx, w.store, keys, func(key string, ctx context.Context) error {
		err := w.files.eraseRemote(ctx, key)
		if err == nil {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.deleted[key] = true
		}
		return err
	})
}

// readRequests reads those of the twin, unless it has the ones with that digest.
func (w *twin) readRequests(ctx context.Context, version string) error {
	if version == w.requestsAt {
		return nil
	}
	var next requests
	if err := w.readJSON(ctx, requestsFile, &next); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	w.requests, w.requestsAt = next, version
	return nil
}

// settleDeletions does what the twin asks for, forgets what it has done, and answers.
func (w *twin) settleDeletions(hooks TwinHooks) {
	s := w.store
	var doomed []*Run
	var done []string
	for _, key := range w.requests.Delete[s.tag] {
		if r := s.ownRun(key); r != nil {
			doomed = append(doomed, r)
		} else if !s.isErasing(key) {
			done = append(done, key)
		}
	}
	if len(doomed) > 0 {
		hooks.Delete(doomed, "twin "+w.tag)
	}
	var settled []string
	w.mu.Lock()
	for _, key := range w.requests.Done[s.tag] {
		if w.deleted[key] {
			settled = append(settled, key)
			delete(w.deleted, key)
		}
	}
	w.answers = done
	w.mu.Unlock()
	for _, key := range settled {
		_ = s.files.root.Remove(w.file(key, deletionSuffix)) // otherwise the next process asks again
	}
	s.publishRequests()
}

// ownRun returns the run with a key that this archive has recorded; nil = there is none.
func (s *Store) ownRun(key string) *Run {
	var runs []*Run
	if broadcast, err := url.PathUnescape(path.Dir(key)); err == nil && folder(broadcast) == path.Dir(key) {
		runs = s.Runs(broadcast)
	} else {
		runs = s.All()
	}
	if i := slices.IndexFunc(runs, func(r *Run) bool { return r.key == key && r.twin == nil }); i >= 0 {
		return runs[i]
	}
	return nil
}

func (s *Store) publishRequests() {
	all := requests{Delete: make(map[string][]string), Done: make(map[string][]string)}
	for _, w := range s.twins {
		w.mu.Lock()
		keys := slices.Sorted(maps.Keys(w.deleted))
		all.Delete[w.tag], all.Done[w.tag] = keys[:min(len(keys), maxRequests)], w.answers
		w.mu.Unlock()
	}
	if doc, err := json.Marshal(all); err == nil {
		s.journal.request(doc)
	}
}

// abandoned returns the runs of lost twins of which the plan leaves nothing, each with a rule that removes it.
func (p plan) abandoned() map[*Run]retention.Rule {
	rules, kept := make(map[*Run]retention.Rule), make(map[*Run]bool)
	for i, stock := range p.stocks {
		r, cut := stock.track.run, p.verdicts[i].Delete
		if r.twin == nil {
			continue
		}
		if cut.Bytes < stock.Bytes {
			kept[r] = true
		}
		for rule := range cut.Rules(0, cut.Bytes) {
			rules[r] = rule
		}
	}
	maps.DeleteFunc(rules, func(r *Run, _ retention.Rule) bool { return kept[r] || !r.Ended() || !r.twin.lost() })
	return rules
}

// eraseAbandoned removes those of the last decision from the bucket. Their twin is not asked to delete them: if it was only cut
// off, it may have added newer media, and its own retention removes the rest.
func (s *Store) eraseAbandoned(ctx context.Context) {
	rules := s.retainer.abandoned
	removeEach(ctx, s, slices.Collect(maps.Keys(rules)), func(r *Run, ctx context.Context) error {
		if err := r.twin.files.eraseRemote(ctx, r.key); err != nil {
			return err
		}
		s.logDeletion(Effect{share.Account(r.Broadcast), rules[r], r.Size()}, "broadcast", r.Broadcast, "run", r.ID, "twin", r.twin.tag)
		r.twin.drop(r.key)
		return nil
	})
}
