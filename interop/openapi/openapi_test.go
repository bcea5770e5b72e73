//go:build interop

// Package openapi generates clients from the document of the control API, and runs them against it.
package openapi

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func TestMain(m *testing.M) { testproc.Main(m) }

// TestGoClient uses openapi-generator with its default options.
func TestGoClient(t *testing.T) {
	java := testtool.Find(t, "java", "install Java 25")
	jar := installed(t, ".generator/openapi-generator-cli.jar")
	api, dir := startAPI(t)
	run(t, dir, java, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar", jar,
		"generate", "-i", "openapi.json", "-g", "go", "-o", "client")
	write(t, dir, "main.go", golden.Read(t, "testdata/main.go"))
	write(t, dir, "go.mod", "module program\n\ngo 1.24\n")
	for _, unused := range []string{"client/go.mod", "client/go.sum"} { // they name modules that only its tests need
		if err := os.Remove(filepath.Join(dir, unused)); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("GOWORK", "off")
	run(t, dir, "go", "build", "-o", "program", ".")
	exercise(t, api, dir, filepath.Join(dir, "program"))
}

// TestTypeScriptClient uses openapi-typescript and openapi-fetch.
func TestTypeScriptClient(t *testing.T) {
	node, modules := testtool.Node(t), installed(t, "node_modules")
	api, dir := startAPI(t)
	if err := os.Symlink(modules, filepath.Join(dir, "node_modules")); err != nil {
		t.Fatal(err)
	}
	write(t, dir, "main.mts", golden.Read(t, "testdata/main.mts"))
	run(t, dir, node, "node_modules/.bin/openapi-typescript", "openapi.json", "--output", "api.mts")
	run(t, dir, node, "node_modules/.bin/tsc", "--strict", "--skipLibCheck", "--module", "nodenext", "main.mts")
	exercise(t, api, dir, node, "main.mjs")
}

func installed(t *testing.T, name string) string {
	t.Helper()
	path := testtool.Root("interop/openapi", name)
	if _, err := os.Stat(path); err != nil {
		testtool.Missing(t, filepath.Base(name), "interop/install openapi")
	}
	return path
}

// startAPI returns the URL of an API, and a folder with its document.
func startAPI(t *testing.T) (api, dir string) {
	t.Helper()
	f := testfleet.New(t, testfleet.Options{})
	f.Control.Set(testfleet.Settings{"webhook_networks": []string{"127.0.0.1"}})
	f.Start(t, f.Control)
	api, dir = strings.TrimSuffix(f.Control.URL("/"), "/"), t.TempDir()
	write(t, dir, "openapi.json", testfleet.Await(t, api+"/v1/openapi.json", "openapi"))
	return api, dir
}

// exercise runs a client against the API, and against what a later release may make of it. The client prints the
// over_limit of an account, and the field that it does not know.
func exercise(t *testing.T, api, dir string, client ...string) {
	t.Helper()
	for at, want := range map[string]string{api: "warn -\n", laterRelease(t, api): "throttle new\n"} {
		if got := run(t, dir, append(client, at, testfleet.OperatorKey)...); got != want {
			t.Errorf("the client printed %q, want %q", got, want)
		}
	}
}

// laterRelease returns the URL of a proxy that adds to the responses of an API.
func laterRelease(t *testing.T, api string) string {
	t.Helper()
	target, err := url.Parse(api)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ModifyResponse = func(r *http.Response) error {
		if !strings.HasSuffix(r.Header.Get("Content-Type"), "json") {
			return nil
		}
		var v any
		in := json.NewDecoder(r.Body)
		in.UseNumber()
		if err := in.Decode(&v); err != nil {
			return err
		}
		extend(v)
		body, err := json.Marshal(v)
		if err != nil {
			return err
		}
		r.Header.Del("Content-Length")
		err = r.Body.Close()
		r.Body = io.NopCloser(bytes.NewReader(body))
		return err
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	return server.URL
}

// extend gives an object and the entries of its lists a new field, and over_limit a new value.
func extend(v any) {
	object, ok := v.(map[string]any)
	if !ok {
		return
	}
	for _, field := range object {
		list, _ := field.([]any)
		for _, entry := range list {
			extend(entry)
		}
	}
	object["added_later"] = "new"
	if object["over_limit"] != nil {
		object["over_limit"] = "throttle"
	}
}

func run(t *testing.T, dir string, command ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	var stdout, stderr bytes.Buffer
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &stdout, &stderr
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, &stdout, &stderr)
	}
	return stdout.String()
}

func write(t *testing.T, dir, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
