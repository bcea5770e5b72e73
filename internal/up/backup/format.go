// Package backup writes the state folder of "moqmesh up" into one file while the service runs, and restores it.
// docs/tasks/backup.md has the format.
package backup

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"
)

// Format is the newest format of a backup.
const Format = 1

// A backup is a gzipped tar file with regular files. The manifest is the first, and the others are in these folders.
const (
	manifestName  = "moqmesh-backup.json"
	stateDir      = "state"      // files of the state folder
	filesDir      = "files"      // files elsewhere that the settings name, by their absolute paths
	storeDir      = "store"      // the output of "moqmesh-control backup", in numbered pieces
	recordingsDir = "recordings" // the archive's folder
)

// maxManifest bounds the size of a manifest, in bytes.
const maxManifest = 1 << 20

// The kinds of store.
const (
	sqlite   = "sqlite"
	postgres = "postgres"
)

// Manifest describes a backup.
type Manifest struct {
	Format  int       `json:"format"`
	Version string    `json:"version"` // the version of the program that wrote the backup
	Created time.Time `json:"created"`
	Folder  string    `json:"folder"`          // the path that the state folder had
	Store   string    `json:"store,omitempty"` // the kind of the store; "" = a joined relay has none
	// Archive is the identity of the archive; "" = there is none.
	Archive string `json:"archive,omitempty"`
	// Recordings says whether the backup has the archive's whole folder.
	Recordings bool `json:"recordings"`
}

var errForeign = errors.New(`this is not a file of "moqmesh backup"`)

// reader reads a backup.
type reader struct {
	Manifest
	zip     *gzip.Reader
	entries *tar.Reader
}

// newReader reads the manifest.
func newReader(from io.Reader) (*reader, error) {
	zip, err := gzip.NewReader(from)
	if errors.Is(err, gzip.ErrHeader) || errors.Is(err, io.EOF) {
		return nil, errForeign
	} else if err != nil {
		return nil, damaged(err)
	}
	r := &reader{zip: zip, entries: tar.NewReader(zip)}
	if first, err := r.entries.Next(); err != nil || first.Name != manifestName {
		return nil, fmt.Errorf("%w, or its beginning is damaged", errForeign)
	}
	err = json.NewDecoder(io.LimitReader(r.entries, maxManifest)).Decode(&r.Manifest)
	switch {
	case r.Format > Format:
		return nil, fmt.Errorf("the backup has format %d and this program knows %d: use a newer program", r.Format, Format)
	case err != nil:
		return nil, damaged(err)
	case r.Format < 1:
		return nil, errForeign
	}
	return r, nil
}

// next advances to the next file, and returns its header; nil = the backup has ended, and was whole.
func (r *reader) next() (*tar.Header, error) {
	header, err := r.entries.Next()
	if errors.Is(err, io.EOF) {
		// The checksum and the length of everything are in gzip's trailer (RFC 1952), behind the padding of tar.
		_, err = io.Copy(io.Discard, r.zip)
	}
	return header, damaged(err)
}

// Read reads the current file.
func (r *reader) Read(b []byte) (int, error) {
	n, err := r.entries.Read(b)
	if err == io.EOF {
		return n, err
	}
	return n, damaged(err)
}

func damaged(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("the backup is cut short or damaged: %w", err)
}
