package testtool

import (
	"io/fs"
	"os"
	"path/filepath"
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

// Generated reports whether a folder, named from the repository's root, is hidden or has what was installed or built.
func Generated(folder string) bool {
	name := filepath.Base(folder)
	return name[0] == '.' || name == "node_modules" || name == "__pycache__" ||
		folder == "bin" || folder == "dist" || folder == "interop/moqtail/target" || folder == "interop/moqnet/target"
}

// DependOn names files and folders of the repository that another process reads for the test, or was built from; "." is all
// of it. A change in them then invalidates the cached result of the package's tests. "go test" sees only what the test itself
// opens, and hashes the size and time of a folder's entries (cmd/go/internal/test, hashOpen). The suite "cache" finds what is missing.
func DependOn(t testing.TB, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if _, done := opened.LoadOrStore(path, true); done {
			continue
		}
		err := fs.WalkDir(os.DirFS(root), path, func(name string, d fs.DirEntry, err error) error {
			switch {
			case name == path:
				return err
			case os.IsNotExist(err): // removed during the walk
				return nil
			case err == nil && d.IsDir() && Generated(name):
				return fs.SkipDir
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// opened has the paths that [DependOn] has walked.
var opened sync.Map
