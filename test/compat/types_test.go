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
	if breaks := typeBreaks(t, released, testtool.Root("web/types"), webModules); breaks != "" {
		t.Errorf("web/types does not fit the types of the last release:\n%s", breaks)
	}
}

func TestTypeBreaksAreFound(t *testing.T) {
	t.Parallel()
	testbrowser.NeedModules(t, testbrowser.ToolsDir)
	const was = "export function f(a: string): number;\nexport class C { #private; m(): void; }\nexport type Options = { a?: string };\n"
	edits := []struct {
		from, to string
		breaks   bool
	}{
		{"a: string)", "a: string, b?: number)", false},
		{"m(): void;", "m(): void; n(): void;", false},
		{"a?: string", "a?: string; b?: string", false},
		{"function f", "function g", true},
		{"a: string)", "a: string, b: number)", true},
		{": number;", ": string;", true},
		{"m()", "n()", true},
		{"a?: string", "b?: string", true},
		{"type Options", "type Settings", true},
	}
	dir, files := t.TempDir(), fstest.MapFS{}
	var modules []string
	for i, edit := range edits {
		module := fmt.Sprint("m", i)
		files["was/"+module+".d.ts"] = &fstest.MapFile{Data: []byte(was)}
		files["now/"+module+".d.ts"] = &fstest.MapFile{Data: []byte(strings.Replace(was, edit.from, edit.to, 1))}
		modules = append(modules, module)
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	got := typeBreaks(t, filepath.Join(dir, "was"), filepath.Join(dir, "now"), modules)
	for i, edit := range edits {
		if strings.Contains(got, "check-"+modules[i]+".ts(") != edit.breaks {
			t.Errorf("%+v: the compiler says\n%s", edit, got)
		}
	}
}

// typeBreaks returns the compiler's errors where the modules declared in one folder do not fit those in an earlier one.
func typeBreaks(t *testing.T, was, now string, modules []string) string {
	t.Helper()
	files := fstest.MapFS{"package.json": {Data: []byte(`{"type":"module"}`)}}
	for side, dir := range map[string]string{"was": was, "now": now} {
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
	// Parameters are compared both ways, or a class that a function takes could never get another method.
	args := []string{"--strict", "--strictFunctionTypes", "false", "--noEmit"}
	for _, module := range modules {
		if files["was/"+module+".d.ts"] == nil { // it is new
			continue
		}
		program := fmt.Sprintf("import * as was from './was/%s.js';\nimport * as now from './now/%[1]s.js';\n", module) +
			"now satisfies typeof was;\ntype Keeps<Was extends Now, Now> = Was;\n"
		for _, m := range regexp.MustCompile(`(?m)^export type (\w+) `).FindAllSubmatch(files["was/"+module+".d.ts"].Data, -1) {
			program += fmt.Sprintf("type Kept%s = Keeps<keyof was.%[1]s, keyof now.%[1]s>;\n", m[1])
		}
		name := "check-" + module + ".ts"
		files[name], args = &fstest.MapFile{Data: []byte(program)}, append(args, name)
	}
	app := t.TempDir()
	if err := os.CopyFS(app, files); err != nil {
		t.Fatal(err)
	}
	out, err := tsc(app, args...).CombinedOutput()
	if err != nil && !strings.Contains(string(out), "error TS") {
		t.Fatalf("tsc: %v\n%s", err, out)
	}
	return string(out)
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
	testproc.Run(t, "tsc", tsc(dir, args...))
}

func tsc(dir string, args ...string) *exec.Cmd {
	compiler := testtool.Root(testbrowser.ToolsDir, "node_modules/typescript/lib/tsc.js")
	const about = "--target es2024 --module nodenext --lib es2024,dom,dom.iterable,dom.asynciterable"
	cmd := exec.Command("node", slices.Concat([]string{compiler}, strings.Fields(about), args)...)
	cmd.Dir = dir
	return cmd
}
