package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
	"github.com/moqmesh/moqmesh/internal/fsutil"
)

// Bucket is object storage, to which sealed chunks move from the disk. Keys are paths as in the archive's folder.
type Bucket interface {
	// Put stores an object. Unless replace is set, an existing one stays, and the error is fs.ErrExist if it differs.
	Put(ctx context.Context, key string, content *io.SectionReader, replace bool) error
	// Get returns up to length bytes from offset on, or fs.ErrNotExist.
	Get(ctx context.Context, key string, offset, length int64) ([]byte, error)
	// List returns the objects and folders in a folder; "" is the top.
	List(ctx context.Context, folder string) ([]Entry, error)
	// Delete removes an object. It is no error if there is none.
	Delete(ctx context.Context, key string) error
}

// Entry is a file or folder.
type Entry struct {
	Name   string
	Size   int64
	Folder bool
}

// files is the folder of an archive, and its bucket. A file is read from the disk if it is there.
type files struct {
	root     *os.Root // refuses any path that leaves the folder; nil = there is only the bucket, that of a twin
	bucket   Bucket   // nil = none
	sync     func(*os.File) error
	readOnly bool      // repairs stay in memory
	deleting semaphore // bounds the deletes that the bucket has at a time
}

// read returns up to length bytes of a file from offset on.
func (f *files) read(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	if f.root == nil {
		return f.bucket.Get(ctx, key, offset, length)
	}
	data, err := f.readLocal(key, offset, length)
	if errors.Is(err, fs.ErrNotExist) && f.bucket != nil {
		return f.bucket.Get(ctx, key, offset, length)
	}
	return data, err
}

func (f *files) readLocal(key string, offset, length int64) ([]byte, error) {
	file, err := f.root.Open(key)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	data := make([]byte, max(min(length, info.Size()-offset), 0))
	n, err := file.ReadAt(data, offset)
	if err == io.EOF {
		err = nil
	}
	return data[:n], err
}

// has reports whether a file is on the disk.
func (f *files) has(key string) bool {
	_, err := f.root.Stat(key)
	return err == nil
}

// listLocal returns the names in a folder of the disk, sorted. A folder that does not exist is empty.
func (f *files) listLocal(key string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(f.root.FS(), key)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return entries, err
}

// localChunks lists the chunks of a page that are on the disk.
func (f *files) localChunks(key string) (chunks []Entry, err error) {
	if f.root == nil {
		return nil, nil
	}
	entries, err := f.listLocal(key)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && isChunk(e.Name(), e.IsDir()) { // else it has just moved to the bucket
			chunks = append(chunks, Entry{Name: e.Name(), Size: info.Size()})
		}
	}
	return chunks, err
}

// allChunks lists the chunks of a page, wherever they are.
func (f *files) allChunks(ctx context.Context, key string) ([]Entry, error) {
	chunks, err := f.localChunks(key)
	if err != nil || f.bucket == nil {
		return chunks, err
	}
	remote, err := f.bucket.List(ctx, key)
	for _, e := range remote {
		if isChunk(e.Name, e.Folder) && !slices.ContainsFunc(chunks, func(c Entry) bool { return c.Name == e.Name }) {
			chunks = append(chunks, e)
		}
	}
	return chunks, err
}

func isChunk(name string, folder bool) bool {
	return !folder && strings.Trim(name, "0123456789") != "" && strings.Trim(name, "0123456789-") == ""
}

// summarise reads the footer of a chunk, or else its records.
func (f *files) summarise(ctx context.Context, key string, size int64) (s chunk.Summary, sealed bool, err error) {
	trailer, err := f.read(ctx, key, max(size-chunk.TrailerSize, 0), chunk.TrailerSize)
	if err != nil {
		return s, false, err
	}
	if offset, ok := chunk.FooterOffset(trailer); ok && offset < size {
		footer, err := f.read(ctx, key, offset, min(size-offset, chunk.MaxSize))
		if err != nil {
			return s, false, err
		}
		if s, err := chunk.DecodeFooter(footer); err == nil && int64(s.Size) == offset {
			return s, true, nil
		}
	}
	data, err := f.read(ctx, key, 0, chunk.MaxSize)
	if err != nil {
		return s, false, err
	}
	if s, err = chunk.Scan(data); errors.Is(err, chunk.ErrVersion) {
		return s, false, fmt.Errorf("%s: %w", key, err)
	}
	return s, false, nil // without a header it has no records
}

// replace writes a small file so that a crash leaves the old content or the new one.
func (f *files) replace(key string, data []byte) error {
	if f.readOnly {
		return nil
	}
	return fsutil.WriteFile(key, data, fsutil.Options{Mode: 0o640, TempSuffix: tempSuffix, Root: f.root, Sync: f.sync})
}

// makeFolder creates a folder and those above it, so that they survive a power failure.
func (f *files) makeFolder(key string) error {
	if f.readOnly {
		return nil
	}
	err := f.root.Mkdir(key, 0o750)
	if errors.Is(err, fs.ErrNotExist) && path.Dir(key) != "." {
		if err = f.makeFolder(path.Dir(key)); err == nil {
			err = f.root.Mkdir(key, 0o750)
		}
	}
	switch {
	case errors.Is(err, fs.ErrExist):
		return nil
	case err != nil:
		return err
	}
	return f.syncFolder(path.Dir(key))
}

// syncFolder makes the names in a folder durable, which syncing a file does not (fsync(2)).
func (f *files) syncFolder(key string) error {
	return fsutil.SyncDir(key, fsutil.Options{Root: f.root, Sync: f.sync})
}

// remove deletes files on the disk and in the bucket.
func (f *files) remove(ctx context.Context, keys []string) error {
	for _, key := range keys {
		if err := f.root.Remove(key); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if f.bucket == nil {
		return nil
	}
	return f.removeObjects(ctx, keys)
}

// removeRemote deletes the objects in a folder of the bucket.
func (f *files) removeRemote(ctx context.Context, key string) error {
	if f.bucket == nil {
		return nil
	}
	entries, err := f.bucket.List(ctx, key)
	if err != nil {
		return err
	}
	var keys []string
	for _, e := range entries {
		if !e.Folder {
			keys = append(keys, key+"/"+e.Name)
		}
	}
	return f.removeObjects(ctx, keys)
}

func (f *files) removeObjects(ctx context.Context, keys []string) error {
	return inParallel(ctx, deleters, keys, func(key string) error {
		f.deleting.acquire()
		defer f.deleting.release()
		return f.bucket.Delete(ctx, key)
	})
}

// inParallel calls do for up to limit items at a time. It begins no more after an error, or when ctx has ended.
func inParallel[T any](ctx context.Context, limit int, items []T, do func(T) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(limit)
	for _, item := range items {
		if err := context.Cause(ctx); err != nil {
			return cmp.Or(g.Wait(), err)
		}
		g.Go(func() error { return do(item) })
	}
	return g.Wait()
}

// semaphore is a lock that may be held during IO. Unlike a mutex, waiting for it lets simulated time advance.
type semaphore chan struct{}

func newLock() semaphore     { return make(semaphore, 1) }
func (s semaphore) acquire() { s <- struct{}{} }
func (s semaphore) release() { <-s }

// wait is acquire, unless ctx ends first.
func (s semaphore) wait(ctx context.Context) error {
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
