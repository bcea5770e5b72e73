package interop

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// TestWebTypes holds the types of web/ to its comments. The example in its README and pages that were
// written for the last release compile with them.
func TestWebTypes(t *testing.T) {
	needModules(t)
	dir := t.TempDir()
	typescript(t, ".", "--allowJs", "--declaration", "--emitDeclarationOnly", "--outDir", dir,
		"../web/moq.js", "../web/chooser.js", "../web/api.js", "../web/moq-player.js", "../web/broadcast.js", "../web/moq-publisher.js")
	made := os.DirFS(dir)
	err := fs.WalkDir(made, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := fs.ReadFile(made, name)
		if err != nil {
			return err
		}
		file := filepath.Join("../web/types", name)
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
}

func checkExample(t *testing.T) {
	t.Helper()
	readme, err := os.ReadFile("../web/README.md")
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
	web, err := filepath.Abs("../web")
	if err != nil {
		t.Fatal(err)
	}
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
	compiler, err := filepath.Abs(filepath.Join(jsDir, "node_modules/typescript/lib/tsc.js"))
	if err != nil {
		t.Fatal(err)
	}
	const about = "--target es2024 --module nodenext --lib es2024,dom,dom.iterable,dom.asynciterable"
	cmd := exec.Command("node", slices.Concat([]string{compiler}, strings.Fields(about), args)...)
	cmd.Dir = dir
	run(t, "tsc", 2*time.Minute, cmd)
}
