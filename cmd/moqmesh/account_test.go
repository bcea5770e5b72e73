package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// controlTool runs moqmesh against one control API.
type controlTool struct {
	t        *testing.T
	api, key string
}

// run splits args at "|", as names have spaces.
func (c controlTool) run(args string) (status int, out, stderr string) {
	c.t.Helper()
	var o, e strings.Builder
	all := append(strings.Split(args, "|"), "--api", c.api, "--key-file", c.key)
	status = run(c.t.Context(), all, streams{strings.NewReader(""), &o, &e})
	return status, o.String(), e.String()
}

// do is run for what has to succeed.
func (c controlTool) do(args string) string {
	c.t.Helper()
	status, out, stderr := c.run(args)
	if status != exitOK || stderr != "" {
		c.t.Fatalf("moqmesh %s = %d\n%s%s", args, status, out, stderr)
	}
	return out
}

// TestAccounts: what people do with accounts, streams and their keys, without curl.
func TestAccounts(t *testing.T) {
	api, key := startControl(t)
	c := controlTool{t, api, key}
	made := c.do("account|create|Example TV|--max-viewers|10|--max-month-bytes|5TB")
	secret := regexp.MustCompile(`(?m)^key +(ak_\S+)$`).FindStringSubmatch(made)
	scope := regexp.MustCompile(`(?m)^account +(tn_\S+)$`).FindStringSubmatch(made)
	if secret == nil || scope == nil {
		t.Fatalf("created:\n%s", made)
	}
	keyFile := filepath.Join(t.TempDir(), "next.key")
	if out := c.do("account|add-key|Example TV|--name|next|--out|" + keyFile); strings.Contains(out, "ak_") || !strings.Contains(out, "key_") {
		t.Errorf("a key that goes to a file is printed:\n%s", out)
	}
	next, err := os.ReadFile(keyFile)
	info, statErr := os.Stat(keyFile)
	if err != nil || statErr != nil || !strings.HasPrefix(string(next), "ak_") || info.Mode().Perm() != 0o600 {
		t.Errorf("the file has %d bytes, %v, %v", len(next), info.Mode(), err)
	}
	c.do("stream|create|demo/cam|--account|Example TV|--seats|3|--turn|30m|--public")
	encoder := c.do("stream|add-key|demo/cam|--name|camera 1")

	for _, tc := range []struct {
		args   string
		status int
		want   string // in the output or the complaint
	}{
		{"account", exitOK, "Example TV  active  -            10           5000 GB"},
		{"account|--json", exitOK, `"max_viewers":10`},
		{"account|show|Example TV", exitOK, "viewers          0 of 10"},
		{"account|show|" + scope[1] + "|--json", exitOK, `"streams":1`},
		{"account|change|Example TV|--max-viewers|none|--max-streams|1", exitOK, ""},
		{"stream|create|demo/other|--account|" + scope[1], exitFailed, "limit of 1 streams"},
		{"account|change|Example TV", exitUsage, "nothing to change"},
		{"account|change|Example TV|--max-viewers|many", exitUsage, "want a whole number, or none"},
		{"account|suspend|Example TV", exitOK, ""},
		{"account|list", exitOK, "suspended"},
		{"stream|token|demo/cam", exitRefused, "suspended"},
		{"account|resume|Example TV", exitOK, ""},
		{"stream|token|demo/cam", exitOK, "relay      https://o.example/" + scope[1]},
		{"account|keys|Example TV", exitOK, "next"},
		{"account|delete-key|Example TV|first", exitOK, ""},
		{"account|delete-key|Example TV|first", exitNotFound, ""},
		{"stream", exitOK, "demo/cam   3      30m0s  public"},
		{"stream|change|demo/cam|--seats|none|--public=no", exitOK, ""},
		{"stream|show|demo/cam", exitOK, "demo/cam   -      30m0s  with a token"},
		{"stream|keys|demo/cam", exitOK, "camera 1"},
		{"stream|create|x", exitUsage, "--account is missing"},
		{"stream|show|nothing", exitNotFound, "no stream has the namespace"},
		{"account|show|Nobody", exitNotFound, "no account is called"},
		{"account|delete|Example TV", exitFailed, "--with-streams"},
	} {
		status, out, stderr := c.run(tc.args)
		if status != tc.status || !strings.Contains(out+stderr, tc.want) {
			t.Errorf("moqmesh %s = %d, want %d with %q\n%s%s", tc.args, status, tc.status, tc.want, out, stderr)
		}
	}

	own := controlTool{t, api, keyFile} // an account manages its own streams
	if out := own.do("stream|list"); !strings.Contains(out, "demo/cam") {
		t.Errorf("an account lists\n%s", out)
	}
	if status, _, stderr := own.run("account|list"); status != exitRefused {
		t.Errorf("an account lists accounts: %d %s", status, stderr)
	}
	id := regexp.MustCompile(`key_\w+`).FindString(encoder)
	c.do("stream|delete-key|demo/cam|" + id)
	c.do("stream|delete|demo/cam")
	c.do("account|delete|Example TV")
}
