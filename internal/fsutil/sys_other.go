//go:build !unix

package fsutil

import (
	"errors"
	"io/fs"
	"os"
)

// TryLock returns [errors.ErrUnsupported]: this system has no flock(2).
func TryLock(*os.File, LockKind) error { return errors.ErrUnsupported }

func copyOwner(*os.File, fs.FileInfo) {}
