package state

import (
	"cmp"
	"errors"
	"io/fs"

	"github.com/moqmesh/moqmesh/internal/config"
)

// ConfigFlag is the remembered flag that names a settings file in place of [SettingsFile].
const ConfigFlag = "config"

// SettingsPath returns the path of the settings file, which need not exist.
func (f Folder) SettingsPath(r Record) string {
	return cmp.Or(r.Flags[ConfigFlag], f.Path(SettingsFile))
}

// Settings reads the settings file without validating it. A missing [SettingsFile] is empty.
func (f Folder) Settings(r Record) (*config.Editor, error) {
	content, err := config.ReadFile(f.SettingsPath(r))
	if err != nil && (r.Flags[ConfigFlag] != "" || !errors.Is(err, fs.ErrNotExist)) {
		return nil, err
	}
	return config.NewEditor(f.SettingsPath(r), content)
}

// MovedStore is the name that [Store] gets when its data has moved to PostgreSQL.
const MovedStore = Store + ".moved"

// postgresURL is the file with the URL of the database, which may have a password.
const postgresURL = "secrets/postgres.url"

// UsePostgres makes settings name a database. The caller saves them.
func (f Folder) UsePostgres(settings *config.Editor, url string) error {
	if settings.Get("control.store") != nil {
		return settings.Set("control.store", url)
	}
	if err := f.Write(postgresURL, url); err != nil {
		return err
	}
	return settings.Set("control.store_file", f.Path(postgresURL))
}
