//go:build e2e

package compat

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestWebTypes holds the types of web/ to its comments. The examples in its README compile with them.
func TestWebTypes(t *testing.T) {
	t.Parallel()
	testbrowser.NeedModules(t, testbrowser.ToolsDir)
	dir := t.TempDir()
	// Strict inference would add undefined to types that were released without it.
	args := []string{"--allowJs", "--strict", "false", "--declaration", "--emitDeclarationOnly", "--outDir", dir}
	for _, module := range webModules {
		args = append(args, module+".js")
	}
	typescript(t, testtool.Root("web"), args...)
	made := os.DirFS(dir)
	err := fs.WalkDir(made, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := fs.ReadFile(made, name)
		if err != nil {
			return err
		}
		file := filepath.Join(testtool.Root("web/types"), name)
		if golden.Rewrite() {
			if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
				return err
			}
		}
		golden.File(t, file, string(text))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	checkExample(t)
}

// webModules are the entry points of the browser package.
var webModules = []string{"moq", "chooser", "api", "moq-player", "broadcast", "moq-publisher", "messages"}

func checkExample(t *testing.T) {
	t.Helper()
	readme, err := os.ReadFile(testtool.Root("web/README.md"))
	if err != nil {
		t.Fatal(err)
	}
	examples := regexp.MustCompile("(?s)```js\n(.*?)```").FindAllSubmatch(readme, -1)
	if examples == nil {
		t.Fatal("web/README.md has no example")
	}
	for i, example := range examples {
		if program := string(example[1]); i == 0 || strings.Contains(program, "moqmesh/messages") {
			compiles(t, program)
		}
	}
}

// compiles demands that a program in TypeScript compiles that has installed the package.
func compiles(t *testing.T, program string) {
	t.Helper()
	web := testtool.Root("web")
	app := t.TempDir()
	if err := os.Mkdir(filepath.Join(app, "node_modules"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(web, filepath.Join(app, "node_modules", "moqmesh")); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"package.json": `{"type":"module"}`, "main.ts": program} {
		if err := os.WriteFile(filepath.Join(app, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	typescript(t, app, "--strict", "--noEmit", "main.ts")
}

// typescript runs the compiler in a folder.
func typescript(t *testing.T, dir string, args ...string) {
	t.Helper()
	compiler := testtool.Root(testbrowser.ToolsDir, "node_modules/typescript/lib/tsc.js")
	const about = "--target es2024 --module nodenext --lib es2024,dom,dom.iterable,dom.asynciterable"
	cmd := exec.Command("node", slices.Concat([]string{compiler}, strings.Fields(about), args)...)
	cmd.Dir = dir
	testproc.Run(t, "tsc", cmd)
}
