package meter

import (
	"os"
	"path/filepath"
	"testing"
)

// TestReplaceSaysWhy: the error is the same each time, and names the right file.
func TestReplaceSaysWhy(t *testing.T) {
	dir := t.TempDir()
	taken := filepath.Join(dir, "taken.json")
	if err := os.MkdirAll(filepath.Join(taken, "x"), 0o700); err != nil {
		t.Fatal(err)
	}
	link := filepath.Join(dir, "link.json")
	if err := os.Symlink(taken, link); err != nil {
		t.Fatal(err)
	}
	for name, why := range map[string]string{
		filepath.Join(dir, "none", "scope.json"): "no such file or directory",
		taken:                                    "file exists",
		link:                                     "file exists",
	} {
		for range 2 {
			err := writeFile(name, []byte("x"), 0o600)
			if want := "write " + name + ": " + why; err == nil || err.Error() != want {
				t.Errorf("error %v, want %s", err, want)
			}
		}
	}
}
