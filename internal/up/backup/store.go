package backup

import (
	"context"
	"fmt"
	"strings"

	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// pieceSize is the size of a piece of the store, in bytes. Tar wants the size of a file before its content, and pieces need no
// temporary file, for which a full disk would have no room.
const pieceSize = 4 << 20

// storeAt returns the location of a kind of store.
func (s settings) storeAt(kind string) (string, error) {
	if kind == sqlite {
		return s.folder.Path(state.Store), nil
	}
	return s.postgresURL()
}

// findStore returns the location of the store, also if a mistake in the settings hides a database that the server has used.
func (c *creation) findStore() (string, error) {
	at, err := c.settings.storeAt(c.Store)
	if err == nil {
		return at, nil
	}
	last := c.settings.lastPostgresURL()
	if last == "" {
		return "", err
	}
	c.note("The settings lead to no database, so the backup has the one with which the server has last run. To restore it, add --postgres or --postgres-file.")
	return last, nil
}

// addStore adds a snapshot of the store.
func (c *creation) addStore(ctx context.Context) error {
	if c.Store == "" {
		return nil
	}
	at, err := c.findStore()
	if err != nil {
		return err
	}
	out := &pieces{to: c.out}
	cmd := parts.StoreCommand(c.options.Bin, at, "backup", "-")
	cmd.Out = out
	if err := cmd.Run(ctx); out.err == nil && err != nil { // otherwise the command has only lost its reader
		return err
	}
	return out.flush()
}

// pieces divides the store into files.
type pieces struct {
	to     *writer
	buffer []byte
	count  int
	err    error // the first error of the backup's file
}

func (p *pieces) Write(b []byte) (int, error) {
	p.buffer = append(p.buffer, b...)
	if len(p.buffer) < pieceSize {
		return len(b), nil
	}
	return len(b), p.flush()
}

func (p *pieces) flush() error {
	if p.err == nil {
		p.count++
		p.err = p.to.addBytes(fmt.Sprintf("%s/%06d", storeDir, p.count), p.buffer)
		p.buffer = p.buffer[:0]
	}
	return p.err
}

// fillStore puts the snapshot into the store. It is the last step that can fail for the backup's sake, because a database cannot be
// taken back with the folder.
func (r *restoration) fillStore(ctx context.Context) error {
	if r.Store == "" {
		return nil
	}
	at, err := r.settings.storeAt(r.Store)
	if err != nil {
		return fmt.Errorf("%w\nName a database with --postgres or --postgres-file", err)
	}
	err = parts.StoreCommand(r.options.Bin, at, "restore", r.options.Folder.Path(state.Restoring)).Run(ctx)
	switch {
	case err == nil && r.settings.text("archive.s3.url") != "":
		r.note("Newer accounts, streams and keys are gone. The bucket says what was withdrawn since: no key or token of an account works until the archive has read it.")
	case err == nil:
		r.note("Newer accounts, streams and keys are gone. If you have the archive's last folder, put it in place before the first start: " +
			"it says what was withdrawn since. Otherwise no key, token or public stream works until you have repeated those withdrawals and run 'moqmesh fleet confirm'.")
	case r.Store == postgres && strings.HasSuffix(err.Error(), "the store is not empty"):
		r.note("The PostgreSQL database has accounts or other data of yours, and was left as it is. To return to the backup's data, restore with --postgres and an empty database.")
	case r.Store == postgres:
		return fmt.Errorf("%w\nTo use another database than the backup's settings name, add --postgres or --postgres-file", err)
	default:
		return err
	}
	return nil
}

// InPostgres reports whether the server had its store in PostgreSQL.
func (m Manifest) InPostgres() bool { return m.Store == postgres }
