//go:build lint

package lint

import (
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// The programs that are released for other operating systems compile there. Types are checked from source, which
// takes seconds; compiling everything for each system would take minutes.
func TestOtherPlatforms(t *testing.T) {
	testtool.DependOn(t, ".")
	for _, p := range []struct{ os, arch, programs string }{
		{"windows", "amd64", "./cmd/moqmesh"},
		{"darwin", "arm64", "./cmd/..."},
	} {
		t.Run(p.os, func(t *testing.T) {
			t.Parallel()
			typeCheck(t, p.os, p.arch, p.programs)
		})
	}
}

// TestPlainQUIC checks that all packages and their tests compile with unmodified quic-go, as plain go commands build.
func TestPlainQUIC(t *testing.T) {
	testtool.DependOn(t, ".")
	t.Setenv("GOWORK", "off")
	typeCheck(t, runtime.GOOS, runtime.GOARCH, "-test", "./...")
}

// listed is a package as "go list" prints it.
type listed struct {
	ImportPath, Dir, Name string
	GoFiles               []string
	ImportMap             map[string]string // of vendored packages
}

// typeCheck reports the type errors of the packages that args select in "go list", and of all that they import.
func typeCheck(t *testing.T, system, arch string, args ...string) {
	cmd := exec.CommandContext(t.Context(), "go", "list", "-deps", "-json=ImportPath,Dir,Name,GoFiles,ImportMap")
	cmd.Args = append(cmd.Args, args...)
	cmd.Env = append(os.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0")
	cmd.Dir, cmd.Stderr = "../..", t.Output()
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	done, programs := importer{"unsafe": types.Unsafe}, 0
	for list := json.NewDecoder(out); ; { // imports come before those that import them
		var p listed
		if err := list.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		if p.ImportPath != "unsafe" && !strings.HasSuffix(p.ImportPath, ".test") { // the main package of a test is generated
			done[p.ImportPath] = done.check(t, p, arch)
		}
		if p.Name == "main" {
			programs++
		}
	}
	if err := cmd.Wait(); err != nil || programs == 0 {
		t.Fatalf("go list: %v; %d programs", err, programs)
	}
}

// importer holds the packages that have been checked, by path.
type importer map[string]*types.Package

// check reads one package. Only ours are read whole.
func (done importer) check(t *testing.T, p listed, arch string) *types.Package {
	fset, whole := token.NewFileSet(), strings.HasPrefix(p.ImportPath, "github.com/moqmesh/moqmesh/")
	var files []*ast.File
	for _, name := range p.GoFiles {
		f, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	cfg := types.Config{
		Importer: mapped{done, p.ImportMap}, Sizes: types.SizesFor("gc", arch), IgnoreFuncBodies: !whole,
		Error: func(err error) {
			if whole {
				t.Error(err)
			}
		},
	}
	pkg, _ := cfg.Check(p.ImportPath, fset, files, nil) // errors have been reported
	return pkg
}

// mapped finds what one package imports.
type mapped struct {
	done importer
	from map[string]string
}

func (m mapped) Import(path string) (*types.Package, error) {
	if other := m.from[path]; other != "" {
		path = other
	}
	if pkg := m.done[path]; pkg != nil {
		return pkg, nil
	}
	return nil, errors.New(path + " is not listed")
}
