package controlcmd

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/cli"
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
	status = cli.Dispatch(c.t.Context(), "moqmesh", commands, all, cli.Streams{In: strings.NewReader(""), Out: &o, Err: &e})
	return status, o.String(), e.String()
}

// do is run for what has to succeed.
func (c controlTool) do(args string) string {
	c.t.Helper()
	status, out, stderr := c.run(args)
	if status != cli.ExitOK || stderr != "" {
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
		{"account", cli.ExitOK, "Example TV  active  -            10           5000 GB"},
		{"account|--json", cli.ExitOK, `"max_viewers":10`},
		{"account|show|Example TV", cli.ExitOK, "viewers             0 of 10"},
		{"account|show|" + scope[1] + "|--json", cli.ExitOK, `"streams":1`},
		{"account|change|Example TV|--max-viewers|none|--max-streams|1", cli.ExitOK, ""},
		{"stream|create|demo/other|--account|" + scope[1], cli.ExitFailed, "limit of 1 streams"},
		{"account|create|Example TV", cli.ExitFailed, "already"},
		{"fleet|usage|--scope|Example TV", cli.ExitOK, "ACCOUNT"},
		{"account|change|Example TV", cli.ExitUsage, "nothing to change"},
		{"account|change|Example TV|--max-viewers|many", cli.ExitUsage, "want a whole number, or none"},
		{"account|suspend|Example TV", cli.ExitOK, ""},
		{"account|list", cli.ExitOK, "suspended"},
		{"stream|token|demo/cam", cli.ExitRefused, "suspended"},
		{"account|resume|Example TV", cli.ExitOK, ""},
		{"stream|token|demo/cam", cli.ExitOK, "relay      https://o.example/" + scope[1]},
		{"account|keys|Example TV", cli.ExitOK, "next"},
		{"account|delete-key|Example TV|first", cli.ExitOK, ""},
		{"account|delete-key|Example TV|first", cli.ExitNotFound, ""},
		{"stream", cli.ExitOK, "demo/cam   3      30m0s  public"},
		{"stream|change|demo/cam|--seats|none|--public=no", cli.ExitOK, ""},
		{"stream|show|demo/cam", cli.ExitOK, "demo/cam   -      30m0s  with a token"},
		{"stream|change|demo/cam|--protected", cli.ExitOK, ""},
		{"stream|show|demo/cam", cli.ExitOK, "with a token, protected"},
		{"stream|change|demo/cam|--region| east", cli.ExitOK, ""},
		{"stream|show|demo/cam", cli.ExitOK, "protected, region east"},
		{"stream|change|demo/cam|--region|mars", cli.ExitFailed, "which has east"},
		{"stream|token|demo/cam|--region|mars", cli.ExitOK, `ignored: region "mars" is not`},
		{"stream|change|demo/cam|--region=", cli.ExitOK, ""},
		{"stream|change|demo/cam|--hls-access|Never", cli.ExitOK, ""},
		{"stream|show|demo/cam", cli.ExitOK, "protected, no HLS"},
		{"stream|change|demo/cam|--hls-access|sometimes", cli.ExitUsage, "want always, unless_limited or never"},
		{"stream|token|demo/cam|--renewable-for|30d|--json", cli.ExitOK, ".p-e"}, // the id has the mark of an end
		{"stream|kick|demo/cam", cli.ExitOK, ""},
		{"recording|close|demo/cam", cli.ExitOK, ""},
		{"recording|open|rc_missing", cli.ExitNotFound, ""},
		{"timeline|show|tl_missing", cli.ExitNotFound, ""},
		{"timeline|close|tl_missing", cli.ExitNotFound, ""},
		{"account|change|Example TV|--max-broadcasts|3|--max-publish-bitrate|20 Mbit/s", cli.ExitOK, ""},
		{"account|show|Example TV", cli.ExitOK, "up to 20Mbps"},
		{"stream|keys|demo/cam", cli.ExitOK, "camera 1"},
		{"stream|create|x", cli.ExitUsage, "--account is missing"},
		{"stream|show|nothing", cli.ExitNotFound, "no stream has the namespace"},
		{"account|show|Nobody", cli.ExitNotFound, "no account is called"},
		{"account|delete|Example TV", cli.ExitFailed, "--with-streams"},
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
	if status, _, stderr := own.run("account|list"); status != cli.ExitRefused {
		t.Errorf("an account lists accounts: %d %s", status, stderr)
	}
	id := regexp.MustCompile(`key_\w+`).FindString(encoder)
	c.do("stream|delete-key|demo/cam|" + id)
	c.do("stream|delete|demo/cam")
	c.do("account|delete|Example TV")
}

// TestCommandsNeedTheirRole: each command that changes something is refused with the role below the one that it takes.
func TestCommandsNeedTheirRole(t *testing.T) {
	dir := t.TempDir()
	save := func(name, content string) string {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	const administer, operate, read = "ok_0123456789abcdef\n", "ok_bert456789abcdef bert operate\n", "00112233445566778899aabb dora read\n"
	api, key := startControl(t, func(cfg *conf.Control) { cfg.OperatorKeyFile = save("all", administer+operate+read) })
	c := controlTool{t, api, key}
	c.do("account|create|A")
	c.do("stream|create|cam|--account|A")
	for line, commands := range map[string][]string{
		operate: {
			"account|create|B", "account|change|A|--max-streams|1", "account|suspend|A", "account|resume|A", "account|delete|A|--with-streams",
			"account|add-key|A", "account|delete-key|A|first", "apply|" + save("accounts.json", `{"accounts":[{"name":"B"}]}`),
		},
		read: {
			"stream|create|other|--account|A", "stream|change|cam|--seats|1", "stream|delete|cam", "stream|token|cam", "stream|add-key|cam",
			"stream|delete-key|cam|key_x", "fleet|cordon|east-edge1", "fleet|uncordon|east-edge1", "fleet|kick|x", "fleet|alert|test", "fleet|alert|ack|store",
		},
	} {
		c.key = save("own", line)
		c.do("stream|list")
		for _, args := range commands {
			if status, _, stderr := c.run(args); status != cli.ExitRefused || !strings.Contains(stderr, "takes the role") {
				t.Errorf("moqmesh %s as %s = %d: %s", args, strings.Fields(line)[2], status, stderr)
			}
		}
	}
}

var commands = []cli.Command{Fleet, WhatIf, Account, Stream, Webhook, Apply, Audit, Timeline, Recording}
