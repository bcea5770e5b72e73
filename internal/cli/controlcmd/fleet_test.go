package controlcmd

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control"
	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/cli"
)

// startControl runs a control API with a fleet of one region, and returns its URL and
// the file with the operator's key.
func startControl(t *testing.T, change ...func(*conf.Control)) (url, key string) {
	t.Helper()
	dir := t.TempDir()
	for name, content := range map[string]string{
		"meter": "meter-0123456789abcdef", "operator": "# ours\nok_0123456789abcdef",
		"fleet.json": `{"home":"east","regions":[{"id":"east","name":"East","origin":{"id":"east-origin","url":"https://o.example"},"edges":[{"id":"east-edge1","url":"https://e1.example"},{"id":"east-edge2","url":"https://e2.example"}]}]}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cfg := conf.Default()
	cfg.Listen, cfg.InternalListen = "127.0.0.1:0", ""
	cfg.FleetFile, cfg.MeterKeyFile, cfg.OperatorKeyFile = filepath.Join(dir, "fleet.json"), filepath.Join(dir, "meter"), filepath.Join(dir, "operator")
	cfg.Store = filepath.Join(dir, "db")
	for _, c := range change {
		c(&cfg)
	}
	s, err := control.New(t.Context(), cfg, slog.New(slog.DiscardHandler))
	if err == nil {
		err = s.Listen()
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-ended })
	return "http://" + s.Addrs()["public"], cfg.OperatorKeyFile
}

// TestFailedTestAlert: a channel that refuses the test fails the command, however it prints.
func TestFailedTestAlert(t *testing.T) {
	hook := httptest.NewServer(http.NotFoundHandler())
	defer hook.Close()
	file := filepath.Join(t.TempDir(), "hook")
	if err := os.WriteFile(file, []byte(hook.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	api, key := startControl(t, func(cfg *conf.Control) { cfg.AlertURLFile = file })
	for _, args := range []string{"fleet|alert|test", "fleet|alert|test|--json"} {
		if status, out, _ := (controlTool{t, api, key}).run(args); status != cli.ExitFailed || !strings.Contains(out, "404") {
			t.Errorf("moqmesh %s = %d\n%s", args, status, out)
		}
	}
}

func TestFleet(t *testing.T) {
	api, key := startControl(t)
	beat, err := http.NewRequest("POST", api+"/v1/fleet/heartbeat", strings.NewReader(`{"node":"east-edge1","seq":1,"relay_ok":true,"relay_url":"https://o.example","sessions":7,"cpu":0.25}`))
	if err != nil {
		t.Fatal(err)
	}
	beat.Header.Set("Authorization", "Bearer meter-0123456789abcdef")
	res, err := http.DefaultClient.Do(beat)
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	for _, tc := range []struct {
		args        string
		status      int
		out, stderr string
	}{
		{"", cli.ExitOK, "Viewers are offered: east-edge2, east-edge1", ""},
		{"", cli.ExitOK, "east-edge1: wrong cluster.node: it takes itself for east-origin", ""},
		{"", cli.ExitOK, "cluster.node in the relay's configuration and its url in the fleet file have to be the same: correct the one that is wrong.\n", ""},
		{"", cli.ExitOK, "\nWorking, but 1 of 3 relays is down, and 2 are not heard from yet. Viewers", ""},
		{"relays --json", cli.ExitOK, `"id":"east-edge1"`, ""},
		{"cordon east-edge1", cli.ExitOK, "", ""},
		{"relays", cli.ExitOK, "cordoned", ""},
		{"uncordon east-edge1", cli.ExitOK, "", ""},
		{"", cli.ExitOK, "25%", ""},
		{"cordon nobody", cli.ExitNotFound, "", "no such node"},
		{"cordon", cli.ExitUsage, "", "want NODE"},
		{"tokens", cli.ExitOK, "TOKEN", ""},
		{"kick none", cli.ExitNotFound, "", "no such token"},
		{"alert test", cli.ExitFailed, "", "no channel for alerts"},
		{"alert ack east-edge1", cli.ExitOK, "", ""},
		{"", cli.ExitOK, "Z, acknowledged\n", ""},
		{"alert ack nobody", cli.ExitNotFound, "", "no alert of that name is active"},
		{"usage --scope Nobody", cli.ExitNotFound, "", "no account is called"},
		{"tokens --scope Nobody", cli.ExitNotFound, "", "no account is called"},
		{"usage --by stream --from 2026-12-01", cli.ExitOK, "BROADCAST", ""},
		{"usage --csv --scope tn_a", cli.ExitOK, "\ufeffscope,kind,sessions,duration_s", ""},
		{"usage --from yesterday", cli.ExitUsage, "", "such as 2026-12-01"},
		{"usage --by node", cli.ExitFailed, "", "query.by"},
		{"explode", cli.ExitUsage, "", "unknown command"},
	} {
		args := append([]string{"fleet"}, strings.Fields(tc.args)...)
		if tc.args != "explode" {
			args = append(args, "--api", api, "--key-file", key)
		}
		var out, stderr strings.Builder
		status := cli.Dispatch(t.Context(), "moqmesh", commands, args, cli.Streams{In: strings.NewReader(""), Out: &out, Err: &stderr})
		if status != tc.status || !strings.Contains(out.String(), tc.out) || !strings.Contains(stderr.String(), tc.stderr) || strings.Contains(out.String()+stderr.String(), "ok_0123") {
			t.Errorf("moqmesh fleet %s = %d\n%s%s", tc.args, status, out.String(), stderr.String())
		}
	}
	var out, stderr strings.Builder
	wrong := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(wrong, []byte("ok_another-key-0123456789"), 0o600); err != nil {
		t.Fatal(err)
	}
	if status := cli.Dispatch(t.Context(), "moqmesh", commands, []string{"fleet", "--api", api, "--key-file", wrong}, cli.Streams{In: strings.NewReader(""), Out: &out, Err: &stderr}); status != cli.ExitRefused {
		t.Errorf("with another key: %d %s", status, stderr.String())
	}
}
