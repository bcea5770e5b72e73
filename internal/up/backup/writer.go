package backup

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/moqmesh/moqmesh/internal/fsutil"
)

// writer writes the files of a backup.
type writer struct {
	buffer  *bufio.Writer
	zip     *gzip.Writer
	entries *tar.Writer
	written map[string]bool // the names of the small files, which several settings may lead to
}

func newWriter(to io.Writer) *writer {
	buffer := bufio.NewWriterSize(to, 256<<10)
	zip, _ := gzip.NewWriterLevel(buffer, gzip.BestSpeed) // the level is valid
	return &writer{buffer, zip, tar.NewWriter(zip), make(map[string]bool)}
}

// finish writes the end, without which a restore refuses the backup.
func (w *writer) finish() error {
	return errors.Join(w.entries.Close(), w.zip.Close(), w.buffer.Flush())
}

func (w *writer) begin(name string, size int64, modified time.Time) error {
	return w.entries.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o600, ModTime: modified.Truncate(time.Second)})
}

func (w *writer) addBytes(name string, content []byte) error {
	if err := w.begin(name, int64(len(content)), time.Now()); err != nil {
		return err
	}
	w.written[name] = true
	_, err := w.entries.Write(content)
	return err
}

// addOnce is addFile, unless the backup has the name already.
func (w *writer) addOnce(name, file string) error {
	if w.written[name] {
		return nil
	}
	w.written[name] = true
	return w.addFile(name, file)
}

// addFile adds a file, unless it does not exist.
func (w *writer) addFile(name, file string) error {
	f, err := fsutil.OpenRegular(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it was only read
	return w.addOpen(name, f)
}

// addOpen adds a file with the length that it has now. Logs and chunks are cut back after a failed write, and their readers
// skip the zeros that take the place of such an end.
func (w *writer) addOpen(name string, f *os.File) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if err := w.begin(name, info.Size(), info.ModTime()); err != nil {
		return err
	}
	_, err = io.CopyN(w.entries, io.MultiReader(f, zeros{}), info.Size())
	return err
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) {
	clear(b)
	return len(b), nil
}

// addFolder adds the files directly in a folder.
func (w *writer) addFolder(ctx context.Context, name, dir string) error {
	entries, err := list(ctx, dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if info, err := os.Stat(filepath.Join(dir, e.Name())); err != nil || !info.Mode().IsRegular() { // it follows links
			continue
		}
		if err := w.addOnce(name+"/"+e.Name(), filepath.Join(dir, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

// list returns the entries of a folder. One that does not exist is empty.
func list(ctx context.Context, dir string) ([]fs.DirEntry, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return entries, err
}
