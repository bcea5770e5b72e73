//go:build !unix

package store

import "os"

func matchFolderOwner(*os.File) error { return nil }
