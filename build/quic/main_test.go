package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestCopyTakesAController: the additions fit the version in go.mod, and a connection of the copy
// does what its controller says.
func TestCopyTakesAController(t *testing.T) {
	testtool.Slow(t)
	t.Chdir("../..")
	dir := t.TempDir()
	if err := run(dir, false); err != nil {
		t.Fatal(err)
	}
	version, err := project{work: "off"}.goCommand("list", "-m", "-f", "{{.Version}}", module)
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.ReadFile("build/quic/testdata/program/main.go")
	if err != nil {
		t.Fatal(err)
	}
	sums, err := os.ReadFile("go.sum")
	if err != nil {
		t.Fatal(err)
	}
	mod := fmt.Sprintf("module program\n\ngo 1.27.0\n\nrequire %s %s\n\nreplace %[1]s => ../quic-go\n", module, version)
	for name, data := range map[string][]byte{"main.go": program, "go.sum": sums, "go.mod": []byte(mod)} {
		if err := os.MkdirAll(filepath.Join(dir, "program"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "program", name), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), "go", "run", "-mod=mod", ".")
	cmd.Dir, cmd.Env = filepath.Join(dir, "program"), append(os.Environ(), "GOWORK=off", "QUIC_GO_DISABLE_RECEIVE_BUFFER_WARNING=true")
	cmd.Stderr = t.Output() // where the go command lists what it downloads
	out, err := cmd.Output()
	if want := strings.Repeat("received 1000000 true\n", 3) + "in use true\n"; err != nil || string(out) != want {
		t.Errorf("the program says %v:\n%s\nwant\n%s", err, out, want)
	}
}

// TestEdit: what is added or set stands where it belongs, and a release that has moved that place
// is refused.
func TestEdit(t *testing.T) {
	const source = "package p\n\nconst most = 20 * 1024\n\ntype sender struct{ a int }\n\nfunc (s *sender) Mode() { s.a++ }\n"
	name := filepath.Join(t.TempDir(), "p.go")
	if err := os.WriteFile(name, []byte(source), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, in := range []string{"sender", "Mode"} {
		err := edit(name, func(f *ast.File) (from, to token.Pos, text string) {
			return beginning(f, in), beginning(f, in), " /*" + in + "*/"
		})
		if err != nil {
			t.Errorf("%s: %v", in, err)
		}
	}
	err := edit(name, func(f *ast.File) (from, to token.Pos, text string) { from, to = value(f, "most"); return from, to, "7" })
	if err != nil {
		t.Error(err)
	}
	want := "package p\n\nconst most = 7\n\ntype sender struct{ /*sender*/ a int }\n\nfunc (s *sender) Mode() { /*Mode*/ s.a++ }\n"
	if got, err := os.ReadFile(name); err != nil || string(got) != want {
		t.Errorf("got %v\n%s\nwant\n%s", err, got, want)
	}
	if edit(name, func(f *ast.File) (from, to token.Pos, text string) {
		from = beginning(f, "MigratedPath")
		return from, from, ""
	}) == nil {
		t.Error("a function that is gone was found")
	}
}
