//go:build unix

package diskspace

import (
	"io/fs"
	"syscall"
)

// Of measures the file system that has a path.
func Of(path string) (Space, error) {
	var st syscall.Statfs_t
	if err := syscall.Statfs(path, &st); err != nil {
		return Space{}, &fs.PathError{Op: "statfs", Path: path, Err: err}
	}
	space := Space{Free: st.Bavail * uint64(st.Bsize), Size: st.Blocks * uint64(st.Bsize)}
	if st.Files > 0 && st.Ffree == 0 { // a file system without a fixed number of inodes reports 0 for both
		space.Free = 0
	}
	return space, nil
}

// Same reports whether two paths are known to be on one file system.
func Same(a, b string) bool {
	var first, second syscall.Stat_t
	return syscall.Stat(a, &first) == nil && syscall.Stat(b, &second) == nil && first.Dev == second.Dev
}
