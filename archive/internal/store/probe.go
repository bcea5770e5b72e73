package store

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// probeFile is the object that [Probe] writes and deletes.
const probeFile = "archive.probe"

// Probe checks that the archive in a folder could use a bucket: that it holds no other archive, and allows all kinds of request.
func Probe(ctx context.Context, dir string, b Bucket) error {
	found, err := b.Get(ctx, idFile, 0, maxID)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	own, _ := os.ReadFile(filepath.Join(dir, idFile)) // a new folder takes over any archive
	if len(found) > 0 && len(own) > 0 && !bytes.Equal(bytes.TrimSpace(found), bytes.TrimSpace(own)) {
		return errors.New("s3.url holds another archive: give each its own prefix")
	}
	content := []byte(rand.Text())
	if err := b.Put(ctx, probeFile, section(content), true); err != nil {
		return err
	}
	stored, readErr := b.Get(ctx, probeFile, 0, int64(len(content)))
	if readErr == nil && !bytes.Equal(stored, content) {
		readErr = errors.New("the bucket does not return what was uploaded")
	}
	_, listErr := b.List(ctx, "")
	return errors.Join(readErr, listErr, b.Delete(ctx, probeFile))
}
