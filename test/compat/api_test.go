//go:build e2e

package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/format"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestPromisedAPI compiles programs outside the module that use every exported name of a release
// as it was: a name that is gone or has another type fails here. New names pass.
func TestPromisedAPI(t *testing.T) {
	testtool.DependOnTree(t)
	prefix := testtool.Root("testdata/compat/api-")
	if golden.Release() {
		commit := strings.TrimSpace(execute(t, testtool.Root(), "git", "rev-parse", "--short=7", "HEAD"))
		if err := os.WriteFile(prefix+commit+".go.txt", apiProgram(t), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	programs, err := filepath.Glob(prefix + "*.go.txt")
	if err != nil || len(programs) < 2 {
		t.Fatalf("programs of releases: %q, %v", programs, err)
	}
	for _, program := range programs {
		// The file lies outside the module, so it cannot use internal packages. Ours are in the build cache.
		file := filepath.Join(t.TempDir(), "program.go")
		write(t, file, strings.Replace(golden.Read(t, program), "\npackage main\n", "\npackage unlinked\n", 1))
		cmd := exec.CommandContext(t.Context(), "go", "build", "-gcflags=-e", file) // -e: all errors
		cmd.Dir = testtool.Root()
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%s does not compile (%v):\n%s", program, err, out)
		}
	}
}

// apiProgram writes that program for the API of today.
func apiProgram(t *testing.T) []byte {
	out, err := exec.CommandContext(t.Context(), "go", "-C", testtool.Root(), "list", "-deps", "-export", "-json=ImportPath,Name,Export", "./...").Output()
	if err != nil {
		t.Fatal(err)
	}
	exports := make(map[string]string)
	var ours []string
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p struct{ ImportPath, Name, Export string }
		if err := d.Decode(&p); err == io.EOF {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		exports[p.ImportPath] = p.Export
		if strings.HasPrefix(p.ImportPath, module) && p.Name != "main" && p.Export != "" && // "" = tests alone
			!strings.Contains(p.ImportPath, "/internal/") {
			ours = append(ours, p.ImportPath)
		}
	}
	slices.Sort(ours)
	w := &apiWriter{imports: make(map[string]string)}
	gc := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	for _, path := range ours {
		p, err := gc.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				w.object(o)
			}
		}
	}
	text, err := format.Source(w.file())
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// apiWriter writes a declaration for each use of a name.
type apiWriter struct {
	bytes.Buffer
	imports map[string]string // by path
	impls   int
}

func (w *apiWriter) file() []byte {
	head := "// Every exported name of a release, as a program outside the module uses it. Generated: see docs/reference/compatibility.md.\n" +
		"\npackage main\n\nimport (\n"
	var lines []string
	for path, name := range w.imports {
		lines = append(lines, fmt.Sprintf("\t%s %q\n", name, path))
	}
	slices.Sort(lines)
	return []byte(head + strings.Join(lines, "") + ")\n\nfunc main() {}\n\n" + w.String())
}

// pkg names a package in the program.
func pkg(p *types.Package) string {
	return strings.NewReplacer("/", "_", ".", "_", "-", "_").Replace(strings.TrimPrefix(p.Path(), module))
}

// hidden finds names of types that a program outside cannot write.
var hidden = regexp.MustCompile(`\w\.[a-z_]|\b(\w+_)?internal_|^untyped `)

// typed is a type as the program writes it; "" where it cannot.
func (w *apiWriter) typed(t types.Type) string {
	used := make(map[string]string)
	s := types.TypeString(t, func(p *types.Package) string {
		used[p.Path()] = pkg(p)
		return used[p.Path()]
	})
	if hidden.MatchString(s) {
		return ""
	}
	maps.Copy(w.imports, used)
	return s
}

// use declares that an expression has a type.
func (w *apiWriter) use(keyword string, t types.Type, expression string) {
	fmt.Fprintf(w, "%s _ %s = %s\n", keyword, w.typed(t), expression)
}

func (w *apiWriter) object(o types.Object) {
	w.imports[o.Pkg().Path()] = pkg(o.Pkg())
	name := pkg(o.Pkg()) + "." + o.Name()
	switch o := o.(type) {
	case *types.Const:
		w.use("const", o.Type(), name)
	case *types.Var:
		w.use("var", types.NewPointer(o.Type()), "&"+name)
	case *types.Func:
		if s := o.Signature(); s.TypeParams().Len() == 0 {
			w.use("var", function(nil, s), name)
		}
	case *types.TypeName:
		if named, ok := o.Type().(*types.Named); !ok {
			fmt.Fprintf(w, "var _ %s\n", name)
		} else if named.TypeParams().Len() == 0 {
			w.named(name, named)
		}
	}
}

// function is the type of a method expression, or of a function without a receiver, whose
// parameters have no names.
func function(receiver types.Type, s *types.Signature) *types.Signature {
	bare := func(tuple *types.Tuple) (list []*types.Var) {
		for v := range tuple.Variables() {
			list = append(list, types.NewParam(token.NoPos, nil, "", v.Type()))
		}
		return list
	}
	params := bare(s.Params())
	if receiver != nil {
		params = slices.Insert(params, 0, types.NewParam(token.NoPos, nil, "", receiver))
	}
	return types.NewSignatureType(nil, nil, nil, types.NewTuple(params...), types.NewTuple(bare(s.Results())...), s.Variadic())
}

// named writes a type with its fields and methods, those of embedded types included.
func (w *apiWriter) named(name string, t *types.Named) {
	fmt.Fprintf(w, "var _ %s\n", name)
	receiver, expression := types.Type(types.NewPointer(t)), "(*"+name+")."
	switch u := t.Underlying().(type) {
	case *types.Struct:
		for f := range u.Fields() {
			if !f.Exported() {
				continue
			}
			if field := w.typed(types.NewPointer(f.Type())); field != "" {
				fmt.Fprintf(w, "var _ = func(x *%s) %s { return &x.%s }\n", name, field, f.Name())
			} else {
				fmt.Fprintf(w, "var _ = func(x *%s) { _ = x.%s }\n", name, f.Name())
			}
		}
	case *types.Interface:
		receiver, expression = t, name+"."
		w.implement(name, u)
	}
	for m := range types.NewMethodSet(receiver).Methods() {
		if m.Obj().Exported() {
			w.use("var", function(receiver, m.Type().(*types.Signature)), expression+m.Obj().Name())
		}
	}
}

// implement writes a type of the program that has the interface's methods.
func (w *apiWriter) implement(name string, i *types.Interface) {
	if ours[name] || i.NumMethods() == 0 || w.typed(i) == "" {
		return
	}
	w.impls++
	fmt.Fprintf(w, "type impl%d struct{}\nvar _ %s = impl%d{}\n", w.impls, name, w.impls)
	for m := range i.Methods() {
		s := strings.TrimPrefix(w.typed(function(nil, m.Signature())), "func")
		fmt.Fprintf(w, "func (impl%d) %s%s { panic(0) }\n", w.impls, m.Name(), s)
	}
}

// ours are interfaces that programs are handed and never hand in: they may get more methods.
var ours = map[string]bool{"moq_session.Engine": true}
