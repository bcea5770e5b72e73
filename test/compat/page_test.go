//go:build e2e

package compat

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control"
	controlconf "github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/relay"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// TestPromisedPage installs the browser package as npm packs it, and runs in Node what a page did that was
// written for the first release. The page gets its seat from an API and watches through a relay.
func TestPromisedPage(t *testing.T) {
	node, npm := testtool.Node(t), testtool.Find(t, "npm", "it comes with Node")
	t.Setenv("npm_config_cache", t.TempDir())
	t.Setenv("npm_config_update_notifier", "false")
	dir := t.TempDir()
	write(t, filepath.Join(dir, "package.json"), `{"private":true}`)
	execute(t, testtool.Root("web"), npm, "pack", "--pack-destination", dir)
	packed, err := filepath.Glob(filepath.Join(dir, "*.tgz"))
	if err != nil || len(packed) != 1 {
		t.Fatalf("npm pack made %q, %v", packed, err)
	}
	execute(t, dir, npm, "install", "--offline", "--no-audit", "--no-fund", packed[0])
	write(t, filepath.Join(dir, "main.mjs"), golden.Read(t, testtool.Root("testdata/compat/page/main.mjs")))
	for name, value := range fleetOfOne(t) {
		t.Setenv(name, value)
	}
	printsAsThen(t, testtool.Root("testdata/compat/page/output.txt"), execute(t, dir, node, "--no-warnings", "main.mjs"))
}

// fleetOfOne runs an API and a relay that takes its tokens, and returns what a page is told of them.
func fleetOfOne(t *testing.T) (env map[string]string) {
	t.Helper()
	dir := t.TempDir()
	cfg := controlconf.Default()
	cfg.Listen, cfg.InternalListen, cfg.Store = "127.0.0.1:0", "", filepath.Join(dir, "store.db")
	cfg.FleetFile, cfg.OperatorKeyFile, cfg.MeterKeyFile = filepath.Join(dir, "fleet.json"), filepath.Join(dir, "operators"), filepath.Join(dir, "meters")
	const operator, meter = "ok_0123456789abcdef0123456789", "meter-key-0123456789abcdef"
	write(t, cfg.OperatorKeyFile, operator)
	write(t, cfg.MeterKeyFile, meter)
	write(t, cfg.FleetFile, `{"home":"north","regions":[{"id":"north","name":"North",
		"origin":{"id":"origin","url":"https://origin.example/"},"edges":[{"id":"edge","url":"https://edge.example/"}]}]}`)
	api, err := control.New(t.Context(), cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if err := api.Listen(); err != nil {
		t.Fatal(err)
	}
	inBackground(t, api.Run)

	url := "http://" + api.Addrs()["public"] + "/"
	var account struct{ Scope, Key string }
	post(t, url+"v1/accounts", operator, "", &account)
	var stream struct{ ID string }
	post(t, url+"v1/streams", account.Key, `{"namespace":"demo/cam","seats":1,"public":true}`, &stream)
	var reply struct {
		Scope struct{ Content json.RawMessage }
	}
	post(t, url+"v1/fleet/heartbeat", meter, `{"node":"edge","seq":1,"relay_ok":true}`, &reply)
	scope := filepath.Join(dir, "scope.json")
	write(t, scope, string(reply.Scope.Content))
	return map[string]string{"API": url, "STREAM": stream.ID, "RELAY": captions(t, scope, account.Scope+"/demo/cam")}
}

// captions runs a relay that has a broadcast with a track of that name, and returns its URL.
func captions(t *testing.T, scopeFile, broadcast string) (url string) {
	t.Helper()
	cfg := conf.Default()
	cfg.Listen.Bind, cfg.Listen.TLS.Generate, cfg.Web.HTTP.Listen = "127.0.0.1:0", []string{"localhost"}, "127.0.0.1:0"
	cfg.Auth.ScopeFile = scopeFile
	r, err := relay.New(cfg, relay.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Listen(t.Context()); err != nil {
		t.Fatal(err)
	}
	inBackground(t, func(ctx context.Context) error { return r.Run(ctx, ctx) })
	b := moq.NewBroadcast(r.Origin().Cache(), nil)
	track, err := b.Create("captions", moq.DefaultTrackInfo)
	if err != nil {
		t.Fatal(err)
	}
	if err := track.WriteGroup(4, moq.Frame{Timestamp: 40, Payload: []byte("Good")}, moq.Frame{Timestamp: 45, Payload: []byte("evening.")}); err != nil {
		t.Fatal(err)
	}
	track.Finish()
	r.Origin().Publish(broadcast, b)
	return "ws://" + r.Addrs()["http"].String() + "/"
}

// inBackground runs something until the test ends.
func inBackground(t *testing.T, run func(context.Context) error) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("Run: %v", err)
		}
	})
}

func post(t *testing.T, url, key, body string, to any) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+key)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode/100 != 2 || json.Unmarshal(answer, to) != nil {
		t.Fatalf("POST %s: %s, %v: %s", url, response.Status, err, answer)
	}
}
