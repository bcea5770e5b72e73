//go:build !unix

package diskspace

import "errors"

// Of measures the file system that has a path.
func Of(string) (Space, error) { return Space{}, errors.ErrUnsupported }

// Same reports whether two paths are known to be on one file system.
func Same(_, _ string) bool { return false }
