package main

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/token"
)

// ask runs the program and returns what it prints.
func ask(t *testing.T, args ...string) string {
	t.Helper()
	var out, stderr strings.Builder
	if status := run(t.Context(), args, cli.Streams{In: strings.NewReader(""), Out: &out, Err: &stderr}); status != cli.ExitOK || stderr.Len() > 0 {
		t.Errorf("%q: status %d, %s", args, status, stderr.String())
	}
	return out.String()
}

// Man page and completions know every command with its flags.
func TestManual(t *testing.T) {
	page := ask(t, "--man")
	for _, want := range []string{`.SS moqmesh publish [flags] URL`, `.SS moqmesh token sign`, `.SS moqmesh fleet cordon [flags] NODE`,
		`.B \-\-expires \fITIME\fR`, `.B \-\-strict`, "\nmoqmesh \\- "} {
		if !strings.Contains(page, want) {
			t.Errorf("no %s in the man page", want)
		}
	}
	for _, c := range describe().Commands {
		if len(c.Commands) == 0 && (c.About == "" || c.Synopsis == "") {
			t.Errorf("%s is not described: %+v", c.Name, c)
		}
	}
	for words, want := range map[string]string{
		"pub":                             "publish",
		"fleet cor":                       "cordon",
		"token generate --algorithm Ed":   "EdDSA",
		"subscribe --protocol moq-lite-0": "moq-lite-07",
		"bench soak --scheme m":           "moqt",
		"check --ho":                      "--host",
	} {
		if got := ask(t, append([]string{"--complete"}, strings.Split(words, " ")...)...); !strings.HasPrefix(got, want+"\t") {
			t.Errorf("completions of %q: %q, want %s first", words, got, want)
		}
	}
}

// Completions offer algorithms that exist.
func TestAlgorithmsAreOffered(t *testing.T) {
	for _, name := range fixed("algorithm") {
		if strings.HasPrefix(name, "RS") || strings.HasPrefix(name, "PS") {
			continue // their keys take long
		}
		if _, err := token.GenerateKey(name, "", nil); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
