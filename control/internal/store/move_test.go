package store

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/internal/storelock"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func openForMove(t *testing.T, at string) *Store {
	t.Helper()
	s, err := Open(at)
	must(t, err)
	t.Cleanup(func() { _ = s.Close() }) // some tests have closed it
	return s
}

// sortedRows returns the rows of a backup without the revisions, which a move raises.
func sortedRows(t *testing.T, s *Store) []string {
	t.Helper()
	var backup bytes.Buffer
	must(t, s.Backup(t.Context(), time.Time{}, &backup))
	lines := slices.DeleteFunc(strings.Split(backup.String(), "\n"), func(line string) bool {
		return !strings.HasPrefix(line, `{"table"`) || strings.HasPrefix(line, `{"table":"revisions"`)
	})
	slices.Sort(lines)
	return lines
}

// releasedFile returns an SQLite file of a release, with a row in each table and a note, and its rows.
func releasedFile(t *testing.T) (file string, want []string) {
	t.Helper()
	backup, err := os.ReadFile("testdata/schema-23/backup.jsonl")
	must(t, err)
	file = filepath.Join(t.TempDir(), "control.db")
	s := openForMove(t, file)
	must(t, s.Restore(t.Context(), time.Unix(1, 0), bytes.NewReader(backup)))
	must(t, s.SetNote(t.Context(), time.Now(), "mine", "kept"))
	want = sortedRows(t, s)
	must(t, s.Close())
	return file, want
}

func expectMoved(t *testing.T, file string, to *Store, want []string) {
	t.Helper()
	must(t, to.Import(t.Context(), file))
	if diff := cmp.Diff(want, sortedRows(t, to)); diff != "" {
		t.Errorf("rows (-file +database):\n%s", diff)
	}
	if note, err := to.Note(t.Context(), "mine"); note != "kept" {
		t.Errorf("the note is %q: %v", note, err)
	}
	if at, err := to.Restored(t.Context()); at.Unix() != 1 {
		t.Errorf("the move counts as a restore at %v, which ends tokens: %v", at, err)
	}
	if RefuseMoved(file) == nil || fileExists(file+movingSuffix) {
		t.Error("the file is still in use")
	}
	if diff := cmp.Diff(want, sortedRows(t, openForMove(t, file+movedSuffix))); diff != "" {
		t.Errorf("rows of the file (-before +after):\n%s", diff)
	}
}

func TestImport(t *testing.T) {
	testtool.Slow(t)
	postgres := testpostgres.Start(t)
	t.Run("twice", func(t *testing.T) {
		file, want := releasedFile(t)
		to := openForMove(t, postgres.Database())
		expectMoved(t, file, to, want)
		expectMoved(t, file, to, want)
	})
	t.Run("interrupted after the copy", func(t *testing.T) {
		file, want := releasedFile(t)
		to := openForMove(t, postgres.Database())
		must(t, copyOnce(t.Context(), file, to))
		expectMoved(t, file, to, want)
	})
	t.Run("the file was served after the copy", func(t *testing.T) {
		file, _ := releasedFile(t)
		to := openForMove(t, postgres.Database())
		must(t, errors.Join(copyOnce(t.Context(), file, to), CancelMove(file)))
		if err := to.Import(t.Context(), file); err == nil || !fileExists(file) {
			t.Errorf("an outdated copy has become the store: %v", err)
		}
	})
	t.Run("the file is being served", func(t *testing.T) {
		file, _ := releasedFile(t)
		lock, err := storelock.Take(t.Context(), file)
		must(t, err)
		defer func() { must(t, lock.Close()) }()
		if err := openForMove(t, postgres.Database()).Import(t.Context(), file); !errors.Is(err, storelock.ErrInUse) {
			t.Errorf("got %v", err)
		}
	})
}
