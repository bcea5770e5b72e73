package backup

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// The settings that name something other than a small file. A flag has two dashes before its name.
const (
	archiveKey = "archive.folder"
	acmeKey    = "acme.folder"
	acmeFlag   = "--acme-folder"
	configFlag = "--" + state.ConfigFlag
)

// acmeDir is the default of acmeKey, in the state folder.
const acmeDir = "acme"

// settings are the remembered flags and the settings file of a folder. They are not validated, since a service with a mistake
// in them needs its backup too.
type settings struct {
	folder state.Folder
	record state.Record
	file   *config.Editor
}

func (s settings) text(key string) string {
	value, _ := s.file.Get(key).(string)
	return value
}

// archiveFolder returns the folder that has the recordings. That is the one in which the archive has last run, if it is still
// there: the settings may name one that the server has refused, or has yet to take up.
func (s settings) archiveFolder() string {
	if last := s.folder.LastArchiveFolder(); last != "" && state.ArchiveID(last) != "" {
		return last
	}
	return cmp.Or(s.text(archiveKey), s.folder.Path(recordingsDir))
}

// acmeFolder returns "" for the default.
func (s settings) acmeFolder() string {
	return cmp.Or(s.record.Flags[strings.TrimPrefix(acmeFlag, "--")], s.text(acmeKey))
}

// paths yields the settings whose values look like absolute paths, except those that have a place of their own in a backup.
// Going by the values covers each program's settings, including future ones.
func (s settings) paths() iter.Seq2[string, string] {
	return func(yield func(key, path string) bool) {
		offer := func(key, value string) bool {
			ownPlace := slices.Contains([]string{archiveKey, acmeKey, acmeFlag, configFlag}, key)
			return ownPlace || !filepath.IsAbs(value) || yield(key, value)
		}
		for _, name := range slices.Sorted(maps.Keys(s.record.Flags)) {
			if !offer("--"+name, s.record.Flags[name]) {
				return
			}
		}
		for key, value := range s.file.Strings() {
			if !offer(key, value) {
				return
			}
		}
	}
}

// isProgram reports whether a setting names ffmpeg or what it needs, which belong to the machine.
func isProgram(key string) bool { return strings.HasPrefix(key, "transcode.ffmpeg.") }

// ErrNoDatabase is the reason why the store of a server without a file for it cannot be found.
var ErrNoDatabase = errors.New("the settings name no database")

// postgresURL returns the database that the settings name.
func (s settings) postgresURL() (string, error) {
	url, err := namedStore(s.file, "control.")
	if url == "" && err == nil {
		err = fmt.Errorf("%s is missing, and %w", s.folder.Path(state.Store), ErrNoDatabase)
	}
	return url, err
}

// lastPostgresURL returns the database with which the API runs, or has last run; "" = none is known.
func (s settings) lastPostgresURL() string {
	name := s.folder.Path("run/" + plan.ControlPart + ".toml")
	content, _ := config.ReadFile(name) // there may be none
	file, err := config.NewEditor(name, content)
	if err != nil {
		return ""
	}
	url, err := namedStore(file, "")
	if err != nil || filepath.IsAbs(url) { // a path is an SQLite store
		return ""
	}
	return url
}

// namedStore returns the store in a file whose keys for the API have a prefix; "" = it names none.
func namedStore(file *config.Editor, prefix string) (string, error) {
	if name, _ := file.Get(prefix + "store_file").(string); name != "" {
		content, err := config.ReadFile(name)
		return text.FirstLine(content), err
	}
	store, _ := file.Get(prefix + "store").(string)
	return store, nil
}

// within returns the name of a file relative to a folder, and whether it is inside.
func within(folder, file string) (name string, inside bool) {
	name, err := filepath.Rel(folder, file)
	return name, err == nil && filepath.IsLocal(name)
}
