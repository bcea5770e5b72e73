//go:build e2e

package release

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// manifest is a package.json.
type manifest struct {
	Name, Version string
	Exports       map[string]map[string]string
	Files         []string
	SideEffects   []string
}

func readManifest(t *testing.T, name string) (m manifest) {
	t.Helper()
	if err := json.Unmarshal([]byte(golden.Read(t, name)), &m); err != nil {
		t.Fatal(err)
	}
	return m
}

// npm installs from a git URL only what a package.json at the repository's root describes. It offers the same as
// that of web.
func TestNpmFromGit(t *testing.T) {
	testtool.Node(t)
	npm := testproc.Tool(t, "npm")
	if exec.Command(testproc.Tool(t, "git"), "ls-files", "--error-unmatch", "npm_test.go").Run() != nil {
		testtool.Missing(t, "a git checkout", "get the source with git clone")
	}
	root, want := readManifest(t, "../../package.json"), readManifest(t, "../../web/package.json")
	for _, paths := range want.Exports {
		for as, path := range paths {
			paths[as] = "./web" + strings.TrimPrefix(path, ".")
		}
	}
	for i, path := range want.Files {
		want.Files[i] = "web/" + path
	}
	for i, path := range want.SideEffects {
		want.SideEffects[i] = "./web" + strings.TrimPrefix(path, ".")
	}
	if diff := cmp.Diff(want, root); diff != "" {
		t.Errorf("package.json (-web, +root):\n%s", diff)
	}

	clone, app := t.TempDir(), t.TempDir()
	shell(t, "../..", `git ls-files -z package.json web README.md | xargs -0 cp --parents -t "$1"`, clone)
	shell(t, clone, `git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -qm all`)
	shell(t, app, `echo '{"private":true}' >package.json && "$1" install --no-audit --no-fund "git+file://$2"`, npm, clone)
	out := shell(t, app, `node --input-type=module -e '
		import { connect } from "moqmesh";
		import { Chooser } from "moqmesh/chooser";
		import { API } from "moqmesh/api";
		console.log(typeof connect, typeof Chooser, typeof API)'`)
	if out != "function function function\n" {
		t.Errorf("the page's modules: %q", out)
	}
	if _, err := os.Stat(filepath.Join(app, "node_modules/moqmesh", root.Exports["./player"]["default"])); err != nil {
		t.Error(err)
	}
}

// shell runs a script and returns its standard output.
func shell(t *testing.T, dir, script string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", append([]string{"-euo", "pipefail", "-c", script, "bash"}, args...)...)
	var log strings.Builder // apart, or programs in the background would write into the middle of the output
	cmd.Dir, cmd.Stderr = dir, &log
	out, err := cmd.Output()
	if log.Len() > 0 {
		t.Log(log.String())
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}
