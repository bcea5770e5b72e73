package backup

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/fsutil"
)

// lostAndFound is in a folder that is a file system of its own.
const lostAndFound = "lost+found"

// target is a folder that a restore fills. Nothing can be written outside of it.
type target struct {
	root *os.Root
	// spared are the entries that do not count as content.
	spared []string
}

func openTarget(dir string, spared ...string) (*target, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	return &target{root, append(spared, lostAndFound)}, err
}

func (t *target) close() { _ = t.root.Close() } // it is only a handle of the folder

// walk calls do for the folder and all that is in it, except for what is spared.
func (t *target) walk(do func(name string, e fs.DirEntry) error) error {
	return fs.WalkDir(t.root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		switch spared := slices.Contains(t.spared, name); {
		case spared && e.IsDir():
			return fs.SkipDir
		case spared || err != nil:
			return err
		}
		return do(name, e)
	})
}

// anyFile returns the name of a file in the folder; "" = it has only empty folders.
func (t *target) anyFile() (found string, err error) {
	err = t.walk(func(name string, e fs.DirEntry) error {
		if e.IsDir() {
			return nil
		}
		found = name
		return fs.SkipAll
	})
	return found, err
}

// clear removes the content.
func (t *target) clear() error {
	entries, err := fs.ReadDir(t.root.FS(), ".")
	for _, e := range entries {
		if !slices.Contains(t.spared, e.Name()) {
			err = errors.Join(err, t.root.RemoveAll(e.Name()))
		}
	}
	return err
}

// add writes a new file. It keeps the time, from which ACME tells when a certificate was issued.
func (t *target) add(name string, content io.Reader, modified time.Time) error {
	if err := t.root.MkdirAll(path.Dir(name), 0o700); err != nil {
		return err
	}
	if err := t.write(name, os.O_EXCL, content); err != nil {
		return err
	}
	return t.root.Chtimes(name, time.Time{}, modified)
}

func (t *target) write(name string, flag int, content io.Reader) error {
	f, err := t.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|flag, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close())
}

func (t *target) syncFolder() error { return fsutil.SyncDir(".", fsutil.Options{Root: t.root}) }

// sync makes the content durable.
func (t *target) sync() error {
	return t.walk(func(name string, e fs.DirEntry) error {
		if e.IsDir() {
			return fsutil.SyncDir(name, fsutil.Options{Root: t.root})
		}
		f, err := t.root.Open(name)
		if err != nil {
			return err
		}
		return errors.Join(f.Sync(), f.Close())
	})
}
