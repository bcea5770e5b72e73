package main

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
		if status, out, _ := (controlTool{t, api, key}).run(args); status != exitFailed || !strings.Contains(out, "404") {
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
		{"", exitOK, "Viewers are offered: east-edge2, east-edge1", ""},
		{"", exitOK, "east-edge1: wrong cluster.node: it takes itself for east-origin", ""},
		{"", exitOK, "cluster.node in the relay's configuration and its url in the fleet file have to be the same: correct the one that is wrong.\n", ""},
		{"", exitOK, "\nWorking, but 1 of 3 relays is down, and 2 are not heard from yet. Viewers", ""},
		{"relays --json", exitOK, `"id":"east-edge1"`, ""},
		{"cordon east-edge1", exitOK, "", ""},
		{"relays", exitOK, "cordoned", ""},
		{"uncordon east-edge1", exitOK, "", ""},
		{"", exitOK, "25%", ""},
		{"cordon nobody", exitNotFound, "", "no such node"},
		{"cordon", exitUsage, "", "want NODE"},
		{"tokens", exitOK, "TOKEN", ""},
		{"kick none", exitNotFound, "", "no such token"},
		{"alert test", exitFailed, "", "no channel for alerts"},
		{"alert ack east-edge1", exitOK, "", ""},
		{"", exitOK, "Z, acknowledged\n", ""},
		{"alert ack nobody", exitNotFound, "", "no alert of that name is active"},
		{"usage --scope Nobody", exitNotFound, "", "no account is called"},
		{"tokens --scope Nobody", exitNotFound, "", "no account is called"},
		{"usage --by stream --from 2026-12-01", exitOK, "BROADCAST", ""},
		{"usage --csv --scope tn_a", exitOK, "\ufeffscope,kind,sessions,duration_s", ""},
		{"usage --from yesterday", exitUsage, "", "such as 2026-12-01"},
		{"usage --by node", exitFailed, "", "query.by"},
		{"explode", exitUsage, "", "unknown command"},
	} {
		args := append([]string{"fleet"}, strings.Fields(tc.args)...)
		if tc.args != "explode" {
			args = append(args, "--api", api, "--key-file", key)
		}
		var out, stderr strings.Builder
		status := run(t.Context(), args, streams{strings.NewReader(""), &out, &stderr})
		if status != tc.status || !strings.Contains(out.String(), tc.out) || !strings.Contains(stderr.String(), tc.stderr) || strings.Contains(out.String()+stderr.String(), "ok_0123") {
			t.Errorf("moqmesh fleet %s = %d\n%s%s", tc.args, status, out.String(), stderr.String())
		}
	}
	var out, stderr strings.Builder
	wrong := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(wrong, []byte("ok_another-key-0123456789"), 0o600); err != nil {
		t.Fatal(err)
	}
	if status := run(t.Context(), []string{"fleet", "--api", api, "--key-file", wrong}, streams{strings.NewReader(""), &out, &stderr}); status != exitRefused {
		t.Errorf("with another key: %d %s", status, stderr.String())
	}
}
