package backup

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// relocate makes the unpacked settings fit this folder and this machine.
func (r *restoration) relocate() error {
	folder := r.options.Folder
	record, err := folder.LoadRestored()
	if err != nil {
		return err
	}
	if record.Format == 0 {
		return fmt.Errorf("%w: it lacks %s", errForeign, state.RecordFile)
	}
	ownFile := record.Flags[state.ConfigFlag]
	delete(record.Flags, state.ConfigFlag)
	file, err := folder.Settings(record)
	if err != nil {
		return err
	}
	r.settings = settings{folder, record, file}
	unpacked := file.Bytes()

	if err := r.placeArchive(); err != nil {
		return err
	}
	for name, value := range record.Flags {
		record.Flags[name] = r.locate("--"+name, value)
	}
	if err := file.ReplaceStrings(r.locate); err != nil {
		return err
	}
	if r.options.Postgres != "" {
		if err := folder.UsePostgres(file, r.options.Postgres); err != nil {
			return err
		}
	}
	if !bytes.Equal(file.Bytes(), unpacked) {
		if err := fsutil.WriteFile(folder.Path(state.SettingsFile), file.Bytes(), fsutil.Options{Mode: 0o600}); err != nil {
			return err
		}
	}
	if ownFile != "" {
		if err := r.placeSettings(ownFile); err != nil {
			return err
		}
	}
	return folder.Save(record)
}

// placeSettings goes on with the file of --config if this machine has the same one.
func (r *restoration) placeSettings(ownFile string) error {
	restored := r.options.Folder.Path(state.SettingsFile)
	if _, inside := within(r.Folder, ownFile); !inside && sameContent(ownFile, restored) {
		r.settings.record.Flags[state.ConfigFlag] = ownFile
		return os.Remove(restored)
	}
	r.note("The settings are now in %s, and not in %s.", restored, ownFile)
	return nil
}

// placeArchive sets the folder of the recordings. One outside the state folder stays in use if it has outlasted the machine.
func (r *restoration) placeArchive() error {
	if r.Store == "" {
		return nil
	}
	was, now := r.settings.text(archiveKey), r.options.Folder.Path(recordingsDir)
	_, inside := within(r.Folder, was)
	switch {
	case r.archive != nil:
		now = r.options.ArchiveFolder
	case was != "" && !inside && r.Archive != "" && state.ArchiveID(was) == r.Archive:
		r.note("The recordings in %s are still there, and stay in use.", was)
		return os.RemoveAll(now)
	case was != "" && !inside:
		r.note("%s does not have this server's recordings, so %s is now %s. To choose another, restore with --archive-folder.", was, archiveKey, now)
	}
	switch inBucket := r.settings.text("archive.s3.url") != ""; {
	case inBucket:
		r.note("The archive will take over the recordings in the bucket.")
	case !r.Recordings:
		r.note("The backup has no recordings, so the server will list none. If you have their folder, put it in place of %s before the first start.", now)
	}
	if was == "" && r.archive == nil {
		return nil
	}
	return r.settings.file.Set(archiveKey, now)
}

// locate returns the value that a setting needs on this machine.
func (r *restoration) locate(key, value string) string {
	folder := r.options.Folder
	name, inside := within(r.Folder, value)
	switch {
	case !filepath.IsAbs(value) || key == archiveKey:
		return value
	case key == acmeKey || key == acmeFlag:
		if kept, _ := filepath.Glob(filepath.Join(value, "*.pem")); len(kept) > 0 && !inside {
			return value
		}
		r.note("%s is now %s.", key, folder.Path(acmeDir))
		return folder.Path(acmeDir)
	case inside:
		return folder.Path(name)
	}
	saved := folder.Path(filepath.Join(filesDir, value))
	if _, err := os.Stat(saved); err != nil { // the value is no file, or one that was left out
		return value
	}
	// The machine's own file comes first, since something may keep it up to date, such as a certificate.
	if _, err := config.ReadAgain(value); err != nil {
		reason := "is missing"
		if !errors.Is(err, os.ErrNotExist) {
			reason = "cannot be read"
		}
		r.note("%s %s, so %s now names the backup's copy, %s.", value, reason, strings.TrimPrefix(key, "--"), saved)
		return saved
	}
	if !sameContent(value, saved) {
		r.note("%s stays in use, although it differs from the backup's copy, %s.", value, saved)
	}
	return value
}

func sameContent(a, b string) bool {
	first, firstErr := config.ReadAgain(a)
	second, secondErr := config.ReadAgain(b)
	return firstErr == nil && secondErr == nil && bytes.Equal(first, second)
}
