//go:build e2e

package up

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/tests3"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/token"
)

// lose ends a machine as a power cut does, and deletes its folder. It returns a machine with another, empty one.
func (m *upMachine) lose(t *testing.T) *upMachine {
	t.Helper()
	files, _ := filepath.Glob(m.dir + "/run/*.pid")
	m.Signal(syscall.SIGSTOP)
	for _, file := range files {
		var pid int
		if _, err := fmt.Sscan(golden.Read(t, file), &pid); err == nil && pid != m.PID() {
			_ = syscall.Kill(pid, syscall.SIGKILL) // awaitNoOrphans checks it
		}
	}
	m.Signal(syscall.SIGKILL)
	<-m.Exited
	m.awaitNoOrphans(t)
	if err := os.RemoveAll(m.dir); err != nil {
		t.Fatal(err)
	}
	return newUpMachine(t)
}

// confirmRestore returns once the relay has read a scope file with accounts.
func (m *upMachine) confirmRestore(t *testing.T) {
	t.Helper()
	testproc.ConfirmRestore(t, m.dir)
	folder := state.Folder(m.dir)
	_, address, _ := strings.Cut(golden.Read(t, m.dir+"/run/meter.toml"), "url = 'http://")
	address, _, _ = strings.Cut(address, "'")
	relay := admin.Client{URL: "http://" + address, Key: func() string { return strings.TrimSpace(golden.Read(t, folder.Path(state.AdminKey))) }}
	testproc.Eventually(t, "the relay knows the account", func() error {
		content, _ := os.ReadFile(folder.Path(state.ScopeFile("relay"))) // a missing file is not parsed
		file, err := token.ParseScopeFile(content)
		if err != nil {
			return err
		}
		if loaded, err := relay.State(t.Context()); len(file.Scopes) == 0 || loaded.ScopeRev < file.Rev {
			return cmp.Or(err, testproc.ErrNotYet)
		}
		return nil
	})
}

// awaitGrowth waits until a viewer has got more frames into its file.
func awaitGrowth(t *testing.T, frames string) {
	t.Helper()
	before := len(golden.Read(t, frames))
	testproc.Eventually(t, "the viewer gets frames", func() error {
		if len(golden.Read(t, frames)) == before {
			return testproc.ErrNotYet
		}
		return nil
	})
}

func TestBackupOnTheAir(t *testing.T) {
	t.Parallel()
	m, dir := newUpMachine(t), t.TempDir()
	settings, named := filepath.Join(dir, "mine.toml"), filepath.Join(dir, "cdn.secret")
	err := errors.Join(os.WriteFile(named, []byte("the-secret-of-the-cdn\n"), 0o600),
		os.WriteFile(settings, fmt.Appendf(nil, "[hls]\ncdn.secret_file = %q\n", named), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	m.start(t, append([]string{"up", "--config", settings}, m.ports...)...)
	first, encoder := m.Summary, m.stream(t)
	viewer, frames := testproc.ToFile(t, "viewer", m.watchAt(t, m.Relay))
	testproc.Run(t, "a session that ends", m.watchAt(t, m.Relay, "--count", "10"))
	recorded := m.awaitClip(t, 30)
	m.awaitClip(t, recorded+60) // the last two seconds may not be on the disk

	small := filepath.Join(t.TempDir(), "small.tar.gz")
	said := testproc.Start(t, "backup", m.command(t, "backup", "--recordings=false", small))
	said.Succeed(t)
	if info, err := os.Stat(small); err != nil || info.Mode() != 0o600 || !bytes.Contains(said.Tail(), []byte("Left out: the recordings")) {
		t.Errorf("the backup: %v, %v; it said %s", info, err, said.Tail())
	}
	whole := testproc.Run(t, "backup", m.command(t, "backup", "-"))
	m.fails(t, 1, "no backup is overwritten", "backup", small)
	m.fails(t, 1, "a service is running", "restore", small)
	awaitGrowth(t, frames)
	if !viewer.Running() || !encoder.Running() {
		t.Error("the backups have ended the viewer or the encoder")
	}

	m = m.lose(t)
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	restore := m.command(t, "restore", "-")
	restore.Stdin = bytes.NewReader(whole)
	testproc.Run(t, "restore", restore)
	if files, _ := filepath.Glob(filepath.Join(m.dir, state.ScopeFile("*"))); len(files) > 0 {
		t.Errorf("relays would start with %v, which knows of no later withdrawal", files)
	}
	m.launch(t, "up")
	testproc.Eventually(t, "the server says what it waits for", func() error {
		if !strings.Contains(golden.Read(t, m.LogPath), "will keep trying: the store was restored") {
			return testproc.ErrNotYet
		}
		return nil
	})
	m.confirmRestore(t)
	m.awaitSummary(t)
	if m.Ingest != first.Ingest || m.OperatorKey != first.OperatorKey || m.AccountKey != first.AccountKey {
		t.Errorf("before the loss %+v, and after it %+v", first, m.Summary)
	}
	testproc.Run(t, "verify", exec.Command(testproc.Program(t, "moqmesh-archive"), "verify", "--folder", m.dir+"/recordings"))
	m.awaitClip(t, recorded)
	m.awaitViewerSessions(t, 1)
	m.Watch = first.Watch
	encoder = m.stream(t)
	testproc.Run(t, "with the old link", m.watchAt(t, m.Relay, "--count", "10"))
	encoder.Stop()

	m = m.lose(t)
	if out := testproc.Run(t, "restore", m.command(t, "restore", small)); !bytes.Contains(out, []byte("has no recordings")) {
		t.Errorf("the restore said %s", out)
	}
	m.launch(t, "up")
	testproc.ConfirmRestore(t, m.dir)
	m.awaitSummary(t)
	testproc.Eventually(t, "the API lists no recordings that are gone", func() error {
		all, err := m.api(m.AccountKey).Recordings(t.Context(), "", m.Stream)
		if len(all) > 0 {
			return fmt.Errorf("it lists %v", all)
		}
		return err
	})
}

func TestBackupOfAJoinedRelay(t *testing.T) {
	t.Parallel()
	server, member := newUpMachine(t), newUpMachine(t)
	server.start(t, append([]string{"up"}, server.ports...)...)
	invitation := testproc.Run(t, "invite", server.command(t, "fleet", "invite", "--region", "west"))
	member.start(t, append(strings.Fields(string(invitation))[1:], member.ports[0])...)
	file, node := filepath.Join(t.TempDir(), "relay.tar.gz"), member.Node
	testproc.Run(t, "backup", member.command(t, "backup", file))

	member = member.lose(t)
	testproc.Run(t, "restore", member.command(t, "restore", file))
	if member.start(t, "up"); member.Node != node {
		t.Errorf("the relay %s has become %s", node, member.Node)
	}
	server.stream(t)
	testproc.Run(t, "at the restored relay", server.watchAt(t, member.Relay, "--count", "10"))
}

// releasedFolder returns the command that unpacks the folder of a stopped server.
func releasedFolder(dir string) *exec.Cmd {
	return exec.Command("tar", "-xzf", testtool.Root()+"/testdata/compat/state-a85475f/folder.tar.gz", "-C", dir)
}

// Root restores into the folder that systemd has made for the unit's user, and backs it up with that user's rights.
func TestBackupForAnotherUser(t *testing.T) {
	t.Parallel()
	testtool.NeedRoot(t)
	const user = 65534
	dir := t.TempDir()
	released, m := &upMachine{dir: t.TempDir()}, &upMachine{dir: filepath.Join(dir, "state")}
	testproc.Run(t, "tar", releasedFolder(released.dir))
	testproc.Run(t, "backup", released.command(t, "backup", "--recordings", dir+"/first"))
	testproc.Run(t, "cp", exec.Command("cp", testproc.Program(t, "moqmesh-control"), dir)) // the user may not reach the others
	if err := errors.Join(os.Chmod(filepath.Dir(dir), 0o755), os.Mkdir(m.dir, 0o700), os.Chown(m.dir, user, user)); err != nil {
		t.Fatal(err)
	}
	testproc.Run(t, "restore", m.command(t, "restore", dir+"/first", "--bin", dir))
	testproc.Run(t, "backup", m.command(t, "backup", dir+"/second", "--bin", dir))
	err := filepath.Walk(m.dir, func(file string, info fs.FileInfo, err error) error {
		if err == nil && info.Sys().(*syscall.Stat_t).Uid != user {
			t.Errorf("%s does not belong to the user", file)
		}
		return err
	})
	if err := errors.Join(err, os.WriteFile(m.dir+"/up.toml", fmt.Appendf(nil, "tls.key = %q", dir+"/first"), 0o644)); err != nil {
		t.Fatal(err)
	}
	m.fails(t, 1, "permission denied", "backup", dir+"/third", "--bin", dir)
}

func TestBackupWithRefusedSettings(t *testing.T) {
	t.Parallel()
	for settings, want := range map[string]string{"": "", "[hls]\nlimits.memroy = '1GB'": "up.toml:2:8: hls.limits.memroy: unknown key"} {
		m, restored, file := &upMachine{dir: t.TempDir()}, &upMachine{dir: t.TempDir()}, filepath.Join(t.TempDir(), "backup")
		testproc.Run(t, "tar", releasedFolder(m.dir))
		m.writeSettings(t, settings)
		for _, cmd := range []*exec.Cmd{m.command(t, "backup", file), restored.command(t, "restore", file)} {
			out, err := cmd.CombinedOutput()
			if err != nil || !strings.Contains(string(out), want) || strings.Contains(string(out), "will not start") != (want != "") {
				t.Errorf("%s with %q: %v\n%s", cmd.Args[1], settings, err, out)
			}
		}
	}
}

func TestBackupWithRefusedArchiveFolder(t *testing.T) {
	t.Parallel()
	m, restored, file := &upMachine{dir: t.TempDir()}, &upMachine{dir: t.TempDir()}, filepath.Join(t.TempDir(), "backup")
	testproc.Run(t, "tar", releasedFolder(m.dir))
	must(t, os.MkdirAll(m.dir+"/run", 0o700))
	must(t, os.WriteFile(m.dir+"/run/archive-folder", []byte("recordings\n"), 0o600))
	m.writeSettings(t, fmt.Sprintf("archive.folder = %q", t.TempDir()))
	out, err := m.command(t, "backup", file, "--recordings").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "archive.folder: the recordings are in "+m.dir+"/recordings") {
		t.Errorf("the backup does not warn: %v\n%s", err, out)
	}
	testproc.Run(t, "restore", restored.command(t, "restore", file))
	const inBroadcasts = "recordings/*/*"
	want, _ := fs.Glob(os.DirFS(m.dir), inBroadcasts) // the pattern is well-formed
	got, _ := fs.Glob(os.DirFS(restored.dir), inBroadcasts)
	if len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("the restored recordings are %q, want %q", got, want)
	}
}

func TestBackupNamesTheMistakeThatHidesTheDatabase(t *testing.T) {
	t.Parallel()
	m := &upMachine{dir: t.TempDir()}
	testproc.Run(t, "tar", releasedFolder(m.dir))
	must(t, os.Remove(m.dir+"/control.db"))
	m.writeSettings(t, "[control]\nstor_file = '/etc/postgres.url'")
	m.fails(t, 1, "up.toml:2:1: control.stor_file: unknown key", "backup", filepath.Join(t.TempDir(), "backup"))
}

func TestBackupGoesByTheDatabaseInUse(t *testing.T) {
	t.Parallel()
	m, postgres, urlFile := newUpMachine(t), testpostgres.Start(t), filepath.Join(t.TempDir(), "postgres.url")
	must(t, os.Mkdir(m.dir, 0o700))
	must(t, os.WriteFile(urlFile, []byte(postgres.Database()), 0o600))
	m.writeSettings(t, fmt.Sprintf("control.store_file = %q", urlFile))
	m.start(t, append([]string{"up"}, m.ports...)...)
	for _, mistyped := range []string{fmt.Sprintf("control.stor_file = %q", urlFile), fmt.Sprintf("control.store_file = %q", urlFile+"x")} {
		m.writeSettings(t, mistyped)
		file, restored := filepath.Join(t.TempDir(), "backup"), &upMachine{dir: t.TempDir()}
		out, err := m.command(t, "backup", file).CombinedOutput()
		if err != nil || !strings.Contains(string(out), "has last run") || !strings.Contains(string(out), "up.toml:1:") {
			t.Fatalf("backup with %s: %v\n%s", mistyped, err, out)
		}
		restored.fails(t, 1, "--postgres-file", "restore", file)
		if out := testproc.Run(t, "restore", restored.command(t, "restore", file, "--postgres", postgres.Database())); !strings.Contains(string(out), "keys are gone") {
			t.Errorf("the restore has not filled the database:\n%s", out)
		}
	}
}

// The server starts on the new database before anybody restores it, and keeps running.
func TestRestoreAfterPostgresIsLost(t *testing.T) {
	t.Parallel()
	m, postgres, file := newUpMachine(t), testpostgres.Start(t), filepath.Join(t.TempDir(), "backup")
	must(t, os.Mkdir(m.dir, 0o700))
	m.writeSettings(t, "control.store = '"+postgres.Database()+"'")
	m.start(t, append([]string{"up"}, m.ports...)...)
	testproc.Run(t, "backup", m.command(t, "backup", file))
	testproc.Terminate(t, m.Process)

	database := postgres.Database()
	m.writeSettings(t, "control.store = '"+database+"'")
	m.launch(t, "up")
	testproc.Eventually(t, "the API misses its accounts", func() error {
		fleet, _, err := m.api(m.OperatorKey).Fleet(t.Context())
		if err == nil && !strings.Contains(fleet.Headline(), "knows no accounts") {
			err = errors.New(fleet.Headline())
		}
		return err
	})
	for _, want := range []string{"keys are gone", "was left as it is"} {
		spare := &upMachine{dir: t.TempDir()}
		if out := testproc.Run(t, "restore", spare.command(t, "restore", file, "--postgres", database)); !strings.Contains(string(out), want) {
			t.Fatalf("the restore lacks %q:\n%s", want, out)
		}
	}
	testproc.Eventually(t, "the API has read the restored store", func() error { // the archive's copy may be older than the backup
		_, _, err := m.api(m.OperatorKey).Stream(m.Stream).Get(t.Context())
		return err
	})
	m.confirmRestore(t)
	awaitServed(t, m.API+"v1/health")
	m.stream(t)
	testproc.Run(t, "with the old link", m.watchAt(t, m.Relay, "--count", "10"))
	m.awaitClip(t, 10)
}

func TestRestoreOfAnArchiveOnAnotherDisk(t *testing.T) {
	t.Parallel()
	m, disk, file := &upMachine{dir: t.TempDir()}, filepath.Join(t.TempDir(), "recordings"), filepath.Join(t.TempDir(), "backup")
	testproc.Run(t, "tar", releasedFolder(m.dir))
	if err := os.Rename(m.dir+"/recordings", disk); err != nil {
		t.Fatal(err)
	}
	m.writeSettings(t, fmt.Sprintf("archive.folder = %q # large\n", disk))
	testproc.Run(t, "backup", m.command(t, "backup", file, "--recordings"))
	restore := func(want string, flags ...string) {
		t.Helper()
		restored := &upMachine{dir: t.TempDir()}
		testproc.Run(t, "restore", restored.command(t, append([]string{"restore", file}, flags...)...))
		want = cmp.Or(want, restored.dir+"/recordings")
		if got := golden.Read(t, restored.dir+"/up.toml"); got != fmt.Sprintf("archive.folder = %q # large\n", want) {
			t.Errorf("the settings are %q, want the folder %s", got, want)
		}
		testproc.Run(t, "verify", exec.Command(testproc.Program(t, "moqmesh-archive"), "verify", "--folder", want))
	}
	restore(disk)
	(&upMachine{dir: t.TempDir()}).fails(t, 1, disk+" is not empty", "restore", file, "--archive-folder", disk)
	if err := os.RemoveAll(disk); err != nil {
		t.Fatal(err)
	}
	m.fails(t, 1, "no such file", "backup", "-")
	restore("")
	restore(disk, "--archive-folder", disk)
}

func TestRestoreLearnsFromTheBucketWhatWasWithdrawn(t *testing.T) {
	t.Parallel()
	m, bucket := newUpMachine(t), tests3.Start(t)
	if err := state.Folder(m.dir).MakeSubfolders(); err != nil {
		t.Fatal(err)
	}
	m.writeSettings(t, fmt.Sprintf("[archive.s3]\nurl = %q\naccess_key = %q\nsecret_key = %q\n", bucket.URL("a"), tests3.AccessKey, tests3.SecretKey))
	m.start(t, append([]string{"up"}, m.ports...)...)
	public, _, err := m.api(m.AccountKey).AddStream(t.Context(), "", controlapi.Fields{"namespace": "open", "public": true, "with_key": true})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "backup.tar.gz")
	testproc.Run(t, "backup", m.command(t, "backup", file))
	if err := m.api(m.AccountKey).Stream(public.ID).DeleteKey(t.Context(), public.KeyID); err != nil {
		t.Fatal(err)
	}
	testproc.Eventually(t, "the archive knows of the withdrawal", func() error {
		saved, err := os.ReadFile(m.dir + "/recordings/archive.withdrawals")
		if !bytes.Contains(saved, []byte(public.KeyID)) {
			return cmp.Or(err, testproc.ErrNotYet)
		}
		return nil
	})
	m.Stop()

	m = newUpMachine(t)
	testproc.Run(t, "restore", m.command(t, "restore", file))
	m.start(t, "up")
	stream := m.api(m.AccountKey).Stream(public.ID)
	testproc.EventuallyWithin(t, time.Minute+testproc.Timeout, "the archive has the bucket, and the stream is public again", func() error {
		if v, _, err := stream.Get(t.Context()); !v.Public {
			return cmp.Or(err, testproc.ErrNotYet)
		}
		return nil
	})
	if keys, _, err := stream.Keys(t.Context()); err != nil || len(keys) > 0 {
		t.Errorf("the stream has the keys %v, %v", keys, err)
	}
}
