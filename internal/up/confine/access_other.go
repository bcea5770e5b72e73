//go:build !linux

package confine

import (
	"errors"
	"io/fs"
	"os"
)

// Owner returns the user of this process, since this system cannot judge files for another.
func Owner(string) User { return Self() }

// access finds out only whether this process can read the path.
func (User) access(path string, _ bool) error {
	f, err := os.Open(path)
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return failed.Err
	}
	return f.Close()
}
