package store

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// lookTimeout is how long a start waits for a bucket that hangs. Publishers keep what is missed meanwhile.
const lookTimeout = 10 * time.Second

var errNoBucket = errors.New("its recordings are in a bucket: set s3.url, or remove " + bucketFile + " from the folder to go on without them")

// refuseWithoutBucket refuses a folder that has used a bucket. One from before identities shows that only by its pages.
func (s *Store) refuseWithoutBucket() error {
	if s.files.has(bucketFile) {
		return errNoBucket
	}
	if s.files.has(idFile) {
		return nil
	}
	if _, moved := s.localRuns(); len(moved) == 0 {
		return nil
	}
	if err := s.writeManifest(bucketFile, binding{}); err != nil {
		return errors.Join(errNoBucket, err)
	}
	return errors.Join(errNoBucket, s.loadID(""))
}

// trackFiles returns the keys of the manifests of all tracks in the folder.
func (s *Store) trackFiles() []string {
	manifests, _ := fs.Glob(s.files.root.FS(), "*/*/*/"+trackFile) // the pattern is valid
	return manifests
}

// localRuns returns the keys of the runs in the folder, and of those whose chunks have left it.
func (s *Store) localRuns() (all, moved []string) {
	for _, key := range s.trackFiles() {
		t := &Track{key: path.Dir(key)}
		all = append(all, path.Dir(t.key))
		if s.readManifest(key, &t.state) == nil && slices.ContainsFunc(t.state.Pages, func(p *page) bool { return p != nil && s.hasMoved(t.pageKey(p), p) }) {
			moved = append(moved, path.Dir(t.key))
		}
	}
	return slices.Compact(all), slices.Compact(moved)
}

func (s *Store) hasMoved(key string, p *page) bool {
	if p.Local || p.spent() {
		return false
	}
	chunks, _ := s.files.localChunks(key)
	return len(chunks) == 0
}

// attach makes this folder the owner of its bucket. A folder that is not fresh also starts while the bucket is down.
func (s *Store) attach(ctx context.Context, fresh bool) error {
	l := &lease{Bucket: s.files.bucket, store: s, lock: newLock()}
	s.lease, s.files.bucket = l, l
	if s.readManifest(bucketFile, &l.binding) != nil || l.binding.Owner == "" {
		l.binding = binding{heartbeat: heartbeat{Owner: rand.Text()}}
	}
	err := l.acquire(ctx)
	switch {
	case err == nil || errors.Is(err, errRefused) || ctx.Err() != nil:
		return err
	case fresh:
		return fmt.Errorf("a new folder needs the bucket, to take over its recordings: %w", err)
	}
	_ = s.failed(&s.Counters.UploadErrors, "bucket fails; chunks will wait on the disk", err)
	return nil
}

// acquire continues the folder's lease, or takes over the bucket and what it has.
func (l *lease) acquire(ctx context.Context) error {
	quick, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	last, err := l.look(quick)
	if err != nil {
		return err
	}
	s := l.store
	inode := inodeOf(s.lock)
	if last.Owner != "" && l.binding.covers(last) && l.binding.Inode == inode {
		return l.beat(quick, last)
	}
	if err := l.takeOver(ctx, last); err != nil {
		return err
	}
	if err := s.loadID(l.binding.Archive); err != nil {
		return err
	}
	l.binding.Owner, l.binding.Inode = rand.Text(), inode
	return l.beat(ctx, last)
}

// takeOver brings the folder up to date with a bucket whose owner has stopped.
func (l *lease) takeOver(ctx context.Context, last heartbeat) error {
	s := l.store
	if last.Owner != "" {
		s.log.Info("folder is new or a copy; waiting to see whether another archive uses the bucket", "wait", takeoverWait)
		for range takeoverWait / beatEvery {
			if err := errors.Join(timing.Sleep(ctx, beatEvery), l.unchanged(ctx, last)); err != nil {
				return err
			}
		}
		_ = s.files.root.Remove(historyFile) // the last owner may have had other limits
	}
	outdated := !l.binding.covers(last)
	if err := s.restore(ctx, outdated); err != nil {
		return err
	}
	if outdated {
		if err := s.forgetDeleted(ctx); err != nil {
			return err
		}
	}
	return l.unchanged(ctx, last)
}

func (l *lease) unchanged(ctx context.Context, last heartbeat) error {
	now, err := l.look(ctx)
	if err == nil && now != last {
		return fmt.Errorf("%w: another archive uses it; stop that, or give each its own prefix", errRefused)
	}
	return err
}

// identify checks that the bucket belongs to this folder. Its address may change, so its identity decides, or at first its runs.
func (l *lease) identify(ctx context.Context) error {
	found, err := l.text(ctx, formatFile)
	if err != nil {
		return err
	}
	if err := checkFormat(found); found != "" && err != nil {
		return fmt.Errorf("%w: its %w", errRefused, err)
	}
	id, err := l.text(ctx, idFile)
	ours := id == l.binding.Archive
	if err == nil && l.binding.Archive == "" {
		ours, err = l.fits(ctx, id)
	}
	if err != nil {
		return err
	}
	if !ours {
		return fmt.Errorf("%w: it does not have this folder's recordings; correct it, or use a new folder", errRefused)
	}
	l.binding.Archive = id
	return nil
}

// fits reports whether a folder that is not bound yet can use the bucket with an identity; "" = it has none.
func (l *lease) fits(ctx context.Context, id string) (bool, error) {
	const sample = 16
	if own, _ := l.store.files.readLocal(idFile, 0, maxID); id != "" && id == strings.TrimSpace(string(own)) {
		return true, nil
	}
	all, expected := l.store.localRuns()
	if len(expected) == 0 && id != "" {
		expected = all
	}
	for i := 0; i < len(expected); i += 1 + len(expected)/sample {
		if found, err := l.text(ctx, expected[i]+"/"+runFile); found != "" || err != nil {
			return err == nil, err
		}
	}
	return len(expected) == 0, nil
}
