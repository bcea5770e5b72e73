package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// TestOnlyTheLibraryGrows refuses new exported names outside the packages that the manual calls the library, because
// the next release would have to keep them for good. frozen-names.txt has those of 0.4.0, and is never extended.
func TestOnlyTheLibraryGrows(t *testing.T) {
	library := section(t, golden.Read(t, "reference/compatibility.md"), "## The Go library")
	released := strings.Fields(golden.Read(t, "../testdata/compat/frozen-names.txt"))
	for _, dir := range packages(t) {
		if strings.Contains(library, "`"+dir+"`") || slices.Contains(strings.Split(dir, "/"), "internal") {
			continue
		}
		files, err := filepath.Glob(filepath.Join("..", dir, "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			for _, name := range exportedNames(t, golden.Read(t, file)) {
				if !slices.Contains(released, dir+"."+name) {
					t.Errorf("%s.%s is new outside the library: unexport it, or move it below internal/", dir, name)
				}
			}
		}
	}
}

func TestExportedNames(t *testing.T) {
	got := exportedNames(t, `package p
		const A, b = 1, 2
		var V int
		func F() { type Local int }
		type T[K any] struct { Field, hidden int; *q.Embedded; Sent int "json:\"sent\"" }
		func (*T[K]) Method() {}
		type I interface { Do() }
		type Alias = q.T
		type RelayConfig struct { Setting int }
		type private struct { Field int }
		func (private) String() string`)
	want := strings.Fields("A V F T T.Field T.Embedded T.Method I I.Do Alias RelayConfig")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// exportedNames lists what a source file declares for other packages, except the fields of settings and API types.
func exportedNames(t *testing.T, source string) (names []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	if file.Name.Name == "main" {
		return nil
	}
	add := func(parts ...string) {
		if token.IsExported(parts[0]) && token.IsExported(parts[len(parts)-1]) {
			names = append(names, strings.Join(parts, "."))
		}
	}
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.File, *ast.GenDecl:
			return true
		case *ast.FuncDecl:
			if node.Recv == nil {
				add(node.Name.Name)
			} else {
				add(typeName(node.Recv.List[0].Type), node.Name.Name)
			}
		case *ast.ValueSpec:
			for _, name := range node.Names {
				add(name.Name)
			}
		case *ast.TypeSpec:
			add(node.Name.Name)
			for _, field := range frozenFields(node) {
				if field.Names == nil {
					add(node.Name.Name, typeName(field.Type))
				}
				for _, name := range field.Names {
					add(node.Name.Name, name.Name)
				}
			}
		}
		return false
	})
	return names
}

var settingsType = regexp.MustCompile(`(Config|Options|Settings)$`)

// frozenFields returns the methods of an interface, or the fields of a struct that are neither settings nor part of an
// API. Those have a tag, or their type is named for settings.
func frozenFields(spec *ast.TypeSpec) []*ast.Field {
	switch definition := spec.Type.(type) {
	case *ast.InterfaceType:
		return definition.Methods.List
	case *ast.StructType:
		if !settingsType.MatchString(spec.Name.Name) {
			return slices.DeleteFunc(definition.Fields.List, func(field *ast.Field) bool { return field.Tag != nil })
		}
	}
	return nil
}

// typeName returns T for an expression such as *pkg.T[K].
func typeName(expr ast.Expr) string {
	name, _, _ := strings.Cut(types.ExprString(expr), "[")
	return name[strings.LastIndexAny(name, "*.")+1:]
}
