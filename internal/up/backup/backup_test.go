package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/internal/usage/logposition"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// These tests use the folder of a joined relay, which has no store. test/up has those with a server.
const memberRecord = `{"format": 1, "member": {"api": "https://live.example.com/"}, "flags": {%s}}`

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

// readFiles returns the files in a folder, without the locks.
func readFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := make(map[string]string)
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || strings.HasSuffix(name, ".lock") {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		files[name] = string(content)
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return files
}

func create(t *testing.T, dir string) ([]byte, Result) {
	t.Helper()
	var file bytes.Buffer
	made, err := Create(t.Context(), Options{Folder: state.Folder(dir)}, &file)
	if err != nil {
		t.Fatal(err)
	}
	return file.Bytes(), made
}

func restore(t *testing.T, dir string, from io.Reader) (Result, error) {
	return Restore(t.Context(), RestoreOptions{Folder: state.Folder(dir)}, from)
}

func smallBackup(t *testing.T) []byte {
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"state.json": fmt.Sprintf(memberRecord, ""), "secrets/member.key": "mk_1\n"})
	file, _ := create(t, dir)
	return file
}

func TestRestoreElsewhere(t *testing.T) {
	old, etc, now := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "new")
	paths := strings.NewReplacer("OLD", old, "ETC", etc, "NOW", now)
	writeFiles(t, etc, map[string]string{
		"gone.pem": "gone", "kept.pem": "first", "large.mmdb": strings.Repeat("x", 5<<20), "acme/account.key": "acme",
		"up.toml": paths.Replace("# mine\n[relay]\na = 'OLD/my/inside.key' # why\nb = ['ETC/kept.pem']\nc = 'ETC/large.mmdb'\nd = '/a/secret'\n"),
	})
	writeFiles(t, old, map[string]string{
		"state.json":         paths.Replace(fmt.Sprintf(memberRecord, `"config": "ETC/up.toml", "tls-cert": "ETC/gone.pem", "acme-folder": "ETC/acme"`)),
		"secrets/member.key": "mk_1", "my/inside.key": "inside", "logs/relay.log": "log", "earlier.tar.gz": "backup",
	})
	file, made := create(t, old)
	if len(made.Notes) != 1 || !strings.Contains(made.Notes[0], "large.mmdb, which relay.c names") {
		t.Errorf("the backup's notes: %q", made.Notes)
	}
	if err := os.RemoveAll(etc); err != nil {
		t.Fatal(err)
	}
	writeFiles(t, etc, map[string]string{"kept.pem": "renewed"})

	restored, err := restore(t, now, bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	record, err := state.Folder(now).Load()
	wantFlags := map[string]string{"tls-cert": paths.Replace("NOW/filesETC/gone.pem"), "acme-folder": now + "/acme"}
	if diff := cmp.Diff(wantFlags, record.Flags); diff != "" || err != nil {
		t.Errorf("flags (-want +got): %s%v", diff, err)
	}
	got := readFiles(t, now)
	delete(got, "state.json")
	want := map[string]string{
		"secrets/member.key": "mk_1", "my/inside.key": "inside", "acme/account.key": "acme",
		"files" + etc + "/gone.pem": "gone", "files" + etc + "/kept.pem": "first",
		"up.toml": paths.Replace("# mine\n[relay]\na = \"NOW/my/inside.key\" # why\nb = ['ETC/kept.pem']\nc = 'ETC/large.mmdb'\nd = '/a/secret'\n"),
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("files (-want +got):\n%s", diff)
	}
	for _, want := range []string{"gone.pem is missing", "kept.pem stays in use, although it differs", "settings are now in"} {
		if !strings.Contains(strings.Join(restored.Notes, "\n"), want) {
			t.Errorf("the notes %q lack %q", restored.Notes, want)
		}
	}
	if diff := cmp.Diff(map[string]string{"kept.pem": "renewed"}, readFiles(t, etc)); diff != "" {
		t.Errorf("outside the folder (-want +got):\n%s", diff)
	}
}

func TestUploadedLogsAreLeftOut(t *testing.T) {
	old, now := t.TempDir(), t.TempDir()
	want := map[string]string{
		"usage/relay.jsonl": "newest\n", "usage/relay.jsonl.1": "in progress\n",
		"usage/relay.jsonl.offset": `{"file": "` + logposition.Identity(strings.NewReader("in progress\n")) + `", "offset": 0}`,
		"usage/hls.jsonl":          "newer\n", "usage/hls.jsonl.1": "never uploaded\n",
	}
	writeFiles(t, old, want)
	writeFiles(t, old, map[string]string{"state.json": fmt.Sprintf(memberRecord, ""), "usage/relay.jsonl.2": "uploaded\n"})
	file, _ := create(t, old)
	if _, err := restore(t, now, bytes.NewReader(file)); err != nil {
		t.Fatal(err)
	}
	got := readFiles(t, now)
	delete(got, "state.json")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSessionsThatWereOpenAtTheBackupAreNoCrash(t *testing.T) {
	old, now := t.TempDir(), t.TempDir()
	writeFiles(t, old, map[string]string{"state.json": fmt.Sprintf(memberRecord, ""), "usage/relay.jsonl.open": `{"id":"r-1","sent_bytes":10}` + "\n"})
	file, _ := create(t, old)
	if _, err := restore(t, now, bytes.NewReader(file)); err != nil {
		t.Fatal(err)
	}
	log := new(testlog.Log)
	w, err := sessionlog.New(sessionlog.Config{File: filepath.Join(now, "usage/relay.jsonl"), Log: log.Logger()})
	if err != nil {
		t.Fatal(err)
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	w.Run(over)
	if got := readFiles(t, now)["usage/relay.jsonl"]; !strings.Contains(got, `"sent_bytes":10,`) || !strings.Contains(got, `"reason":"open_at_backup"`) {
		t.Errorf("the session is logged as %s", got)
	}
	if log.Count("ended abruptly") != 0 || log.Count("restored from a backup") != 1 {
		t.Errorf("the log is\n%s", log)
	}
}

// forge returns a gzipped tar file with a manifest, a record and one more entry.
func forge(t *testing.T, manifest string, last tar.Header) []byte {
	var file bytes.Buffer
	w := newWriter(&file)
	err := errors.Join(w.addBytes(manifestName, []byte(manifest)), w.addBytes("state/state.json", fmt.Appendf(nil, memberRecord, "")),
		w.entries.WriteHeader(&last), w.finish())
	if err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func TestRestoreRefuses(t *testing.T) {
	var otherArchive bytes.Buffer
	zip := gzip.NewWriter(&otherArchive)
	if err := errors.Join(tar.NewWriter(zip).WriteHeader(&tar.Header{Name: "state.json"}), zip.Close()); err != nil {
		t.Fatal(err)
	}
	flipped := smallBackup(t)
	flipped[len(flipped)-6] ^= 1
	const ours = `{"format": 1}`
	for name, c := range map[string]struct {
		file []byte
		want string
	}{
		"empty":            {nil, "not a file of"},
		"a store's backup": {[]byte(`{"moqmesh":"control store backup"}`), "not a file of"},
		"other archive":    {otherArchive.Bytes(), "not a file of"},
		"wrong checksum":   {flipped, "damaged"},
		"newer":            {forge(t, `{"format": 2, "created": 1}`, tar.Header{Name: "x"}), "use a newer program"},
		"parent":           {forge(t, ours, tar.Header{Name: "state/../../escaped"}), "has the entry"},
		"absolute":         {forge(t, ours, tar.Header{Name: "/escaped"}), "has the entry"},
		"link":             {forge(t, ours, tar.Header{Name: "state/up.toml", Typeflag: tar.TypeSymlink, Linkname: "../escaped"}), "has the entry"},
		"twice":            {forge(t, ours, tar.Header{Name: "state/state.json"}), "exists"},
	} {
		parent := t.TempDir()
		_, err := restore(t, filepath.Join(parent, "state"), bytes.NewReader(c.file))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
		if left := readFiles(t, parent); len(left) > 0 {
			t.Errorf("%s has left %q", name, left)
		}
	}
}

func TestEveryTruncationIsRefused(t *testing.T) {
	file, dir := smallBackup(t), t.TempDir()
	for cut := 1; cut < len(file); cut += 1 + cut/12 {
		if _, err := restore(t, dir, bytes.NewReader(file[:len(file)-cut])); err == nil || len(readFiles(t, dir)) > 0 {
			t.Fatalf("without the last %d bytes: %v, and the folder has %q", cut, err, readFiles(t, dir))
		}
	}
	if _, err := restore(t, dir, iotest.OneByteReader(bytes.NewReader(file))); err != nil {
		t.Errorf("the whole file: %v", err)
	}
}

func TestRestoreWantsAnUnusedFolder(t *testing.T) {
	file, dir := smallBackup(t), t.TempDir()
	lock, err := state.Folder(dir).Lock(t.Context(), func() {})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := restore(t, dir, bytes.NewReader(file)); err == nil || !strings.Contains(err.Error(), "stop it") {
		t.Errorf("into a running folder: %v", err)
	}
	lock.Release()
	mine := map[string]string{"secrets/member.key": "another"}
	writeFiles(t, dir, mine)
	if _, err := restore(t, dir, bytes.NewReader(file)); err == nil || !strings.Contains(err.Error(), "move the folder away") || !cmp.Equal(mine, readFiles(t, dir)) {
		t.Errorf("into a folder with a file: %v, and it has %q", err, readFiles(t, dir))
	}

	writeFiles(t, dir, map[string]string{state.Restoring: "half a store"}) // as a kill leaves it
	if _, err := state.Folder(dir).Load(); err == nil {
		t.Error("a service can start from half a restore")
	}
	if _, err := restore(t, dir, bytes.NewReader(file)); err != nil || readFiles(t, dir)["secrets/member.key"] != "mk_1\n" {
		t.Errorf("after an interrupted restore: %v", err)
	}
}
