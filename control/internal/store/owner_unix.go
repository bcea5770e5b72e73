//go:build unix

package store

import (
	"os"
	"path/filepath"
	"syscall"
)

// matchFolderOwner gives f the owner of its directory, if we are root.
func matchFolderOwner(f *os.File) error {
	if os.Geteuid() != 0 {
		return nil
	}
	folder, err := os.Stat(filepath.Dir(f.Name()))
	if err != nil {
		return err
	}
	owner := folder.Sys().(*syscall.Stat_t)
	return f.Chown(int(owner.Uid), int(owner.Gid))
}
