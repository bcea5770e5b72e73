package repo

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

// TestControlTypesStaySmall: a type with more methods has several jobs. Those of an embedded type count there.
func TestControlTypesStaySmall(t *testing.T) {
	const most = 50
	methods := make(map[string]int)
	err := filepath.WalkDir("control", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv != nil {
				for n := range ast.Preorder(f.Recv.List[0].Type) {
					if name, ok := n.(*ast.Ident); ok { // the first name is the type's, also in *T[P]
						methods[filepath.ToSlash(filepath.Dir(path))+"."+name.Name]++
						break
					}
				}
			}
		}
		return nil
	})
	if err != nil || methods["control.Server"] == 0 {
		t.Fatalf("found no methods of control.Server: %v", err)
	}
	for name, n := range methods {
		if n > most {
			t.Errorf("%s has %d methods, want at most %d", name, n, most)
		}
	}
}
