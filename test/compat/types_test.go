//go:build e2e

package compat

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestWebTypes holds the types of web/ to its comments. The example in its README and pages that were
// written for the last release compile with them.
func TestWebTypes(t *testing.T) {
	t.Parallel()
	testbrowser.NeedModules(t, testbrowser.ToolsDir)
	dir := t.TempDir()
	args := []string{"--allowJs", "--declaration", "--emitDeclarationOnly", "--outDir", dir}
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
	promise, err := os.ReadFile(filepath.Join(promised, "web.ts"))
	if err != nil {
		t.Fatal(err)
	}
	compiles(t, string(promise))
	checkReleasedTypes(t)
}

// checkReleasedTypes compiles today's declarations against those of the last release: each export has to fit its old type,
// and each named type has to keep its fields.
func checkReleasedTypes(t *testing.T) {
	t.Helper()
	released := filepath.Join(promised, "web-types")
	if golden.Release() {
		if err := errors.Join(os.RemoveAll(released), os.CopyFS(released, os.DirFS(testtool.Root("web/types")))); err != nil {
			t.Fatal(err)
		}
	}
	files := fstest.MapFS{"package.json": {Data: []byte(`{"type":"module"}`)}}
	for side, dir := range map[string]string{"was": released, "now": testtool.Root("web/types")} {
		err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() { // a class with private fields is compatible with itself only
				files[side+"/"+name] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(golden.Read(t, filepath.Join(dir, name)), "#private;", ""))}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	var program strings.Builder
	program.WriteString("type Keeps<Was extends Now, Now> = Was;\n")
	for i, module := range webModules {
		fmt.Fprintf(&program, "import * as was%d from './was/%s.js';\nimport * as now%[1]d from './now/%[2]s.js';\nnow%[1]d satisfies typeof was%[1]d;\n", i, module)
		for _, m := range regexp.MustCompile(`(?m)^export type (\w+) `).FindAllSubmatch(files["was/"+module+".d.ts"].Data, -1) {
			fmt.Fprintf(&program, "type %s%d = Keeps<keyof was%[2]d.%[1]s, keyof now%[2]d.%[1]s>;\n", m[1], i)
		}
	}
	files["main.ts"] = &fstest.MapFile{Data: []byte(program.String())}
	app := t.TempDir()
	if err := os.CopyFS(app, files); err != nil {
		t.Fatal(err)
	}
	// Parameters are compared both ways, or a class that a function takes could never get another method.
	typescript(t, app, "--strict", "--strictFunctionTypes", "false", "--noEmit", "main.ts")
}

// webModules are the entry points of the browser package.
var webModules = []string{"moq", "chooser", "api", "moq-player", "broadcast", "moq-publisher"}

func checkExample(t *testing.T) {
	t.Helper()
	readme, err := os.ReadFile(testtool.Root("web/README.md"))
	if err != nil {
		t.Fatal(err)
	}
	m := regexp.MustCompile("(?s)```js\n(.*?)```").FindSubmatch(readme)
	if m == nil {
		t.Fatal("web/README.md has no example")
	}
	compiles(t, string(m[1]))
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
