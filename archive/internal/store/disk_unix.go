//go:build unix

package store

import (
	"os"
	"syscall"
)

// diskSpace returns the bytes that a user other than root can still write to the file system of f, and its size.
func diskSpace(f *os.File) (free, total int64, err error) {
	var st syscall.Statfs_t
	if err := syscall.Fstatfs(int(f.Fd()), &st); err != nil {
		return 0, 0, os.NewSyscallError("fstatfs", err)
	}
	return int64(st.Bavail * uint64(st.Bsize)), int64(st.Blocks * uint64(st.Bsize)), nil
}

// inodeOf returns the number of a file, which a copy does not share; 0 = unknown.
func inodeOf(f *os.File) uint64 {
	var st syscall.Stat_t
	_ = syscall.Fstat(int(f.Fd()), &st)
	return st.Ino
}
