package main

import (
	"bytes"
	"go/build"
	"io"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// goFile is a Go file, with or without tests.
type goFile struct {
	path   string // from the repository's root, with slashes
	source []byte
	tests  []string // names of its tests, fuzz targets and examples
}

// testFunction finds the declaration of a test, by the rule in "go help testfunc". gofmt keeps each at the start of a line,
// and parsing would take seconds.
var testFunction = regexp.MustCompile(`^func ((?:Test|Fuzz|Example)(?:[^\p{Ll}(][^(]*)?)\(`)

// readGoFiles reads the Go files below a folder, whatever their build tags.
func readGoFiles(root string) (files []goFile, err error) {
	tree := os.DirFS(root)
	err = walkSources(tree, func(name string) error {
		if path.Ext(name) != ".go" {
			return nil
		}
		source, err := fs.ReadFile(tree, name)
		files = append(files, parseGoFile(name, source))
		return err
	})
	return files, err
}

// walkSources visits the files of a tree, without hidden folders, test data and what has been installed or built.
func walkSources(tree fs.FS, visit func(name string) error) error {
	return fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case !entry.IsDir():
			return visit(name)
		case name != "." && testtool.Generated(name), entry.Name() == "testdata":
			return fs.SkipDir
		}
		return nil
	})
}

func parseGoFile(name string, source []byte) goFile {
	f := goFile{path: name, source: source}
	if !strings.HasSuffix(name, "_test.go") {
		return f
	}
	for line := range bytes.Lines(source) {
		if !bytes.HasPrefix(line, []byte("func ")) {
			continue
		}
		if m := testFunction.FindSubmatch(line); m != nil && string(m[1]) != "TestMain" {
			f.tests = append(f.tests, string(m[1]))
		}
	}
	return f
}

func (f goFile) folder() string { return path.Dir(f.path) }

// builds reports whether Go compiles the file for a system, with some build tags.
func (f goFile) builds(system string, tags []string) bool {
	c := build.Default
	c.GOOS, c.BuildTags = system, tags
	c.OpenFile = func(string) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(f.source)), nil }
	match, err := c.MatchFile(path.Split(f.path))
	return match || err != nil // the compiler then reports the error
}

// additions is the folder of the files that compile only inside our copy of quic-go.
const additions = "build/quic/_additions"

// packagePath returns the name by which "go test" finds the package in a folder.
func packagePath(folder string) string {
	if below, ok := strings.CutPrefix(folder, additions); ok {
		return "github.com/quic-go/quic-go" + below
	}
	return "./" + folder
}
