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
