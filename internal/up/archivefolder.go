package up

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/up/confine"
)

const (
	archiveFolderKey = "archive.folder"
	// archiveNote names the folder outside the state folder in which the archive has last run. It is not in backups, since a
	// restored server may well lack that disk.
	archiveNote = "run/archive-folder"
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

// checkArchive refuses a folder for recordings that has vanished, or that this process cannot write to.
func (p *layout) checkArchive() (found config.Problems) {
	if folder := p.ownArchiveFolder(); folder != "" {
		found.Add(archiveFolderKey, cmp.Or(p.archiveVanished(), confine.Self().Check(folder, true)))
	}
	return found
}

// archiveVanished returns an error if the folder has held the archive and no longer does. An empty one would start in its place, fill
// the wrong disk, and report to the API that all recordings are gone.
func (p *layout) archiveVanished() error {
	folder := p.ownArchiveFolder()
	if noted, _ := p.folder.Read(archiveNote); folder == "" || noted != folder { // there may be no note
		return nil
	}
	if _, err := os.Stat(filepath.Join(folder, archiveMarker)); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return fmt.Errorf("the recordings are no longer in %s: mount its disk. To start an empty archive there, delete %s", folder, p.folder.Path(archiveNote))
}

// noteArchive remembers the folder of recordings once the archive has opened it.
func (m *machine) noteArchive() {
	folder := m.current().ownArchiveFolder()
	if _, err := os.Stat(filepath.Join(folder, archiveMarker)); folder == "" || err != nil {
		return
	}
	if err := m.folder.Write(archiveNote, folder); err != nil {
		m.say("Warning: %v.", err)
	}
}
