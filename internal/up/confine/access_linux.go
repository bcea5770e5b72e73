package confine

import (
	"errors"
	"os"
	"runtime"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// Owner returns the user who owns a file, or else the user of this process.
func Owner(path string) User {
	var info syscall.Stat_t
	if syscall.Stat(path, &info) != nil {
		return Self()
	}
	return FindUser(strconv.FormatUint(uint64(info.Uid), 10))
}

// access asks the kernel, so that ACLs count too. Only root can ask for another user; others get the answer for themselves.
func (u User) access(path string, write bool) error {
	result := make(chan error)
	go func() {
		if os.Geteuid() == 0 && u.uid != 0 {
			// These calls change only this thread (setfsuid(2)). It stays locked, and so ends with the goroutine.
			runtime.LockOSThread()
			if err := errors.Join(unix.Setgroups(u.groups), unix.Setfsgid(u.groups[0]), unix.Setfsuid(u.uid)); err != nil {
				result <- err
				return
			}
		}
		if write {
			result <- unix.Faccessat(unix.AT_FDCWD, path, unix.W_OK|unix.X_OK, unix.AT_EACCESS)
		} else {
			result <- unix.Faccessat(unix.AT_FDCWD, path, unix.R_OK, unix.AT_EACCESS)
		}
	}()
	return <-result
}
