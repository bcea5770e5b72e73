//go:build lint

package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// ifHeadersExempt is the last revision before the check of if headers.
const ifHeadersExempt = "a85475f"

// TestIfHeaders refuses new if statements that change a field in their header, where readers expect only a condition.
// An older header stays exempt when it moves, also to another file.
func TestIfHeaders(t *testing.T) {
	testproc.NeedCommit(t, ifHeadersExempt)
	changed := func(filter string) []string {
		return gitFiles(t, "diff", "--name-only", "--no-renames", "--diff-filter="+filter, ifHeadersExempt, "--", "*.go")
	}
	older := make(map[string]int)
	for _, file := range changed("MD") {
		for _, change := range fieldChanges(t, git(t, "show", ifHeadersExempt+":"+file)) {
			older[change.statement]++
		}
	}
	for _, file := range append(changed("MA"), gitFiles(t, "ls-files", "--others", "--exclude-standard", "*.go")...) {
		for _, change := range fieldChanges(t, golden.Read(t, testtool.Root(file))) {
			older[change.statement]--
			if older[change.statement] < 0 {
				t.Errorf("%s:%d: put %q on a line before the if", file, change.line, change.statement)
			}
		}
	}
}

func TestFieldChanges(t *testing.T) {
	for statement, want := range map[string]int{
		"if s.open = false; ok {}":                1,
		"if n, s.err = read(); ok {}":             1,
		"if s.count++; ok {}":                     1,
		"if s.sizes[key] += n; ok {}":             1,
		"if (*s.next) = 1; ok {}":                 1,
		"if ok {} else if all[0].n = 1; ok {}":    1,
		"go func() { if s.n--; ok {} }()":         1,
		"if n := s.count; ok { s.count = n + 1 }": 0,
		"if err = s.close(); ok {}":               0,
		"if seen[s.id] = true; ok {}":             0,
	} {
		if got := fieldChanges(t, "package p; func f() { "+statement+" }"); len(got) != want {
			t.Errorf("%s: found %v, want %d", statement, got, want)
		}
	}
}

// A fieldChange is a statement in the header of an if that changes a field.
type fieldChange struct {
	line      int
	statement string
}

func fieldChanges(t *testing.T, source string) (changes []fieldChange) {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		if header, ok := node.(*ast.IfStmt); ok && changesField(header.Init) {
			start, end := files.Position(header.Init.Pos()), files.Position(header.Init.End())
			words := strings.Fields(source[start.Offset:end.Offset])
			changes = append(changes, fieldChange{start.Line, strings.Join(words, " ")})
		}
	}
	return changes
}

func changesField(statement ast.Stmt) bool {
	switch statement := statement.(type) {
	case *ast.AssignStmt:
		return slices.ContainsFunc(statement.Lhs, isField)
	case *ast.IncDecStmt:
		return isField(statement.X)
	}
	return false
}

// isField reports whether the target of an assignment is a field, one of its elements, or what it points to.
func isField(target ast.Expr) bool {
	switch target := ast.Unparen(target).(type) {
	case *ast.SelectorExpr:
		return true
	case *ast.IndexExpr:
		return isField(target.X)
	case *ast.StarExpr:
		return isField(target.X)
	}
	return false
}
