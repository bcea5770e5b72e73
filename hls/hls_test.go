package hls

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/hls/internal/server"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// TestDocument checks the manual's tables of settings and metrics against the code.
func TestDocument(t *testing.T) {
	golden.Settings(t, server.Schema("").Keys(), "../docs/reference/hls.md", "../deploy/helm/moqmesh/settings/hls.txt")
	metrics := "| series | label | meaning |\n|---|---|---|\n"
	for _, m := range server.Metrics {
		metrics += fmt.Sprintf("| `%s` | %s | %s |\n", m.Name, m.Label, m.Help)
	}
	golden.Table(t, "../docs/reference/hls.md", "metrics", metrics)
}

// A server that cannot start says which setting is wrong.
func TestFaults(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = taken.Close() }()
	valid := "--connect moqt://" + taken.Addr().String() + " --auth-public ** --listen " + taken.Addr().String()
	for args, want := range map[string][]string{
		"":                                     {"connect.urls: missing", "listen: missing", "nobody may watch"},
		valid + " --tls-listen 127.0.0.1:0":    {"needs tls.cert"},
		valid + " --index-part 100ms":          {"want 200ms to 2s"},
		valid + " --index-target 2500ms":       {"want whole seconds"},
		valid + " --archive-url archive":       {"want a URL"},
		valid + " --cdn-secret-file hls.go":    {"cdn.secret_file", "at least 16 characters"},
		valid + " --auth-scope-file none.json": {"auth.scope_file", "none.json"},
		valid:                                  {"moqmesh-hls: listen:", "in use"},
	} {
		var said strings.Builder
		status := run(t.Context(), &service.Process{Args: strings.Fields(args + " --logging-level error"), Stdout: &said, Stderr: &said})
		for _, text := range want {
			if status == 0 || !strings.Contains(said.String(), text) {
				t.Errorf("%s: status %d, said %q; want %q", args, status, said.String(), text)
			}
		}
	}
}
