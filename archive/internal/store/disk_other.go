//go:build !unix

package store

import (
	"errors"
	"os"
)

func diskSpace(*os.File) (free, total int64, err error) { return 0, 0, errors.ErrUnsupported }

func inodeOf(*os.File) uint64 { return 0 }
