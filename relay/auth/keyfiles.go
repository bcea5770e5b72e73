package auth

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/token"
)

// keyDir is a directory with a file {kid}.jwk for each key. Removing a file revokes its key.
type keyDir struct {
	dir string
	log *slog.Logger

	mu    sync.Mutex // guards files
	files map[string]keyFile
}

// maxKeyFiles bounds the cached files of a directory. Only files that exist count.
const maxKeyFiles = 1024

func openKeyDir(dir string, log *slog.Logger) (*keyDir, error) {
	if info, err := os.Stat(dir); err != nil {
		return nil, fmt.Errorf("open key directory: %w", err)
	} else if !info.IsDir() {
		return nil, fmt.Errorf("open key directory: %s is not a directory", dir)
	}
	return &keyDir{dir: dir, log: log, files: make(map[string]keyFile)}, nil
}

func (d *keyDir) get(ctx context.Context, now time.Time, kid string) (*token.KeySet, error) {
	if !token.ValidKeyID(kid) { // it becomes a file name
		return nil, unknownKey("", "a token for a key directory must name its key")
	}
	f, err := d.file(kid)
	if err != nil {
		return nil, err
	}
	set, err := f.Current(ctx)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		d.forget(kid)
		return nil, unknownKey(kid, "no such file")
	case set == nil:
		d.forget(kid)
		return nil, err
	}
	return f.inForce(now, kid, set, err)
}

func (d *keyDir) file(kid string) (f keyFile, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if f, ok := d.files[kid]; ok {
		return f, nil
	}
	if f, err = newKeyFile(filepath.Join(d.dir, kid+".jwk"), d.log); err != nil {
		return f, err
	}
	if len(d.files) >= maxKeyFiles {
		clear(d.files)
	}
	d.files[kid] = f
	return f, nil
}

func (d *keyDir) forget(kid string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.files, kid)
}

// keyFile is a local key file, checked for each connection. If it becomes invalid, those of the last valid keys stay in use that it
// still names. Emptying or deleting it withdraws all.
type keyFile struct {
	*source.Source[*token.KeySet]
	content *atomic.Pointer[[]byte]    // the last that was read
	faulty  *atomic.Pointer[time.Time] // since when it is missing or invalid; nil = it is neither
}

// replaceTime is how long a key file can be missing or incomplete while it is being replaced.
const replaceTime = 5 * time.Second

func parseKeyFile(content []byte) (*token.KeySet, error) {
	var set struct{ Keys []json.RawMessage }
	if json.Unmarshal(content, &set) == nil && set.Keys != nil && len(set.Keys) == 0 {
		return noKeys, nil
	}
	return token.ParseKeySet(content)
}

func newKeyFile(path string, log *slog.Logger) (keyFile, error) {
	content := new(atomic.Pointer[[]byte])
	parse := func(read []byte) (*token.KeySet, error) {
		content.Store(&read)
		return parseKeyFile(read)
	}
	s, err := source.New(source.Config[*token.KeySet]{
		Locations: []string{path}, MaxBytes: token.MaxKeyBytes, Parse: source.One(parse),
		Log: log, Lines: source.Lines{Reloaded: "keys changed", Unreadable: notRead, Refused: notRead},
	})
	return keyFile{s, content, new(atomic.Pointer[time.Time])}, err
}

func openKeyFile(path string, log *slog.Logger) (keyFile, error) {
	f, err := newKeyFile(path, log)
	if err == nil {
		err = f.Load(context.Background()) // only a file is read
	}
	return f, err
}

func (f keyFile) get(ctx context.Context, now time.Time, kid string) (*token.KeySet, error) {
	set, err := f.Current(ctx)
	return f.inForce(now, kid, set, err)
}

// inForce takes the last valid keys, and the error of the newest attempt to read the file.
func (f keyFile) inForce(now time.Time, kid string, set *token.KeySet, err error) (*token.KeySet, error) {
	if err == nil {
		f.faulty.Store(nil)
	} else if since := f.faulty.Load(); since == nil {
		f.faulty.Store(&now)
	} else if now.Sub(*since) >= replaceTime && (errors.Is(err, fs.ErrNotExist) || !f.names(set, kid)) {
		return noKeys, nil
	}
	if set != nil {
		return set, nil
	}
	return nil, err
}

// names reports whether the newest content has the id of the key that verifies a token with a kid. A lone key verifies any kid, so the
// set has to confirm it, and a key without an id is never named.
func (f keyFile) names(set *token.KeySet, kid string) bool {
	content := f.content.Load()
	return set != nil && set.Has(kid) && !set.Has("") && content != nil && bytes.Contains(*content, []byte(`"`+kid+`"`))
}
