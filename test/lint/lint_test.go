//go:build lint

// Package lint holds new JavaScript, Python and Rust to the usual checks of those languages. A file is new if the
// revision [exempt] does not have it, under this name or another.
package lint

import (
	"errors"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// exempt is the last revision before these checks. The Makefile names it too, for errcheck.
const exempt = "991beaa"

// A check returns its findings about files below root.
type check func(t *testing.T, root string, files []string) string

// TestNewFiles runs each check on the new files, and on a sample that it must reject, so that a check which has stopped
// working is noticed while there are none.
func TestNewFiles(t *testing.T) {
	all := newFiles(t)
	for _, tc := range []struct {
		name    string
		applies func(file string) bool
		check   check
		sample  string // a file name
		text    string
		finding string
	}{
		{"eslint", isJavaScript, eslint, "a.js", "export const a = missing;\n", "no-undef"},
		{"tsc", isJavaScriptSource, tsc, "a.js", "export const twice = (n) => 2 * n;\n", "TS7006"},
		{"ruff", hasExtension(".py"), ruff, "a.py", "import os\n", "F401"},
		{"clippy", hasExtension(".rs"), clippy, "src/main.rs", "fn main() { for i in 0..1 { return drop(&i); } }\n", "never actually loops"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.CopyFS(dir, fstest.MapFS{
				tc.sample:    {Data: []byte(tc.text)},
				"Cargo.toml": {Data: []byte("[package]\nname = \"a\"\nversion = \"0.0.0\"\nedition = \"2021\"\n")},
			}); err != nil {
				t.Fatal(err)
			}
			if got := tc.check(t, dir, []string{tc.sample}); !strings.Contains(got, tc.finding) {
				t.Errorf("the findings in %q are %q, want %s", tc.text, got, tc.finding)
			}
			if files := slices.DeleteFunc(slices.Clone(all), func(file string) bool { return !tc.applies(file) }); len(files) > 0 {
				if findings := tc.check(t, testtool.Root(), files); findings != "" {
					t.Error(findings)
				}
			}
		})
	}
}

// newFiles lists the files that were added since exempt, committed or not. Git takes a moved file for the same while
// half of it is unchanged.
func newFiles(t *testing.T) []string {
	t.Helper()
	testproc.NeedCommit(t, exempt)
	added := gitFiles(t, "diff", "--name-only", "--find-renames", "-l0", "--diff-filter=A", exempt)
	return append(added, gitFiles(t, "ls-files", "--others", "--exclude-standard")...)
}

func hasExtension(extensions ...string) func(string) bool {
	return func(file string) bool { return slices.Contains(extensions, path.Ext(file)) }
}

func isJavaScript(file string) bool {
	return hasExtension(".js", ".mjs", ".cjs")(file) && path.Dir(file) != "web/bundle" && file != "web/captions/cea608.js" // which are generated
}

func isJavaScriptSource(file string) bool {
	return isJavaScript(file) && !slices.ContainsFunc(strings.Split(path.Dir(file), "/"), func(dir string) bool {
		return dir == "test" || dir == "testdata" || dir == "interop"
	})
}

// findings runs a checker in dir, and returns its output if it exits with an error.
func findings(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err == nil {
		return ""
	}
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		t.Fatal(err)
	}
	return string(out) + err.Error()
}

// about keeps the lines that are about the files, for checkers that also read the older files around them.
func about(output string, files []string) string {
	var kept strings.Builder
	for line := range strings.Lines(output) {
		if slices.ContainsFunc(files, func(file string) bool { return strings.HasPrefix(line, file+"(") || strings.HasPrefix(line, file+":") }) {
			kept.WriteString(line)
		}
	}
	return kept.String()
}

func nodeTool(t *testing.T, name string) string {
	t.Helper()
	testbrowser.NeedModules(t, testbrowser.ToolsDir)
	return testtool.Root(testbrowser.ToolsDir, "node_modules/.bin", name)
}

func eslint(t *testing.T, root string, files []string) string {
	return findings(t, root, nodeTool(t, "eslint"), append([]string{"--config", testtool.Root(testbrowser.ToolsDir, "eslint.config.js")}, files...)...)
}

func tsc(t *testing.T, root string, files []string) string {
	options := strings.Fields("--allowJs --checkJs --strict --noEmit --pretty false --target es2024 --module nodenext --lib es2024,dom,dom.iterable,dom.asynciterable")
	return about(findings(t, root, nodeTool(t, "tsc"), append(options, files...)...), files)
}

func ruff(t *testing.T, root string, files []string) string {
	return findings(t, root, testtool.Find(t, "ruff", "pip install ruff"), append([]string{"check", "--no-cache"}, files...)...)
}

// clippy checks the crate of each file.
func clippy(t *testing.T, root string, files []string) (all string) {
	testtool.Find(t, "cargo-clippy", "rustup component add clippy")
	for _, file := range files {
		crate := path.Dir(file)
		for ; crate != "."; crate = path.Dir(crate) {
			if _, err := os.Stat(filepath.Join(root, crate, "Cargo.toml")); err == nil {
				break
			}
		}
		out := findings(t, filepath.Join(root, crate), "cargo", "clippy", "--quiet", "--all-targets", "--message-format=short", "--", "--deny=warnings")
		if out != "" && !strings.Contains(out, ".rs:") {
			t.Fatalf("cargo clippy in %s: %s", crate, out)
		}
		all += about(out, []string{strings.TrimPrefix(file, crate+"/")})
	}
	return all
}
