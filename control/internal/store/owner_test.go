//go:build unix

package store

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// What an operator restores as root is read by a service that is somebody else.
func TestFileBelongsToTheFoldersOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		testtool.Missing(t, "root", "run this test as root")
	}
	dir := t.TempDir()
	if err := os.Chown(dir, 4443, 4444); err != nil {
		t.Fatal(err)
	}
	open(t, filepath.Join(dir, "db"))
	files, err := os.ReadDir(dir)
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files { // SQLite's own, too
		info, err := file.Info()
		if err != nil {
			t.Fatal(err)
		}
		if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 4443 || owner.Gid != 4444 {
			t.Errorf("%s belongs to %d:%d, want 4443:4444", file.Name(), owner.Uid, owner.Gid)
		}
	}
}
