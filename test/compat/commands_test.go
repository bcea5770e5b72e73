//go:build e2e

package compat

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// promised is the folder with the names of the last release, and the stored data of all.
var promised = testtool.Root("testdata/compat")

// kept demands that everything in a list is still there. New things pass.
func kept(t *testing.T, list string, now []string) {
	t.Helper()
	golden.Promised(t, filepath.Join(promised, list), now)
}

// deprecated matches what a help text says about a setting's earlier name, and about a deprecated setting or command.
var deprecated = regexp.MustCompile(`(?m)^ +Deprecated: --.*\n|^  --.*\n +Deprecated: [^-].*\n|^  [a-z-]+ +deprecated: .*\n`)

// helpOf is what a command says of itself, without what is deprecated.
func helpOf(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), testproc.Program(t, program), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, out)
	}
	return deprecated.ReplaceAllString(string(out), "")
}

// TestPromisedCommands: commands, flags, variables and keys of files that the last release had.
func TestPromisedCommands(t *testing.T) {
	t.Parallel()
	setting := regexp.MustCompile(`--[a-z0-9-]+|\[key [a-z0-9_.]+|env [A-Z0-9_]+`)
	kept(t, "relay-settings.txt", setting.FindAllString(helpOf(t, "moqmesh-relay", "--help"), -1))
	kept(t, "control-settings.txt", setting.FindAllString(helpOf(t, "moqmesh-control", "serve", "--help"), -1))
	kept(t, "meter-settings.txt", setting.FindAllString(helpOf(t, "moqmesh-meter", "--help"), -1))
	kept(t, "ingest-settings.txt", setting.FindAllString(helpOf(t, "moqmesh-ingest", "--help"), -1))
	kept(t, "archive-settings.txt", setting.FindAllString(helpOf(t, "moqmesh-archive", "--help"), -1))
	kept(t, "hls-settings.txt", setting.FindAllString(helpOf(t, "moqmesh-hls", "--help"), -1))
	kept(t, "transcode-settings.txt", setting.FindAllString(helpOf(t, "moqmesh-transcode", "--help"), -1))

	commands, flags := toolCommands(t)
	control, _, _ := strings.Cut(helpOf(t, "moqmesh-control", "-h"), "\nCommands that")
	for _, m := range commandLine.FindAllStringSubmatch(control, -1) {
		commands = append(commands, "moqmesh-control "+m[1])
	}
	kept(t, "commands.txt", commands)
	kept(t, "tool-flags.txt", flags)
}

var (
	commandLine = regexp.MustCompile(`(?m)^  ([a-z][a-z-]+) `)
	flagLine    = regexp.MustCompile(`(?m)^  --[a-z0-9-]+`)
)

// toolCommands returns all commands of moqmesh below the given one, and their flags.
func toolCommands(t *testing.T, command ...string) (commands, flags []string) {
	t.Helper()
	help := helpOf(t, "moqmesh", append(slices.Clone(command), "-h")...)
	if usage, _, _ := strings.Cut(help, "\n"); !strings.Contains(usage, " COMMAND ") {
		for _, flag := range flagLine.FindAllString(help, -1) {
			flags = append(flags, strings.Join(command, " ")+flag)
		}
		return nil, flags
	}
	for _, m := range commandLine.FindAllStringSubmatch(help, -1) {
		sub := append(slices.Clone(command), m[1])
		subCommands, subFlags := toolCommands(t, sub...)
		commands = append(append(commands, "moqmesh "+strings.Join(sub, " ")), subCommands...)
		flags = append(flags, subFlags...)
	}
	return commands, flags
}

// TestPromisedFields: what programs read of a relay's sessions and routes, while a publisher and a
// viewer are there, and of its session log.
func TestPromisedFields(t *testing.T) {
	t.Parallel()
	dir, addr, internal := t.TempDir(), testproc.FreeAddr(t), testproc.FreeAddr(t)
	log, admin, keyFile := filepath.Join(dir, "sessions.jsonl"), testproc.FreeAddr(t), filepath.Join(dir, "admin.key")
	if err := os.WriteFile(keyFile, []byte(adminSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	testproc.Start(t, "relay", exec.Command(testproc.Program(t, "moqmesh-relay"), "--listen", addr, "--listen-tls-generate", "localhost",
		"--web-http-listen", addr, "--internal-listen", internal, "--auth-public", "**", "--session-log-file", log,
		"--admin-listen", admin, "--admin-key-file", keyFile))
	operator := "http://" + internal
	testproc.Eventually(t, "relay ready", func() error { _, err := documentFields(operator + "/nodes"); return err })
	testproc.Start(t, "publisher", exec.Command(testproc.Program(t, "moqmesh"), "publish", "http://"+addr, "--name", "cam", "--synthetic"))
	watch := exec.Command(testproc.Program(t, "moqmesh"), "subscribe", "http://"+addr, "--name", "cam")
	plays := make(chan struct{})
	watch.Stdout = &testproc.FirstWrite{Do: func() { close(plays) }}
	viewer := testproc.Start(t, "viewer", watch)
	select {
	case <-plays:
	case <-time.After(testproc.Timeout):
		t.Fatal("the viewer gets nothing")
	}
	for path, list := range map[string]string{"/sessions": "sessions-fields.txt", "/routes": "routes-fields.txt"} {
		var now []string
		testproc.Eventually(t, path, func() (err error) {
			if now, err = documentFields(operator + path); err == nil && !slices.Contains(now, "sessions.rtt_ms") && !slices.Contains(now, "routes.serving.rule") {
				err = testproc.ErrNotYet
			}
			return err
		})
		kept(t, list, now)
	}
	for list, url := range map[string]string{
		"nodes-fields.txt": operator + "/nodes", "state-fields.txt": "http://" + admin + "/v1/state", "certificates-fields.txt": "http://" + addr + "/certificates.json",
	} {
		now, err := documentFields(url)
		if err != nil {
			t.Fatal(err)
		}
		kept(t, list, now)
	}
	checkRoutes(t, "relay-routes.txt", map[string]string{"web": addr, "internal": internal, "admin": admin})
	viewer.Stop()
	var text []byte
	testproc.Eventually(t, "the viewer's record", func() (err error) {
		if text, err = os.ReadFile(log); err == nil && !strings.HasSuffix(string(text), "\n") {
			err = testproc.ErrNotYet
		}
		return err
	})
	var now []string
	for line := range strings.Lines(string(text)) {
		var record map[string]any
		if err := json.Unmarshal([]byte(line), &record); err != nil {
			t.Fatal(err)
		}
		now = slices.AppendSeq(now, maps.Keys(record))
	}
	kept(t, "session-log-fields.txt", now)
}

// checkRoutes makes the requests of a list, each a line with the listener, method, path and any body.
func checkRoutes(t *testing.T, list string, listeners map[string]string) {
	t.Helper()
	for line := range strings.Lines(golden.Read(t, filepath.Join(promised, list))) {
		words := strings.Fields(line)
		request, err := http.NewRequestWithContext(t.Context(), words[1], "http://"+listeners[words[0]]+words[2], strings.NewReader(strings.Join(words[3:], " ")))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Accept", "text/html, */*")                             // the relay's page is for browsers only
		request.Header.Set("X-Original-URI", "/tn_a/show.hang/.rewind/index.m3u8") // for the HLS server's /.verify
		if words[0] == "admin" {
			request.Header.Set("Authorization", "Bearer "+adminSecret)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode/100 != 2 {
			t.Errorf("%s: %q was promised, and is answered with %s", list, words, response.Status)
		}
	}
}

// documentFields are the paths of a JSON document's fields, those within lists as well.
func documentFields(url string) ([]string, error) {
	request, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", "application/json")
	request.Header.Set("Authorization", "Bearer "+adminSecret) // only the admin port reads it
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var document any
	if err := json.NewDecoder(response.Body).Decode(&document); err != nil {
		return nil, fmt.Errorf("%s: %w", url, err)
	}
	return fieldsOf("", document), nil
}

func fieldsOf(prefix string, v any) (list []string) {
	switch v := v.(type) {
	case []any:
		for _, e := range v {
			list = append(list, fieldsOf(prefix, e)...)
		}
	case map[string]any:
		for name, e := range v {
			list = append(list, prefix+name)
			list = append(list, fieldsOf(prefix+name+".", e)...)
		}
	}
	return list
}

// adminSecret is the key of the relay's admin port.
const adminSecret = "0123456789abcdef"
