package repo

import (
	"cmp"
	"errors"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// row is one row of the table in docs/internals/packages.md.
type row struct {
	name     string
	packages []string
}

// rows reads that table, the top row first.
func rows(t *testing.T) (table []row) {
	t.Helper()
	first, _, _ := strings.Cut(golden.Read(t, "docs/internals/packages.md"), "\n## ")
	for line := range strings.Lines(first) {
		cells := strings.Split(line, "|")
		if len(cells) != 5 || !strings.Contains(cells[2], "`") {
			continue
		}
		if name := strings.TrimSpace(cells[1]); name != "" {
			table = append(table, row{name: name})
		}
		last := &table[len(table)-1]
		for name := range strings.SplitSeq(cells[2], ",") {
			last.packages = append(last.packages, strings.Trim(name, " `"))
		}
	}
	return table
}

// pure are the rows that hold state and rules: no sockets, no clock, no goroutines. The
// caller passes the time in.
var pure = []string{"state", "bytes"}

// impure are the packages that pure code does not import.
var impure = []string{"net", "net/http", "os", "os/exec", "github.com/quic-go/quic-go", "log/slog"}

const module = "github.com/moqmesh/moqmesh/"

// sources parses the files of a folder, tests left out.
func sources(t *testing.T, dir string) (*token.FileSet, []*ast.File) {
	t.Helper()
	fset := token.NewFileSet()
	var files []*ast.File
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(names) == 0 {
		t.Fatalf("no sources in %s: %v", dir, err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution|parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	return fset, files
}

func imports(f *ast.File) (paths []string) {
	for _, i := range f.Imports {
		path, _ := strconv.Unquote(i.Path.Value)
		paths = append(paths, path)
	}
	return paths
}

func TestPurePackages(t *testing.T) {
	inRoot(t)
	var dirs []string
	for _, r := range rows(t) {
		if slices.Contains(pure, r.name) {
			dirs = append(dirs, r.packages...)
		}
	}
	if len(dirs) == 0 {
		t.Fatalf("docs/internals/packages.md has none of the rows %q", pure)
	}
	for _, dir := range dirs {
		fset, files := sources(t, dir)
		for _, f := range files {
			for _, path := range imports(f) {
				if slices.Contains(impure, path) {
					t.Errorf("%s imports %s", fset.Position(f.Pos()).Filename, path)
				}
			}
			ast.Inspect(f, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.GoStmt:
					t.Errorf("%s starts a goroutine", fset.Position(n.Pos()))
				case *ast.SelectorExpr:
					if pkg, ok := n.X.(*ast.Ident); ok && pkg.Name == "time" && slices.Contains([]string{"Now", "Since", "Until", "After", "NewTimer", "Sleep"}, n.Sel.Name) {
						t.Errorf("%s reads the clock", fset.Position(n.Pos()))
					}
				}
				return true
			})
		}
	}
}

func TestImportsPointDown(t *testing.T) {
	inRoot(t)
	table := rows(t)
	for i, r := range table {
		var known []string
		for _, below := range table[i:] {
			known = append(known, below.packages...)
		}
		for _, dir := range r.packages {
			fset, files := sources(t, dir)
			for _, f := range files {
				for _, path := range imports(f) {
					local, ours := strings.CutPrefix(path, module)
					if ours && !slices.Contains(known, local) {
						t.Errorf("%s imports %s", fset.Position(f.Pos()).Filename, local)
					}
				}
			}
		}
	}
}

// Imports between two top-level folders run one way. Each package below internal counts as a folder, except
// those that are part of another folder and lie there only so that other programs cannot import them.
func TestImportsBetweenFolders(t *testing.T) {
	inRoot(t)
	partOf := map[string]string{
		"internal/route": "moq", "internal/capacity": "moq", "internal/ordered": "moq", "internal/ordered/sequence": "moq",
		"internal/fleet": "control",
	}
	top := func(dir string) string {
		parts := strings.Split(cmp.Or(partOf[dir], dir), "/")
		if parts[0] == "internal" {
			return dir
		}
		return parts[0]
	}
	importers := make(map[[2]string]string)
	for _, r := range rows(t) {
		for _, dir := range r.packages {
			_, files := sources(t, dir)
			for _, f := range files {
				for _, path := range imports(f) {
					if local, ours := strings.CutPrefix(path, module); ours {
						importers[[2]string{top(dir), top(local)}] = dir
					}
				}
			}
		}
	}
	for way, dir := range importers {
		if back, ok := importers[[2]string{way[1], way[0]}]; ok && way[0] < way[1] {
			t.Errorf("%s imports from %s, and %s from %s", dir, way[1], back, way[0])
		}
	}
}

// TestEveryPackageSaysWhatItIs: each package has a package comment.
func TestEveryPackageSaysWhatItIs(t *testing.T) {
	inRoot(t)
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		if name := d.Name(); path != "." && (name[0] == '.' || name[0] == '_' || name == "testdata" || name == "node_modules" || name == "bin" || name == "dist") {
			return fs.SkipDir
		}
		if names, _ := filepath.Glob(filepath.Join(path, "*.go")); !slices.ContainsFunc(names, func(n string) bool { return !strings.HasSuffix(n, "_test.go") }) {
			return nil
		}
		_, files := sources(t, path)
		if !slices.ContainsFunc(files, func(f *ast.File) bool { return f.Doc != nil }) {
			t.Errorf("%s has no package comment", path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestCommentsBelong: no declaration has the comment of another one, which begins with that one's name.
func TestCommentsBelong(t *testing.T) {
	inRoot(t)
	for _, r := range rows(t) {
		for _, dir := range r.packages {
			fset, files := sources(t, dir)
			names, comments := make(map[string]bool), make(map[*ast.Ident]*ast.CommentGroup)
			for _, f := range files {
				for _, d := range f.Decls {
					if name, comment := declared(d); name != nil {
						names[name.Name], comments[name] = true, comment
					}
				}
			}
			for name, comment := range comments {
				if about, _, _ := strings.Cut(comment.Text(), " "); about != name.Name && names[about] {
					t.Errorf("%s: the comment of %s is about %s", fset.Position(name.Pos()), name.Name, about)
				}
			}
		}
	}
}

// declared returns the name and comment of a declaration; nil for those of several names.
func declared(d ast.Decl) (*ast.Ident, *ast.CommentGroup) {
	switch d := d.(type) {
	case *ast.FuncDecl:
		return d.Name, d.Doc
	case *ast.GenDecl:
		if d.Lparen.IsValid() {
			break
		}
		switch spec := d.Specs[0].(type) {
		case *ast.TypeSpec:
			return spec.Name, d.Doc
		case *ast.ValueSpec:
			return spec.Names[0], d.Doc
		}
	}
	return nil, nil
}

// An example can be copied into a program as it stands: it uses no helper of the tests.
func TestExamplesStandAlone(t *testing.T) {
	inRoot(t)
	for _, r := range rows(t) {
		for _, dir := range r.packages {
			f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, "example_test.go"), nil, parser.ParseComments)
			if errors.Is(err, os.ErrNotExist) {
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range doc.Examples(f) {
				if e.Play == nil {
					t.Errorf("%s: Example%s is not a complete program", dir, e.Name)
				}
			}
		}
	}
}
