package fsutil

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// OpenRegular opens a regular file for reading, and refuses anything else. It does not block if a pipe takes the file's
// place at that moment: with O_NONBLOCK, opening one succeeds without a writer (fifo(7)).
func OpenRegular(name string) (*os.File, error) {
	check := func(info os.FileInfo, err error) error {
		if err == nil && !info.Mode().IsRegular() {
			return fmt.Errorf("%s: not a regular file", name)
		}
		return err
	}
	if err := check(os.Stat(name)); err != nil { // opening a device can have effects
		return nil, err
	}
	f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	if err := check(f.Stat()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
