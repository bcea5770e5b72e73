package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/up/confine"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

const (
	archiveFolderKey = "archive.folder"
	// defaultArchiveFolder is relative to the state folder.
	defaultArchiveFolder = "recordings"
	// archiveIDNote has the identity of the archive that [state.ArchiveNote] names. It is not in backups either.
	archiveIDNote = "run/archive-id"
	// archiveMarker is in every folder that an archive has opened.
	archiveMarker = "archive.lock"
)

// ownArchiveFolder returns the folder that the settings choose for a server's recordings; "" = none.
func (p *layout) ownArchiveFolder() string {
	folder, _ := p.Archive.Get("folder").(string)
	if folder == "" || p.member != nil {
		return ""
	}
	return filepath.Clean(folder)
}

// archiveFolder returns the folder of a server's recordings.
func (p *layout) archiveFolder() string {
	return cmp.Or(p.ownArchiveFolder(), p.folder.Path(defaultArchiveFolder))
}

// checkArchive refuses a folder for recordings that lacks them, or that this process cannot write to.
func (p *layout) checkArchive() (found config.Problems) {
	var unwritable error
	if folder := p.ownArchiveFolder(); folder != "" {
		unwritable = confine.Self().Check(folder, true)
	}
	found.Add(archiveFolderKey, cmp.Or(p.archiveVanished(), unwritable, p.archiveLeftBehind()))
	return found
}

// checkRecordings refuses a folder for recordings that lacks them, whoever asks.
func (p *layout) checkRecordings() (found config.Problems) {
	found.Add(archiveFolderKey, cmp.Or(p.archiveVanished(), p.archiveLeftBehind()))
	return found
}

// archiveVanished returns an error if the folder has held the archive and no longer does. An empty one would start in its place, fill
// the wrong disk, and report to the API that all recordings are gone.
func (p *layout) archiveVanished() error {
	folder := p.ownArchiveFolder()
	if noted, _ := p.folder.Read(state.ArchiveNote); folder == "" || noted != folder { // there may be no note
		return nil
	}
	if _, err := os.Stat(filepath.Join(folder, archiveMarker)); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return fmt.Errorf("the recordings are no longer in %s: mount its disk. To start an empty archive there, delete %s", folder, p.folder.Path(state.ArchiveNote))
}

// archiveLeftBehind returns an error if the archive has recordings in the folder where it has last run, and the settings choose
// one that is no copy of that.
func (p *layout) archiveLeftBehind() error {
	last := p.folder.LastArchiveFolder()
	if last == "" || p.member != nil {
		return nil
	}
	next := p.archiveFolder()
	if state.ArchiveID(last) == state.ArchiveID(next) || !hasRecordings(last) {
		return nil
	}
	return fmt.Errorf("the recordings are in %s, and not in %s: stop the service, copy them with 'cp -a %[1]s/. %[2]s', and start it. To go on without them, delete %s",
		last, next, p.folder.Path(state.ArchiveNote))
}

// hasRecordings reports whether an archive has the folder of a broadcast, whose name has neither a dot nor the plus of lost+found.
func hasRecordings(folder string) bool {
	entries, _ := os.ReadDir(folder) // it may be gone
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.IsDir() && !strings.ContainsAny(e.Name(), ".+") })
}

// noteArchive remembers the folder of recordings once the archive has opened it.
func (m *machine) noteArchive(ctx context.Context) {
	p := m.current()
	if _, err := os.Stat(filepath.Join(p.archiveFolder(), archiveMarker)); p.member != nil || err != nil {
		return
	}
	noted := m.folder.Write(state.ArchiveNote, cmp.Or(p.ownArchiveFolder(), defaultArchiveFolder))
	if err := errors.Join(noted, m.replaceArchive(ctx, state.ArchiveID(p.archiveFolder()))); err != nil && ctx.Err() == nil {
		m.say("Warning: %v.", err)
	}
}

// replaceArchive notes the identity of the archive. If this server has had another, it makes the API drop that one's recordings,
// which would stay listed, and in part as live. After an error the next start or reload tries again.
func (m *machine) replaceArchive(ctx context.Context, id string) error {
	if id == "" { // the archive is still waiting for its bucket
		return nil
	}
	if earlier, _ := m.folder.Read(archiveIDNote); earlier != "" && earlier != id { // there may be no note
		api, err := m.folder.API()
		if err == nil {
			err = api.ForgetService(ctx, earlier, true)
		}
		if err != nil && statusOf(err) != http.StatusNotFound {
			return fmt.Errorf("the API still lists the recordings of the earlier folder: %w", err)
		}
	}
	return m.folder.Write(archiveIDNote, id)
}
