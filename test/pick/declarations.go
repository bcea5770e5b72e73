package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"hash/crc32"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// declarations has, for each name that the test files of a package declare, the identifiers that its declaration uses.
// Methods count by their own name. Names that are declared twice count as one, which can only select too many tests.
type declarations map[string][]string

// readPackages reads the test files in all folders, whatever their build tags.
func readPackages(tree fs.FS) (map[string]declarations, error) {
	packages := make(map[string]declarations)
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", ".forge", "node_modules", "testdata"}, entry.Name()):
			return fs.SkipDir
		case !strings.HasSuffix(name, "_test.go"):
			return nil
		}
		source, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		folder := path.Dir(name)
		if packages[folder] == nil {
			packages[folder] = make(declarations)
		}
		packages[folder].addFile(file)
		return nil
	})
	return packages, err
}

func (d declarations) addFile(file *ast.File) {
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			d.add(node.Name, node)
			return false
		case *ast.ValueSpec:
			for _, name := range node.Names {
				d.add(name, node)
			}
			return false
		}
		return true
	})
}

func (d declarations) add(name *ast.Ident, declaration ast.Node) {
	for node := range ast.Preorder(declaration) {
		if used, ok := node.(*ast.Ident); ok {
			d[name.Name] = append(d[name.Name], used.Name)
		}
	}
}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

// tests returns the names of the tests that keep accepts.
func (d declarations) tests(keep func(name string) bool) (names []string) {
	for name := range d {
		if testName.MatchString(name) && name != "TestMain" && keep(name) {
			names = append(names, name)
		}
	}
	return names
}

// shorteners are the functions of the packages testing and testtool by which a test depends on -short.
var shorteners = []string{"Short", "Slow", "SlowUnless", "Rounds"}

// shortened returns the tests that use one of shorteners, themselves or through other declarations of their package.
func (d declarations) shortened() []string {
	users := make(map[string][]string)
	for name, uses := range d {
		for _, used := range uses {
			users[used] = append(users[used], name)
		}
	}
	reached := make(map[string]bool)
	for queue := slices.Clone(shorteners); len(queue) > 0; queue = queue[1:] {
		if name := queue[0]; !reached[name] {
			reached[name] = true
			queue = append(queue, users[name]...)
		}
	}
	return d.tests(func(name string) bool { return reached[name] })
}

func (d declarations) share(part, parts uint32) []string {
	return d.tests(func(name string) bool { return crc32.ChecksumIEEE([]byte(name))%parts == part })
}
