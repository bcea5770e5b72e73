package fsutil

import (
	"errors"
	"os"
	"syscall"
)

// IsFull reports whether an error means that a disk or a quota has no room.
func IsFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// overwrite replaces the content of a file within the blocks that it has, which most file systems allow when they are full.
func overwrite(name string, content []byte, o Options) error {
	f, err := o.fileSystem().OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	if _, err = f.Write(content); err == nil {
		err = f.Truncate(int64(len(content)))
	}
	return errors.Join(err, f.Close())
}
