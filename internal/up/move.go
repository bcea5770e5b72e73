package up

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"

	controlconf "github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Destination is where the data of a server is to go. Either half may be missing.
type Destination struct {
	Postgres string // the URL of the database
	Bucket   Bucket
}

// mover is one run of "moqmesh move". It only changes the settings: the API copies its store when it starts with them, and the
// archive uploads its folder. So the command can be interrupted at any moment, and repeating it continues the move.
type mover struct {
	Destination
	options Options
	record  state.Record
	before  *layout
}

// Move moves the data of the server in a folder, which may be running. It returns sentences about what it has done, also with an error.
func Move(ctx context.Context, o Options, to Destination) (done []string, err error) {
	m := &mover{Destination: to, options: o}
	m.record, m.before, err = load(o)
	if err != nil {
		return nil, err
	}
	if m.record.Stream.ID == "" {
		return nil, fmt.Errorf("%s holds no server: run 'moqmesh up' once first, or name its folder with --state", o.Folder)
	}
	if err := errors.Join(m.checkBucket(ctx), m.checkPostgres(ctx)); err != nil {
		return nil, fmt.Errorf("%w\nNothing was changed", err)
	}
	// One after the other, because a reload that fails is undone as a whole, and a store that has moved cannot be.
	if to.Bucket.URL != "" {
		if err := m.moveRecordings(ctx); err != nil {
			return nil, err
		}
		done = append(done, "The archive uploads the recordings to "+to.Bucket.URL+" while it runs, and frees their room on the disk.")
	}
	if to.Postgres != "" {
		if err := m.moveStore(ctx); err != nil {
			return done, err
		}
		done = append(done, "The store is in PostgreSQL.")
		if o.Folder.Has(state.MovedStore) {
			done = append(done, "Its last state as a file is "+o.Folder.Path(state.MovedStore)+", which you can delete once you have a new backup.")
		}
	}
	return done, nil
}

// checkPostgres makes sure that the database can take the store, or has it already.
func (m *mover) checkPostgres(ctx context.Context) error {
	switch current, _ := m.before.postgresURL(); {
	case m.Postgres == "" || m.Postgres == current:
		return nil
	case !m.options.Folder.Has(state.Store):
		return errors.New("the store is in another PostgreSQL database already: move that with pg_dump, or with 'moqmesh backup' and 'moqmesh restore --postgres'")
	}
	var rows rowFinder
	dump := parts.StoreCommand(m.options.Bin, m.Postgres, "backup", "-")
	dump.Out = &rows
	_ = dump.Run(ctx) // it fails for a database without tables; the next command reports all else
	if rows.found {
		return errors.New("PostgreSQL: the database has the data of a control API: name an empty one")
	}
	if err := parts.StoreCommand(m.options.Bin, m.Postgres, "migrate").Run(ctx); err != nil {
		return fmt.Errorf("PostgreSQL: %w", err)
	}
	return nil
}

func (m *mover) moveStore(ctx context.Context) error {
	folder := m.options.Folder
	edit := func(settings *config.Editor) error {
		if current, _ := m.before.postgresURL(); current == m.Postgres {
			return nil
		}
		return folder.UsePostgres(settings, m.Postgres)
	}
	err := m.change(ctx, edit, func() bool { return !folder.Has(state.Store) })
	if err != nil || !folder.Has(state.Store) {
		return err
	}
	// The server is stopped. If it starts now, the lock on the file lets only one of the two copy it.
	migrate := parts.StoreCommand(m.options.Bin, m.Postgres, "migrate")
	migrate.Settings = append(migrate.Settings, controlconf.Prefix+"STORE_IMPORT="+folder.Path(state.Store))
	if err := migrate.Run(ctx); err != nil {
		return fmt.Errorf("%w\nThe settings name the database now: repeat this command, or start the server, which also finishes the move", err)
	}
	return nil
}

// change edits the settings file, and has a running server apply it. If that fails, the file is put back, unless moved reports
// that the data has left already.
func (m *mover) change(ctx context.Context, edit func(*config.Editor) error, moved func() bool) error {
	settings, err := m.options.Folder.Settings(m.record)
	if err != nil {
		return err
	}
	before := settings.Bytes()
	if err := edit(settings); err != nil {
		return err
	}
	if err := m.saveSettings(settings.Bytes()); err != nil {
		return err
	}
	_, _, err = load(m.options)
	if err == nil && m.options.Folder.Running() {
		_, err = Reload(ctx, m.options)
	}
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil || moved(): // the server goes on with a reload that it has begun
		return fmt.Errorf("%w\nThe move has begun: repeat this command to finish it", err)
	}
	return errors.Join(err, m.saveSettings(before))
}

func (m *mover) saveSettings(content []byte) error {
	file := m.options.Folder.SettingsPath(m.record)
	if old, err := config.ReadFile(file); err == nil && string(old) == string(content) {
		return nil
	}
	err := fsutil.WriteFile(file, content, fsutil.Options{Mode: 0o600, Preserve: true})
	if errors.Is(err, os.ErrPermission) {
		return fmt.Errorf("%w: let the owner of %s write that folder for the move, or add the settings yourself and reload", err, m.options.Folder)
	}
	return err
}

// rowFinder reads the start of a store's backup, until it finds data. An empty store has only revisions, which come first.
type rowFinder struct {
	head  []byte
	found bool
}

var anyRow = regexp.MustCompile(`(?m)^\{"table":"(signing_keys|accounts)"`)

func (f *rowFinder) Write(b []byte) (int, error) {
	const enough = 1 << 20
	f.head = append(f.head, b...)
	f.found = anyRow.Match(f.head)
	if f.found || len(f.head) > enough {
		return 0, io.ErrClosedPipe
	}
	return len(b), nil
}
