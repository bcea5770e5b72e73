package backup

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// RestoreOptions say where to restore a backup.
type RestoreOptions struct {
	Folder        state.Folder
	Bin           string // the folder of moqmesh-control
	ArchiveFolder string // the absolute path of a folder for the recordings; "" = they go into the state folder
	Postgres      string // the URL of a database in place of the one that the backup's settings name; "" = none
}

// restoration is one restore in progress.
type restoration struct {
	Result
	options  RestoreOptions
	in       *reader
	folder   *target
	archive  *target  // the folder that options.ArchiveFolder names; nil = none
	settings settings // valid once the files are unpacked
}

// Restore fills a new or empty folder from a backup, completely or not at all. It writes nowhere else, except where the options
// say so and into the server's database. While [state.Restoring] exists, the folder can only be restored again.
func Restore(ctx context.Context, o RestoreOptions, from io.Reader) (Result, error) {
	in, err := newReader(from)
	if err != nil {
		return Result{}, err
	}
	if o.Postgres != "" && in.Store != postgres {
		return Result{}, errors.New("the backup is not of a server with PostgreSQL: restore it without --postgres, and then use 'moqmesh move'")
	}
	if o.Folder.Running() {
		return Result{}, fmt.Errorf("a service is running with %s: stop it, as with 'systemctl stop moqmesh-up', and move the folder away; or name another with --state", o.Folder)
	}
	r := &restoration{Result: Result{Manifest: in.Manifest}, options: o, in: in}
	r.folder, err = openTarget(string(o.Folder), "run", "logs", state.Restoring)
	if err != nil {
		return Result{}, err
	}
	defer r.folder.close()
	if o.ArchiveFolder != "" {
		r.archive, err = openTarget(o.ArchiveFolder)
		if err != nil {
			return Result{}, err
		}
		defer r.archive.close()
	}
	var lock state.Lock
	err = o.Folder.AsOwner(func() (err error) {
		lock, err = o.Folder.Lock(ctx, func() {})
		return err
	})
	if err != nil {
		return Result{}, err
	}
	defer lock.Release()
	if err := r.begin(); err != nil {
		return Result{}, err
	}
	if err := r.fill(ctx); err != nil {
		return Result{}, errors.Join(err, r.undo())
	}
	return r.Result, r.end()
}

func (r *restoration) targets() []*target {
	if r.archive == nil {
		return []*target{r.folder}
	}
	return []*target{r.folder, r.archive}
}

// begin makes sure that the folders are empty, and marks the state folder.
func (r *restoration) begin() error {
	if r.options.Folder.Has(state.Restoring) { // all that is there is from an interrupted restore
		if err := r.folder.clear(); err != nil {
			return err
		}
	}
	for _, t := range r.targets() {
		if name, err := t.anyFile(); err != nil {
			return err
		} else if name != "" {
			return fmt.Errorf("%s is not empty, since it has %s: move the folder away, or name another", t.root.Name(), text.Printable(name))
		}
	}
	return errors.Join(r.folder.write(state.Restoring, os.O_TRUNC, strings.NewReader("")), r.folder.syncFolder())
}

func (r *restoration) fill(ctx context.Context) error {
	for {
		header, err := r.in.next()
		if err = cmp.Or(context.Cause(ctx), err); err != nil {
			return err
		}
		if header == nil {
			break
		}
		if err := r.unpack(header); err != nil {
			return err
		}
	}
	if err := r.handOver(); err != nil {
		return err
	}
	// As the service's user, which finds out what that user can read.
	err := r.options.Folder.AsOwner(func() error {
		if err := r.relocate(); err != nil {
			return err
		}
		return r.fillStore(ctx)
	})
	for _, t := range r.targets() {
		if err == nil {
			err = t.sync()
		}
	}
	return err
}

func (r *restoration) handOver() error {
	for _, t := range r.targets() {
		// Including the marker, from which the store is filled.
		if err := (&target{t.root, []string{lostAndFound}}).handOver(); err != nil {
			return err
		}
	}
	return nil
}

// unpack writes a file of the backup. The pieces of the store are joined in the marker.
func (r *restoration) unpack(h *tar.Header) error {
	dir, name, _ := strings.Cut(h.Name, "/")
	if h.Typeflag == tar.TypeReg && fs.ValidPath(name) {
		switch {
		case dir == storeDir:
			return r.folder.write(state.Restoring, os.O_APPEND, r.in)
		case dir == stateDir && state.IsScopeFile(name): // it would let in the tokens that were withdrawn after the backup
			return nil
		case dir == stateDir:
			return r.folder.add(name, r.in, h.ModTime)
		case dir == recordingsDir && r.archive != nil:
			return r.archive.add(name, r.in, h.ModTime)
		case dir == recordingsDir, dir == filesDir:
			return r.folder.add(h.Name, r.in, h.ModTime)
		}
	}
	return fmt.Errorf("%w: it has the entry %.200q", errForeign, h.Name)
}

// undo empties the folders again. If that fails, the marker stays.
func (r *restoration) undo() error {
	for _, t := range r.targets() {
		if err := t.clear(); err != nil {
			return err
		}
	}
	return r.end()
}

func (r *restoration) end() error {
	return errors.Join(r.folder.root.Remove(state.Restoring), r.folder.syncFolder())
}
