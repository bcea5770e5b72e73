//go:build e2e

package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/tests3"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/up"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// releasedState is what testdata/compat/record-state notes about a server.
type releasedState struct {
	Summary   any            `json:"summary"`
	StreamKey string         `json:"stream_key"`
	Responses map[string]any `json:"responses"` // the API's responses to the first account, by path
}

// TestReleasedStateFolders starts "moqmesh up" on the folder of each release: as it is, restored from today's backup and from
// the release's own, and moved to PostgreSQL, in the long form also to a bucket. It keeps its settings, keys, usage and recordings.
func TestReleasedStateFolders(t *testing.T) {
	t.Parallel()
	archives, err := filepath.Glob(filepath.Join(promised, "state-*", "folder.tar.gz"))
	if err != nil || len(archives) == 0 {
		t.Fatalf("state folders of releases: %q, %v", archives, err)
	}
	for _, archive := range archives {
		dir := filepath.Dir(archive)
		ways := map[string]func(*testing.T, string) string{
			"as it is": func(_ *testing.T, folder string) string { return folder },
			"restored": func(t *testing.T, folder string) string { return throughBackup(t, folder) },
			"moved":    moveAndRestore,
		}
		if filepath.Base(dir) != "state-a85475f" { // which had no backups
			ways["its backup"] = func(t *testing.T, _ string) string { return restore(t, filepath.Join(dir, "backup.tar.gz")) }
		}
		for way, prepare := range ways {
			t.Run(filepath.Base(dir)+"/"+way, func(t *testing.T) {
				folder := t.TempDir()
				testproc.Run(t, "tar", exec.Command(testproc.Tool(t, "tar"), "-xzf", archive, "-C", folder))
				secrets := readSecrets(t, folder)
				folder = prepare(t, folder)
				expectReleasedState(t, golden.JSON[releasedState](t, filepath.Join(dir, "expected.json")), startUp(t, folder, way != "as it is"))
				now := readSecrets(t, folder)
				for name, content := range secrets {
					if now[name] != content {
						t.Errorf("secrets/%s has changed", name)
					}
				}
			})
		}
	}
}

func readSecrets(t *testing.T, folder string) map[string]string {
	files, _ := filepath.Glob(filepath.Join(folder, "secrets", "*"))
	secrets := make(map[string]string)
	for _, file := range files {
		secrets[filepath.Base(file)] = golden.Read(t, file)
	}
	return secrets
}

func runOnFolder(t *testing.T, folder string, args ...string) {
	t.Helper()
	testproc.Run(t, args[0], exec.Command(testproc.Program(t, "moqmesh"), append(args, "--state", folder)...))
}

// throughBackup returns a new folder with the content of one that it deletes.
func throughBackup(t *testing.T, folder string, restoreFlags ...string) (restored string) {
	file := filepath.Join(t.TempDir(), "backup.tar.gz")
	runOnFolder(t, folder, "backup", file, "--recordings")
	if err := os.RemoveAll(folder); err != nil {
		t.Fatal(err)
	}
	return restore(t, file, restoreFlags...)
}

// restore returns a new folder with the content of a backup.
func restore(t *testing.T, file string, flags ...string) (folder string) {
	folder = filepath.Join(t.TempDir(), "restored")
	runOnFolder(t, folder, append([]string{"restore", file}, flags...)...)
	return folder
}

// moveAndRestore moves a stopped server. It then restores it twice: beside its database, and into an empty one.
func moveAndRestore(t *testing.T, folder string) string {
	postgres := testpostgres.Start(t)
	move := []string{"move", "--postgres", postgres.Database()}
	if testtool.Long { // an S3 server takes long to start
		move = append(move, "--s3-url", tests3.Start(t).URL("moved"), "--s3-access-key", tests3.AccessKey, "--s3-secret-key", tests3.SecretKey)
	}
	runOnFolder(t, folder, move...)
	if state.Folder(folder).Has(state.Store) {
		t.Error("the store is still in the folder")
	}
	return throughBackup(t, throughBackup(t, folder), "--postgres", postgres.Database())
}

// expectReleasedState compares a running server, whose summary is in a file, with what its release has answered.
func expectReleasedState(t *testing.T, then releasedState, output string) {
	if diff := cmp.Diff(then.Summary, golden.JSON[any](t, output), golden.AddedFields); diff != "" {
		t.Errorf("the summary (-then +now):\n%s", diff)
	}
	server := golden.JSON[up.Summary](t, output)
	if server.Ingest.SRT != "" {
		t.Error("SRT is on, although the first start turned it off with a flag")
	}
	base, err := url.Parse(server.API)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range then.Responses {
		curl := exec.Command(testproc.Tool(t, "curl"), "-fsS", "--oauth2-bearer", server.AccountKey, base.Host+path)
		var got any
		if err := json.Unmarshal(testproc.Run(t, "curl", curl), &got); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got, golden.AddedFields); diff != "" {
			t.Errorf("GET %s (-then +now):\n%s", path, diff)
		}
	}
	encoder := &controlapi.Client{Base: base, Key: then.StreamKey}
	if _, err := encoder.Post(t.Context(), "/v1/tokens/ingest", []byte("{}"), testproc.Timeout); err != nil {
		t.Errorf("the stream key: %v", err)
	}
	account := &controlapi.Client{Base: base, Key: server.AccountKey}
	recordings, err := account.Recordings(t.Context(), "", server.Stream)
	if err != nil || len(recordings) == 0 {
		t.Fatalf("recordings: %v, %v; want some", recordings, err)
	}
	for _, r := range recordings {
		awaitClip(t, account, r.ID)
	}
}

// startUp runs "moqmesh up" on a state folder, and returns the file with its summary.
func startUp(t *testing.T, folder string, restored bool) (output string) {
	t.Helper()
	server, output := testproc.ToFile(t, "up", exec.Command(testproc.Program(t, "moqmesh"), "up", "--json",
		"--state", folder, "--port", testproc.FreePort(t), "--rtmp-port", testproc.FreePort(t)))
	if restored {
		testproc.ConfirmRestore(t, folder)
	}
	printed := func(context.Context) bool { return json.Valid([]byte(golden.Read(t, output))) }
	if err := server.Await(t.Context(), testproc.Timeout, printed); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { testproc.Terminate(t, server) })
	return output
}

// awaitClip waits until a recording can be downloaded with video and audio.
func awaitClip(t *testing.T, api *controlapi.Client, recording string) {
	t.Helper()
	path := "/v1/recordings/" + recording + "/clip"
	testproc.Eventually(t, "a clip", func() error {
		var clip struct{ URL string }
		if _, err := api.Change(t.Context(), "POST", path, controlapi.Fields{}, &clip); err != nil {
			return err
		}
		mp4, err := download(clip.URL)
		if err != nil {
			return err
		}
		for _, box := range []string{"avcC", "mp4a", "mdat"} {
			if !bytes.Contains(mp4, []byte(box)) {
				return fmt.Errorf("it has no %s box", box)
			}
		}
		return nil
	})
}

// TestPromisedUpSettings checks the keys of up.toml and their variables, which the help text does not list.
func TestPromisedUpSettings(t *testing.T) {
	var names []string
	for _, key := range up.Schema.Keys() {
		names = append(names, "key "+key.Name)
		if key.Env != "" {
			names = append(names, "env "+key.Env)
		}
	}
	kept(t, "up-settings.txt", names)
}
