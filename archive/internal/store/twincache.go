package store

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
)

// The folder of a twin has a file for each of its runs that has ended, so that a start serves them at once, and one for each
// deletion that the twin has yet to follow.
const copySuffix, deletionSuffix = ".json", ".deleted"

// resumption is the content of resumeFile. A stop writes it and a start removes it, so after a crash both sides read all again.
type resumption struct {
	Owner   string                `json:"owner"` // of the bucket then
	Changes changeList            `json:"changes"`
	Twins   map[string]twinResume `json:"twins"` // by tag
}

// twinResume says how far a twin has been read.
type twinResume struct {
	position
	ID       string   `json:"id,omitempty"`
	Unlisted []string `json:"unlisted,omitempty"`
	Unread   []string `json:"unread,omitempty"`
	Changed  []string `json:"changed,omitempty"`
}

// openTwins adds the runs that the last process has read of the twins.
func (s *Store) openTwins(buckets []TwinBucket) error {
	var last resumption
	if s.readManifest(resumeFile, &last) != nil || s.lease == nil || last.Owner != s.lease.binding.Owner {
		last = resumption{}
	}
	err := s.files.root.Remove(resumeFile)
	if err == nil {
		err = s.files.syncFolder(twinsFolder)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(buckets) == 0 {
		return nil
	}
	s.journal = newJournal(s, last.Changes)
	for _, b := range buckets {
		s.twins = append(s.twins, s.newTwin(b, last.Twins[b.Tag]))
	}
	for _, w := range s.twins {
		w.load()
	}
	return nil
}

func (s *Store) newTwin(b TwinBucket, last twinResume) *twin {
	w := &twin{
		store: s, tag: b.Tag, pollc: make(chan struct{}, 1), at: last.position, id: last.ID, unlisted: last.Unlisted,
		files: files{bucket: b.Bucket, readOnly: true, deleting: s.files.deleting},
		runs:  make(map[string]*Run), unread: make(map[string]bool), changed: make(map[string]bool), deleted: make(map[string]bool),
	}
	for _, key := range last.Unread {
		w.unread[key] = true
	}
	for _, key := range last.Changed {
		w.changed[key] = true
	}
	return w
}

// folder has a dot, so that no release takes it for a run.
func (w *twin) folder() string { return twinsFolder + "/" + w.tag + ".runs" }

func (w *twin) file(key, suffix string) string {
	return w.folder() + "/" + digest([]byte(key)) + suffix
}

// load reads the twin's folder. If any of it is damaged, all runs are read from the bucket again.
func (w *twin) load() {
	entries, err := w.store.files.listLocal(w.folder())
	for _, suffix := range []string{deletionSuffix, copySuffix} {
		for _, e := range entries {
			if strings.HasSuffix(e.Name(), suffix) {
				err = errors.Join(err, w.loadFile(w.folder()+"/"+e.Name(), suffix))
			}
		}
	}
	if err != nil {
		w.store.log.Warn("list of a twin's recordings is damaged; reading it from the bucket", "twin", w.tag, "err", err)
		w.at = position{}
	}
}

func (w *twin) loadFile(name, suffix string) error {
	var c runCopy
	err := w.store.readManifest(name, &c)
	switch {
	case err != nil:
	case suffix == copySuffix:
		_, err = w.apply(c)
	case validRunKey(c.Key):
		w.deleted[c.Key] = false
	}
	if err != nil {
		return errors.Join(err, w.store.files.root.Remove(name))
	}
	return nil
}

// remember brings the file of a run up to date. It does not wait for the disk, since the bucket has the same.
func (w *twin) remember(r *Run) {
	r.file.saving.acquire()
	defer r.file.saving.release()
	cache := w.store.files
	cache.sync = func(*os.File) error { return nil }
	name := w.file(r.key, copySuffix)
	if r.Deleted() || !r.Ended() {
		_ = cache.root.Remove(name) // there is usually none
		return
	}
	data, err := r.encodeCopy()
	if err == nil {
		err = cache.makeFolder(w.folder())
	}
	if err == nil {
		err = cache.replace(name, data)
	}
	if w.store.writeFailed(err) != nil {
		w.store.cacheFailed.Store(true)
	}
}

func (r *Run) encodeCopy() ([]byte, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := runCopy{
		Key: r.key, Run: r.state, CutOff: r.cutOff, Version: r.version,
		Tracks: make(map[string]trackManifest), Indexes: make(map[string][]byte),
	}
	for name, t := range r.tracks {
		t.mu.Lock()
		defer t.mu.Unlock() // the pages are read until the end
		c.Tracks[folder(name)] = t.state
		for _, p := range t.state.Pages {
			if p.Local {
				c.Indexes[t.pageKey(p)] = chunk.EncodeIndex(p.chunks)
			}
		}
	}
	return json.Marshal(c)
}

// saveResumption lets the next process go on from here. Call it once FollowTwins and Upload have returned.
func (s *Store) saveResumption() error {
	if s.journal == nil {
		return nil
	}
	s.journal.mu.Lock()
	doc := resumption{Owner: s.lease.binding.Owner, Changes: s.journal.listLocked(), Twins: make(map[string]twinResume)}
	s.journal.mu.Unlock()
	for _, w := range s.twins {
		if !s.cacheFailed.Load() {
			doc.Twins[w.tag] = w.resume()
		}
	}
	if err := s.files.makeFolder(twinsFolder); err != nil {
		return err
	}
	return s.writeManifest(resumeFile, doc)
}

func (w *twin) resume() twinResume {
	w.mu.Lock()
	at := twinResume{w.at, w.id, w.unlisted, slices.Collect(maps.Keys(w.unread)), slices.Collect(maps.Keys(w.changed))}
	runs := slices.Collect(maps.Values(w.runs))
	w.mu.Unlock()
	for _, r := range runs {
		if !r.Ended() {
			at.Changed = append(at.Changed, r.key)
		}
	}
	return at
}
