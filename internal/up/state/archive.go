package state

import (
	"os"
	"path/filepath"
	"strings"
)

// ArchiveIDFile has the identity of an archive, in the archive's folder.
const ArchiveIDFile = "archive.id"

// ArchiveID returns the identity of the archive in a folder; "" = there is none.
func ArchiveID(dir string) string {
	id, _ := os.ReadFile(filepath.Join(dir, ArchiveIDFile))
	return strings.TrimSpace(string(id))
}

// ArchiveNote names the folder in which the archive has last run; a relative path begins at the state folder. The note is not in
// backups, since a restored server may well lack that disk.
const ArchiveNote = "run/archive-folder"

// LastArchiveFolder returns the absolute path of the folder in which the archive has last run; "" = none is known.
func (f Folder) LastArchiveFolder() string {
	last, _ := f.Read(ArchiveNote) // there may be no note
	if last == "" || filepath.IsAbs(last) {
		return last
	}
	return f.Path(last)
}
