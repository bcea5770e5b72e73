//go:build unix

package fsutil

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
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
			err := WriteFile(name, []byte("x"), Options{Mode: 0o600, Preserve: true})
			if want := "write " + name + ": " + why; err == nil || err.Error() != want {
				t.Errorf("error %v, want %s", err, want)
			}
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantFiles compares the working directory with lines of name, mode and content.
func wantFiles(t *testing.T, want ...string) {
	t.Helper()
	entries, err := os.ReadDir(".")
	must(t, err)
	var got []string
	for _, e := range entries {
		info, err := os.Stat(e.Name())
		must(t, err)
		content, err := os.ReadFile(e.Name())
		must(t, err)
		got = append(got, fmt.Sprintf("%s %o %s", e.Name(), info.Mode(), content))
	}
	if !slices.Equal(got, want) {
		t.Errorf("files = %q, want %q", got, want)
	}
}

func TestSyncsFileThenFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	root, err := os.OpenRoot(".")
	must(t, err)
	t.Cleanup(func() { must(t, root.Close()) })
	for _, root := range []*os.Root{nil, root} {
		must(t, os.WriteFile("a", []byte("old"), 0o600))
		must(t, os.WriteFile("a.tmp", []byte("left by a crash"), 0o600))
		var synced []string
		record := func(f *os.File) error {
			visible, err := os.ReadFile("a")
			synced = append(synced, filepath.Base(f.Name())+" "+string(visible))
			return err
		}
		must(t, WriteFile("a", []byte("new"), Options{Mode: 0o600, TempSuffix: ".tmp", Root: root, Sync: record}))
		if want := []string{"a.tmp old", ". new"}; !slices.Equal(synced, want) {
			t.Errorf("synced %q, want %q", synced, want)
		}
		wantFiles(t, "a 600 new")
	}
	if err := WriteFile("../a", nil, Options{Root: root}); err == nil {
		t.Error("wrote a file outside the root")
	}
}

func TestFailureKeepsOldContent(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, WriteFile("a", []byte("old"), Options{Mode: 0o600}))
	err := WriteFile("a", []byte("new"), Options{Mode: 0o600, Sync: func(*os.File) error { return syscall.ENOSPC }})
	if !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("WriteFile = %v, want ENOSPC", err)
	}
	wantFiles(t, "a 600 old")
}

func TestPreserve(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, WriteFile("a", []byte("1"), Options{Mode: 0o666, Preserve: true}))
	must(t, os.Symlink("a", "link"))
	must(t, WriteFile("link", []byte("2"), Options{Mode: 0o600, Preserve: true}))
	wantFiles(t, "a 666 2", "link 666 2")
	must(t, WriteFile("link", []byte("3"), Options{Mode: 0o600}))
	wantFiles(t, "a 666 2", "link 600 3")
}

func TestExclusive(t *testing.T) {
	t.Chdir(t.TempDir())
	o := Options{Mode: 0o600, Exclusive: true, TempSuffix: ".part"}
	refused := func() {
		t.Helper()
		if err := WriteFile("a", []byte("second"), o); !errors.Is(err, os.ErrExist) {
			t.Errorf("WriteFile = %v, want ErrExist", err)
		}
	}
	f, err := Create("a", o)
	must(t, err)
	defer f.Discard()
	_, err = f.WriteString("first")
	must(t, err)
	refused()
	must(t, f.Commit())
	refused()
	wantFiles(t, "a 600 first")
}
