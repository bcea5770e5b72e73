package tokencmd

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/moqmesh/moqmesh/internal/cli"
)

// tool runs the program and returns its exit status and what it wrote.
func tool(t *testing.T, stdin string, args ...string) (status int, stdout, stderr string) {
	t.Helper()
	var out, err bytes.Buffer
	status = cli.Dispatch(t.Context(), "moqmesh", []cli.Command{Command}, args, cli.Streams{In: strings.NewReader(stdin), Out: &out, Err: &err})
	return status, out.String(), err.String()
}

// PowerShell writes what a command prints in UTF-16, and editors put a mark in front.
func TestTokenFilesOfWindows(t *testing.T) {
	key := filepath.Join(t.TempDir(), "key.jwk")
	_, jwk, _ := tool(t, "", "token", "generate", "--id", "k1")
	save := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune(jwk)) {
		save = binary.LittleEndian.AppendUint16(save, u)
	}
	if err := os.WriteFile(key, save, 0o600); err != nil {
		t.Fatal(err)
	}
	status, signed, stderr := tool(t, "", "token", "sign", "--key", key, "--publish", "x")
	if status != 0 {
		t.Fatalf("sign: %d, %s", status, stderr)
	}
	if status, _, stderr := tool(t, "\ufeff"+signed+"\r\n", "token", "verify", "--key", key); status != 0 {
		t.Errorf("verify: %d, %s", status, stderr)
	}
}

func TestSignWithAPublicKey(t *testing.T) {
	public := filepath.Join(t.TempDir(), "public.jwk")
	tool(t, "", "token", "generate", "--public", public)
	status, _, stderr := tool(t, "", "token", "sign", "--key", public, "--publish", "x")
	if status == 0 || !strings.Contains(stderr, "it is a public key; use the private key") {
		t.Errorf("sign = %d, %q", status, stderr)
	}
}

func TestTokenTimes(t *testing.T) {
	key := filepath.Join(t.TempDir(), "key.jwk")
	tool(t, "", "token", "generate", "--out", key)
	for _, c := range []struct {
		flag    string
		status  int
		message string // on standard error; "" = none
	}{
		{"--expires=3600", 2, "such as 3600s, it counts from now"},
		{"--expires=0", 2, "long past"},
		{"--expires=1800000000000", 2, "milliseconds"},
		{"--expires=soon", 2, "neither seconds since 1970 nor a duration"},
		{"--expires=4000000000", 0, ""},
		{"--expires=2 days", 0, ""},
		{"--expires= 1d ", 0, ""},
		{"--issued=-1h", 0, ""},
		{"--subscribe=cam/*", 0, ""},
		{"--subscribe=cam", 0, `warning: "cam" also opens every path below it at moq-relay 0.22`},
		{"--expires=-1h", 0, "warning: no relay takes this token now: token-expired"},
		{"--expires=1000000000", 0, "warning: no relay takes this token now: token-expired"},
		{"--issued=1h", 0, "warning: no relay takes this token now: token-not-yet"},
	} {
		status, stdout, stderr := tool(t, "", "token", "sign", "--key", key, "--publish", "x/**", c.flag)
		if status != c.status || (stdout != "") != (status == 0) || (stderr == "") != (c.message == "") || !strings.Contains(stderr, c.message) {
			t.Errorf("sign %s = %d, %q, %q; want %d, %q", c.flag, status, stdout, stderr, c.status, c.message)
		}
	}
}
