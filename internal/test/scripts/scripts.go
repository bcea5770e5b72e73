// Package scripts runs tests written as text: a question, a line of dashes, and the expected answer up to an empty
// line.
package scripts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// Run compares the answers in the files with those of ask. begin is called for each file. Answers are empty or end with
// a newline, and contain no empty lines.
func Run(t *testing.T, pattern string, begin func(*testing.T) (ask func(question string) string)) {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			golden.File(t, file, replay(string(text), begin(t)))
		})
	}
}

// replay returns the script with the current answers.
func replay(text string, ask func(string) string) string {
	var out, question strings.Builder
	asking := true
	for line := range strings.Lines(text) {
		switch {
		case asking && line == "----\n":
			out.WriteString(line + ask(question.String()))
			question.Reset()
			asking = false
		case asking:
			out.WriteString(line)
			question.WriteString(line)
		case line == "\n":
			out.WriteString(line)
			asking = true
		}
	}
	return out.String()
}
