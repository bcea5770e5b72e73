// Package fsutil writes files atomically and locks them.
package fsutil

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
)

// Options say how a file is written.
type Options struct {
	Mode fs.FileMode // before the umask

	// Preserve follows a symbolic link, and keeps the mode and, if permitted, the owner of the existing file. A new
	// file gets exactly Mode. It cannot be combined with Root.
	Preserve bool
	// Exclusive fails with [fs.ErrExist] rather than replace the file or its temporary file.
	Exclusive bool
	// TempSuffix gives the temporary file a fixed name, so that crashes leave at most one behind. Without it the name
	// is random, and several programs can write the same file.
	TempSuffix string
	// Disposable overwrites an existing file in place if the disk has no room for a second one. A reader or a crash can then find
	// a mixture, so it is for files that are written again at each start.
	Disposable bool

	Root *os.Root             // that names are confined to; nil = none
	Sync func(*os.File) error // makes a file or folder durable; nil = [os.File.Sync]
}

// WriteFile writes a file so that readers see the old content or the new one, even after a power failure.
func WriteFile(name string, content []byte, o Options) error {
	err := replace(name, content, o)
	if o.Disposable && IsFull(err) && overwrite(name, content, o) == nil {
		return nil
	}
	return err
}

func replace(name string, content []byte, o Options) error {
	f, err := Create(name, o)
	if err != nil {
		return err
	}
	defer f.Discard()
	if _, err := f.Write(content); err != nil {
		return writeError(name, err)
	}
	return f.Commit()
}

// PendingFile is a temporary file that gets its final name with Commit. Always call Discard.
type PendingFile struct {
	*os.File
	opts   Options
	name   string // as the caller gave it
	target string // name with its links resolved
	temp   string // "" = renamed or removed
}

// Create starts to write a file atomically.
func Create(name string, o Options) (_ *PendingFile, err error) {
	f := &PendingFile{opts: o, name: name, target: name}
	if o.Preserve {
		if target, err := filepath.EvalSymlinks(name); err == nil {
			f.target = target
		}
	}
	f.temp = f.target + o.TempSuffix
	if o.TempSuffix == "" {
		dir, base := filepath.Split(f.target)
		f.temp = dir + "." + base + "." + rand.Text()[:10]
	}
	flags := os.O_WRONLY | os.O_CREATE | os.O_TRUNC
	if o.Exclusive || o.TempSuffix == "" {
		flags |= os.O_EXCL
	}
	mode := o.Mode
	if o.Preserve {
		mode = 0o600 // until the right one is known
	}
	if f.File, err = o.fileSystem().OpenFile(f.temp, flags, mode); err != nil {
		return nil, writeError(name, err)
	}
	return f, nil
}

// Commit syncs the file, gives it its name, and syncs its folder.
func (f *PendingFile) Commit() error { return writeError(f.name, f.commit()) }

func (f *PendingFile) commit() error {
	if f.opts.Preserve {
		if err := f.preserve(); err != nil {
			return err
		}
	}
	if err := errors.Join(f.opts.sync(f.File), f.Close()); err != nil {
		return err
	}
	if f.opts.Exclusive { // unlike a rename, a link overwrites nothing
		if err := f.opts.fileSystem().Link(f.temp, f.target); err != nil {
			return err
		}
		f.Discard()
	} else if err := f.opts.fileSystem().Rename(f.temp, f.target); err != nil {
		return err
	}
	f.temp = ""
	return SyncDir(filepath.Dir(f.target), f.opts)
}

func (f *PendingFile) preserve() error {
	old, err := os.Stat(f.target)
	if errors.Is(err, fs.ErrNotExist) {
		return f.Chmod(f.opts.Mode)
	}
	if err != nil {
		return err
	}
	copyOwner(f.File, old)
	return f.Chmod(old.Mode().Perm())
}

// Discard removes the temporary file, unless it was committed.
func (f *PendingFile) Discard() {
	if f.temp != "" {
		_, _ = f.Close(), f.opts.fileSystem().Remove(f.temp) // the caller's own error says more
		f.temp = ""
	}
}

// SyncDir makes the names in a folder durable, which syncing a file does not (fsync(2)). It does nothing where that is
// impossible: on Windows, on some file systems, and in a folder that may be written but not read.
func SyncDir(name string, o Options) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	dir, err := o.fileSystem().OpenFile(name, os.O_RDONLY, 0)
	if err == nil {
		err = errors.Join(o.sync(dir), dir.Close())
	}
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}

// writeError names the file instead of its temporary file, so that a lasting failure reads the same each time.
func writeError(name string, err error) error {
	if err == nil {
		return nil
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		err = errno
	}
	return &fs.PathError{Op: "write", Path: name, Err: err}
}

func (o Options) sync(f *os.File) error {
	if o.Sync != nil {
		return o.Sync(f)
	}
	return f.Sync()
}

// fileSystem has the functions of package os, or those of an os.Root.
type fileSystem struct {
	OpenFile     func(name string, flags int, mode fs.FileMode) (*os.File, error)
	Rename, Link func(from, to string) error
	Remove       func(name string) error
}

func (o Options) fileSystem() fileSystem {
	if o.Root != nil {
		return fileSystem{o.Root.OpenFile, o.Root.Rename, o.Root.Link, o.Root.Remove}
	}
	return fileSystem{os.OpenFile, os.Rename, os.Link, os.Remove}
}
