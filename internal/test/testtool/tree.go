package testtool

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// root is the folder of go.mod, found before any test changes the working directory.
var root = func() string {
	dir, _ := os.Getwd() // without one, every path from Root fails to open
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			break
		}
	}
	return dir
}()

// Root returns the absolute path of a file or folder of the repository.
func Root(elem ...string) string { return filepath.Join(append([]string{root}, elem...)...) }

// DependOnTree makes any change in the repository invalidate the cached result of this package's tests. Tests call it
// when another process reads our files or was built from them, which "go test" cannot see. It does see the folders
// that the test itself opens, and hashes the size and time of their entries (cmd/go/internal/test, hashOpen).
func DependOnTree(t testing.TB) {
	t.Helper()
	if err := openFolders(); err != nil {
		t.Fatal(err)
	}
}

var openFolders = sync.OnceValue(func() error {
	return filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if os.IsNotExist(err) { // removed during the walk
			return nil
		}
		if err == nil && d.IsDir() && path != root && (strings.HasPrefix(d.Name(), ".") || d.Name() == "node_modules" || d.Name() == "target") {
			return fs.SkipDir
		}
		return err
	})
})
