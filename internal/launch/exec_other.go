//go:build !unix

package launch

import (
	"errors"
	"os"
)

// Exec does not exist on this system.
func Exec(string, []string, func(inherit func(*os.File) int) ([]string, error)) error {
	return errors.ErrUnsupported
}

// Inherited returns nil, since [Exec] does not exist on this system.
func Inherited(int, string) *os.File { return nil }
