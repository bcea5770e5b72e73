//go:build unix

package backup

import (
	"io/fs"
	"os"
	"syscall"
)

// handOver gives the content to the owner of the folder, if this process is root's.
func (t *target) handOver() error {
	info, err := t.root.Stat(".")
	if err != nil || os.Geteuid() != 0 {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	return t.walk(func(name string, _ fs.DirEntry) error { return t.root.Lchown(name, int(owner.Uid), int(owner.Gid)) })
}
