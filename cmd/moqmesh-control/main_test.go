package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/service"
)

// invoke runs a command line and returns its exit status and what it printed.
func invoke(t *testing.T, in string, args ...string) (status int, out, err string) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	status = run(context.Background(), &service.Process{Args: args, Stdin: strings.NewReader(in), Stdout: &stdout, Stderr: &stderr})
	return status, stdout.String(), stderr.String()
}

func TestCommands(t *testing.T) {
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	first, err := os.ReadFile("../../control/internal/store/testdata/schema-1/backup.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{"key": "meter-secret-0123456789", "marked": "\ufeff" + string(first), "utf16": "\xff\xfe{\x00"} {
		if err := os.WriteFile(at(name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, tc := range []struct {
		args   string
		status int
		out    string // in what was printed
		err    string
	}{
		{"--help", 0, "MOQMESH_API_FLEET_FILE", ""},
		{"backup -h", 0, "restore FILE", ""},
		{"--version", 0, "moqmesh-control ", ""},
		{"", 1, "", "neither fleet_file nor relays"},
		{"--flet-file x", 2, "", "--fleet-file"},
		{"backp x", 2, "", "backp: unknown command; did you mean backup?"},
		{at("key") + "s", 1, "", "read the configuration"},
		{"operator-key", 0, "ok_", ""},
		{"node-token https://edge.example --meter-key-file " + at("key"), 0, "nt_", ""},
		{"node-token https://edge.example", 2, "", "--meter-key-file"},
		{"node-token edge.example --meter-key-file " + at("key"), 2, "", "https://"},
		{"node-token https://edge.example --meter-key-file " + at("none"), 1, "", "none"},
		{"backup", 2, "", "want FILE"},
		{"backup --store x " + at("copy"), 2, "", "want FILE, and settings behind it"},
		{"backup " + at("copy") + " --store " + at("a"), 1, "", "no store in " + at("a")},
		{"rotate-key --store " + at("a"), 1, "", "no store in " + at("a")}, // it would sign nothing
		{"migrate --store " + at("a"), 0, "schema ", ""},
		{"rotate-key --store sqlite:" + at("a"), 0, "", ""}, // the same one
		{"migrate --store mysql://127.0.0.1/x", 1, "", "store: want the path of an SQLite file or a postgres:// URL"},
		{"rotate-key --store " + at("a"), 0, "Tokens are signed with it in 1m0s. Earlier keys stay valid for 7 days", ""},
		{"revoke-keys --store " + at("a"), 0, "", ""},
		{"backup " + at("copy") + " --store " + at("a"), 0, "", ""},
		{"backup " + at("copy") + " --store " + at("a"), 1, "", at("copy") + " exists, and no backup is overwritten"},
		{"restore " + at("copy") + " --store " + at("b"), 0, "no key or token of an account works", ""},
		{"restore " + at("copy") + " --store " + at("b"), 1, "", "not empty"},
		{"restore " + at("key") + " --store " + at("c"), 1, "", "not a backup"},
		{"restore " + at("utf16") + " --store " + at("c"), 1, "", "saved as UTF-16"},
		{"restore " + at("marked") + " --store " + at("c"), 0, "", ""},
		{"restore " + at("none") + " --store " + at("c"), 1, "", "none"},
	} {
		status, out, err := invoke(t, "", strings.Fields(tc.args)...)
		if status != tc.status || !strings.Contains(out, tc.out) || !strings.Contains(err, tc.err) || strings.Contains(out+err, "meter-secret-0123456789") {
			t.Errorf("moqmesh-control %s: %d %.300s %.300s; want %d, %q, %q", tc.args, status, out, err, tc.status, tc.out, tc.err)
		}
	}
	if info, err := os.Stat(at("copy")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the backup, with its signing keys: %v, %v", info, err)
	}
	_, copied, _ := invoke(t, "", "backup", "-", "--store", at("b"))
	if n := strings.Count(copied, `"rotate-key"`); n != 2 {
		t.Errorf("the audit trail has %d new signing keys, want 2", n)
	}
	if n := strings.Count(copied, `"table":"signing_keys"`); n != 1 || !strings.Contains(copied, `"revoke-keys"`) {
		t.Errorf("%d signing keys are left after revoke-keys, want 1, and an entry in the audit trail", n)
	}
	if status, _, err := invoke(t, copied, "restore", "-", "--store", at("d")); status != 0 {
		t.Errorf("through pipes: %s", err)
	}
}
