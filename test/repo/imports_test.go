package repo

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// patterns is a cell of the table "Narrower imports": import paths, which may end in "/...", or "any" or "none".
type patterns string

func (p patterns) match(path string) bool {
	return p == "any" || slices.ContainsFunc(strings.Split(string(p), ","), func(pattern string) bool {
		folder, below := strings.CutSuffix(strings.Trim(pattern, " `"), "/...")
		return path == folder || below && strings.HasPrefix(path, folder+"/")
	})
}

// importRule is a line of that table.
type importRule struct{ packages, ours, others patterns }

func (r importRule) allows(path string) bool {
	if local, ours := strings.CutPrefix(path, module); ours {
		return r.ours.match(local)
	}
	host, _, _ := strings.Cut(path, "/")
	return !strings.Contains(host, ".") || r.others.match(path) // paths of the standard library begin without a dot
}

func importRules(t *testing.T) (rules []importRule) {
	t.Helper()
	_, section, _ := strings.Cut(golden.Read(t, "docs/internals/packages.md"), "\n## Narrower imports\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for line := range strings.Lines(section) {
		if cells := strings.Split(strings.Trim(line, "| \n"), " | "); strings.HasPrefix(line, "| `") {
			if len(cells) != 3 {
				t.Fatalf("docs/internals/packages.md: want three cells in %q", line)
			}
			rules = append(rules, importRule{patterns(cells[0]), patterns(cells[1]), patterns(cells[2])})
		}
	}
	if len(rules) == 0 {
		t.Fatal(`docs/internals/packages.md has no table "Narrower imports"`)
	}
	return rules
}

func TestNarrowerImports(t *testing.T) {
	inRoot(t)
	var all []string
	for _, r := range rows(t) {
		all = append(all, r.packages...)
	}
	for _, rule := range importRules(t) {
		dirs := slices.DeleteFunc(slices.Clone(all), func(dir string) bool { return !rule.packages.match(dir) })
		if len(dirs) == 0 {
			t.Errorf("no package matches %s", rule.packages)
		}
		for _, dir := range dirs {
			fset, files := sources(t, dir)
			for _, f := range files {
				name := fset.Position(f.Pos()).Filename
				for _, path := range imports(f) {
					if !rule.allows(path) && filepath.Base(name) != "deprecated.go" {
						t.Errorf("%s imports %s, which the line for %s does not allow", name, path, rule.packages)
					}
				}
			}
		}
	}
}

func TestImportRule(t *testing.T) {
	rule := importRule{ours: "`moq`, `moq/wire/...`", others: "`example.com/a`"}
	for path, want := range map[string]bool{
		"net/http": true, module + "moq": true, module + "moq/wire": true, module + "moq/wire/lite": true, "example.com/a": true,
		module + "moq/route": false, module + "moq/wireless": false, "example.com/a/b": false,
	} {
		if got := rule.allows(path); got != want {
			t.Errorf("allows(%s) = %t", path, got)
		}
	}
}
