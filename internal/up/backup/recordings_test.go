package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/up/state"
)

// With the archive's identity, a restored server would start while its bucket is down, and report that its recordings are gone.
func TestIdentityOfAnArchiveStaysInItsBucket(t *testing.T) {
	for file, want := range map[string][]string{
		"":                            {"recordings/archive.format", "recordings/archive.id"},
		"archive.s3.url = 's3://one'": nil,
	} {
		folder := state.Folder(t.TempDir())
		writeFiles(t, string(folder), map[string]string{
			state.SettingsFile: file, "recordings/archive.format": "moqmesh archive 1", "recordings/archive.id": "one",
		})
		values, err := folder.Settings(state.Record{})
		if err != nil {
			t.Fatal(err)
		}
		var backup bytes.Buffer
		c := &creation{settings: settings{folder, state.Record{}, values}, out: newWriter(&backup)}
		c.Store = "sqlite"
		if err := errors.Join(c.addRecordings(t.Context()), c.out.finish()); err != nil {
			t.Fatal(err)
		}
		if got := entries(t, &backup); !slices.Equal(got, want) {
			t.Errorf("with the settings %q, the backup has %q, want %q", file, got, want)
		}
	}
}

// entries returns the names in a backup.
func entries(t *testing.T, backup io.Reader) (names []string) {
	t.Helper()
	unpacked, err := gzip.NewReader(backup)
	if err != nil {
		t.Fatal(err)
	}
	for files := tar.NewReader(unpacked); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return names
		} else if err != nil {
			t.Fatal(err)
		}
		names = append(names, header.Name)
	}
}

func TestBackupRefusesToMissTheRecordings(t *testing.T) {
	for name, test := range map[string]struct {
		files   map[string]string
		refused bool
	}{
		"the archive has never run": {map[string]string{state.SettingsFile: ""}, false},
		"it has":                    {map[string]string{state.ArchiveNote: "recordings", "recordings/archive.id": "one"}, false},
		"its folder is gone":        {map[string]string{state.ArchiveNote: "recordings"}, true},
		"its disk is not mounted":   {map[string]string{state.ArchiveNote: "recordings", "recordings/README": ""}, true},
	} {
		folder := state.Folder(t.TempDir())
		writeFiles(t, string(folder), test.files)
		values, err := folder.Settings(state.Record{})
		if err != nil {
			t.Fatal(err)
		}
		c := &creation{options: Options{Folder: folder}, settings: settings{folder, state.Record{}, values}, out: newWriter(io.Discard)}
		c.Store, c.Recordings = sqlite, true
		if err := c.addRecordings(t.Context()); (err != nil) != test.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}
