package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Options say what to back up.
type Options struct {
	Folder     state.Folder
	Bin        string // the folder of moqmesh-control
	Recordings bool   // whether to include the archive's whole folder
}

// Result is what a backup or a restore has to tell its user.
type Result struct {
	Manifest
	Notes []string // sentences about what was left out or changed
}

func (r *Result) note(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

// creation is one backup in progress.
type creation struct {
	Result
	options  Options
	settings settings
	out      *writer
}

// Create writes a backup of a folder, whose service may be running. After an error the output lacks its end, so it cannot
// be restored.
func Create(ctx context.Context, o Options, to io.Writer) (Result, error) {
	record, err := o.Folder.Load()
	if err != nil {
		return Result{}, err
	}
	if record.Stream.ID == "" && record.Member == nil {
		return Result{}, fmt.Errorf("%s holds no server and no relay: name their folder with --state", o.Folder)
	}
	file, err := o.Folder.Settings(record)
	if err != nil {
		return Result{}, err
	}
	c := &creation{options: o, settings: settings{o.Folder, record, file}, out: newWriter(to)}
	for _, step := range []func(context.Context) error{
		c.addManifest, c.addState, c.addNamedFiles,
		// The store has all usage before the offsets, and the logs have all usage behind them, only in this order.
		func(ctx context.Context) error { return c.addUsage(ctx, c.addStore) },
		c.addRecordings,
	} {
		if err := step(ctx); err != nil {
			return Result{}, err
		}
	}
	return c.Result, c.out.finish()
}

func (c *creation) addManifest(context.Context) error {
	c.Manifest = Manifest{Format: Format, Version: build.Read().Version, Created: time.Now().UTC().Truncate(time.Second), Folder: string(c.options.Folder)}
	if c.settings.record.Member == nil {
		c.Store, c.Archive, c.Recordings = postgres, state.ArchiveID(c.settings.archiveFolder()), c.options.Recordings
	}
	if c.options.Folder.Has(state.Store) { // even if the settings name a database, to which it has yet to be moved
		c.Store = sqlite
	}
	doc, err := json.MarshalIndent(c.Manifest, "", "  ")
	if err != nil {
		return err
	}
	return c.out.addBytes(manifestName, append(doc, '\n'))
}

// addState adds the record, the settings, the keys and the certificates, under the names that they have by default.
func (c *creation) addState(ctx context.Context) error {
	folder := c.options.Folder
	if err := c.out.addOnce(stateDir+"/"+state.RecordFile, folder.Path(state.RecordFile)); err != nil {
		return err
	}
	if err := c.out.addOnce(stateDir+"/"+state.SettingsFile, folder.SettingsPath(c.settings.record)); err != nil {
		return err
	}
	for _, dir := range []string{"secrets", "cache"} {
		if err := c.out.addFolder(ctx, stateDir+"/"+dir, folder.Path(dir)); err != nil {
			return err
		}
	}
	return c.out.addFolder(ctx, stateDir+"/"+acmeDir, cmp.Or(c.settings.acmeFolder(), folder.Path(acmeDir)))
}

// addNamedFiles adds the keys, certificates and other small files that the settings name.
func (c *creation) addNamedFiles(context.Context) error {
	for key, file := range c.settings.paths() {
		info, err := os.Stat(file)
		switch {
		case os.IsNotExist(err): // it may be no path at all, but a secret
		case err != nil:
			return fmt.Errorf("%s: %w", key, err)
		case info.Mode().IsRegular() && info.Size() <= config.MaxFile && !isProgram(key):
			if err := c.out.addOnce(c.entryOf(file), file); err != nil {
				return fmt.Errorf("%s: %w", key, err)
			}
		default:
			c.note("Left out: %s, which %s names. Only small files are included, and no programs.", file, key)
		}
	}
	return nil
}

// entryOf returns the name that a file has in the backup.
func (c *creation) entryOf(file string) string {
	if name, inside := within(c.Folder, file); inside {
		return stateDir + "/" + filepath.ToSlash(name)
	}
	return filesDir + filepath.ToSlash(filepath.Clean(file))
}
