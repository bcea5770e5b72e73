package up

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	controlconf "github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

var errNotPostgres = errors.New("want a postgres:// URL; an SQLite store is always control.db in the state folder")

// usesPostgres reports whether the settings name the API's store, which then has to be a PostgreSQL database.
func (s Settings) usesPostgres() bool {
	return s.Control.Get("store") != nil || s.Control.Get("store_file") != nil
}

// postgresURL returns the URL of the database. Its errors do not contain the URL, which may have a password.
func (s Settings) postgresURL() (string, error) {
	written, _ := s.Control.Get("store").(string)
	if file, _ := s.Control.Get("store_file").(string); file != "" {
		content, err := config.ReadFile(file)
		if err != nil {
			return "", text.FileError(err)
		}
		written = text.FirstLine(content)
	}
	at, _, err := controlconf.Store(written)
	if err != nil || !strings.HasPrefix(at, "postgres://") && !strings.HasPrefix(at, "postgresql://") {
		return "", errNotPostgres
	}
	return at, nil
}

// checkStore reports a store that is not a PostgreSQL database.
func (s Settings) checkStore() (found config.Problems) {
	if !s.usesPostgres() {
		return nil
	}
	key := "control.store"
	if s.Control.Get("store_file") != nil {
		key = "control.store_file"
	}
	_, err := s.postgresURL()
	found.Add(key, err)
	return found
}

// lacksStore reports whether the API would have to create an empty SQLite store.
func (p *layout) lacksStore() bool { return !p.usesPostgres() && !p.folder.Has(state.Store) }

// checkStoreIsKept refuses a layout with which a server that has accounts would lose them.
func (p *layout) checkStoreIsKept(record state.Record) error {
	if record.Stream.ID == "" || !p.lacksStore() {
		return nil
	}
	return fmt.Errorf("%s is missing: restore it from a backup, or move the whole folder away to start afresh. "+
		"If the store is in PostgreSQL, name that in control.store_file", p.folder.Path(state.Store))
}

// withStoreOf returns a copy of a layout that has the PostgreSQL database of another.
func (p *layout) withStoreOf(other *layout) *layout {
	mixed := *p
	mixed.database, mixed.servers.view = other.database, other.servers.view
	mixed.Control = make(config.Table)
	maps.Copy(mixed.Control, p.Control)
	for _, key := range []string{"store", "store_file"} {
		if value := other.Control.Get(key); value != nil {
			mixed.Control[key] = value
		}
	}
	return &mixed
}
