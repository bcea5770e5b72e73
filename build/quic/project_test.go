package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestInAnotherModule runs the commands of the README in a module that has downloaded ours as a zip file. Each step
// continues with the files of the one before.
func TestInAnotherModule(t *testing.T) {
	testtool.Slow(t)
	const with, without = "additions true, MTU discovery true, godebug true\n", "additions false, MTU discovery false, godebug true\n"
	proxy, top := newProxy(t), t.TempDir()
	publish(t, proxy, library, "v0.99.0", ourFiles(t))
	app := filepath.Join(top, "app")
	work := filepath.Join(app, ".quic", "go.work")
	write(t, filepath.Join(app, "main.go"), golden.Read(t, "testdata/importer/main.go"))
	write(t, filepath.Join(app, "go.mod"), "module example.com/app\n\ngo 1.27.0\n\ngodebug panicnil=1\n\nrequire "+library+" v0.99.0\n")
	t.Chdir(app)
	// step runs the go command with a GOWORK. It has to succeed or fail as ok says, and to print want.
	step := func(what, gowork string, ok bool, want string, args ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Env = append(os.Environ(), "GOWORK="+gowork)
		if out, err := cmd.CombinedOutput(); ok != (err == nil) || !strings.Contains(string(out), want) {
			t.Fatalf("%s: %s: %v\n%s\nwant %q", what, cmd, err, out, want)
		}
	}
	const tool = library + "/build/quic"

	step("a plain build", "", true, without, "run", "-mod=mod", ".")
	before := golden.Read(t, "go.mod") + golden.Read(t, "go.sum")
	step("the first run", "", true, "", "run", tool, ".quic")
	step("the second run, with GOWORK exported", work, true, "", "run", tool, ".quic")
	step("a build with the copy", work, true, with, "run", ".")
	if after := golden.Read(t, "go.mod") + golden.Read(t, "go.sum"); after != before {
		t.Errorf("go.mod and go.sum were\n%s\nand are\n%s", before, after)
	}

	step("vendoring", "", true, "", "mod", "vendor")
	step("a run with a vendor folder", "", true, "go work vendor", "run", "-mod=readonly", tool, ".quic")
	step("vendoring for the copy", work, true, "", "work", "vendor")
	step("a build from that folder", work, true, with, "run", "-mod=vendor", ".")
	if err := errors.Join(os.RemoveAll("vendor"), os.RemoveAll(".quic/vendor")); err != nil {
		t.Fatal(err)
	}

	const own = "go 1.27.0\n\ngodebug panicnil=1\n\nuse ./app\nuse ./used\n\nreplace example.com/replaced => ./replaced\n"
	write(t, filepath.Join(top, "go.work"), own)
	write(t, filepath.Join(top, "used/go.mod"), "module example.com/used\n\ngo 1.27.0\n\nrequire example.com/replaced v1.0.0\n")
	write(t, filepath.Join(top, "used/used.go"), "package used\n\nimport _ \"example.com/replaced\"\n")
	write(t, filepath.Join(top, "replaced/go.mod"), "module example.com/replaced\n")
	write(t, filepath.Join(top, "replaced/replaced.go"), "package replaced\n")
	write(t, "used.go", "package main\n\nimport _ \"example.com/used\"\n")
	step("a run in a workspace", work, true, "", "run", tool, ".quic")
	step("a build of that workspace", work, true, with, "run", ".")
	step("a run into the folder of that workspace", "", false, "this command did not make it", "run", tool, top)
	if got := golden.Read(t, filepath.Join(top, "go.work")); got != own {
		t.Errorf("the project's go.work has become\n%s", got)
	}

	publish(t, proxy, library, "v0.99.1", ourFiles(t))
	step("a run of another version", "off", false, "without @VERSION", "run", tool+"@v0.99.1", ".quic")
	publish(t, proxy, module, "v0.999.0", map[string][]byte{"go.mod": []byte("module " + module + "\n")})
	step("updating quic-go", "off", true, "", "mod", "edit", "-require="+module+"@v0.999.0")
	step("a run with that version", "off", false, "you build with quic-go v0.999.0, but", "run", "-mod=mod", tool, ".quic")
	step("replacing quic-go", "off", true, "", "mod", "edit", "-replace="+module+"=./.quic/quic-go")
	step("a run with that replacement", "off", false, "remove the replacement", "run", "-mod=mod", tool, ".quic")
}

// TestClaim: a run replaces what an earlier one has left, complete or not, and nothing else.
func TestClaim(t *testing.T) {
	const released = "go 1.26.0\n\nuse ..\n\nreplace " + module + " => ./quic-go\n"
	for name, c := range map[string]struct {
		files map[string]string
		ours  bool
	}{
		"nothing":               {nil, true},
		"an interrupted run":    {map[string]string{"quic-go/moqmesh_notice.txt": notice, "quic-go/stale.go": ""}, true},
		"a run of 0.4.0":        {map[string]string{"quic-go/moqmesh_ping.go": "", "go.work": released}, true},
		"only our workspace":    {map[string]string{"go.work": notice + released}, true},
		"a checkout of quic-go": {map[string]string{"quic-go/connection.go": ""}, false},
		"a fork in a workspace": {map[string]string{"quic-go/connection.go": "", "go.work": released}, false},
		"a file named quic-go":  {map[string]string{"quic-go": ""}, false},
		"another workspace":     {map[string]string{"quic-go/moqmesh_ping.go": "", "go.work": "use .\n"}, false},
	} {
		dir := t.TempDir()
		write(t, filepath.Join(dir, "beside"), "")
		for file, text := range c.files {
			write(t, filepath.Join(dir, file), text)
		}
		to, err := claim(dir)
		if c.ours != (err == nil) || c.ours && !isCopy(to) {
			t.Errorf("%s: %q, %v", name, to, err)
		}
		for file := range c.files {
			if _, err := os.Stat(filepath.Join(dir, file)); c.ours == (err == nil) && !strings.HasSuffix(file, ".txt") {
				t.Errorf("%s: %s afterwards: %v", name, file, err)
			}
		}
		if _, err := os.Stat(filepath.Join(dir, "beside")); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// newProxy returns the folder of a module proxy, which the go command asks first. What it downloads goes into a module
// cache of the test, so that the invented versions stay out of the machine's; that one supplies all other modules.
func newProxy(t *testing.T) string {
	var env struct{ GOMODCACHE, GOPROXY, GOFLAGS string }
	if err := (project{work: "off"}).goJSON(&env, "env", "-json"); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	t.Setenv("GOPROXY", "file://"+dir+",file://"+env.GOMODCACHE+"/cache/download,"+env.GOPROXY)
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOFLAGS", env.GOFLAGS+" -modcacherw")
	t.Setenv("GOSUMDB", "off")
	return dir
}

// ourFiles returns the files that a release of this module would have, by name.
func ourFiles(t *testing.T) map[string][]byte {
	testtool.DependOn(t, ".")
	git := testtool.Find(t, "git", "apt-get install git")
	names, err := exec.CommandContext(t.Context(), git, "-C", testtool.Root(), "ls-files", "-z", "--cached", "--others", "--exclude-standard").Output()
	if err != nil {
		testtool.Missing(t, "the git history", "clone the repository")
	}
	files := make(map[string][]byte)
	for name := range strings.SplitSeq(strings.TrimSuffix(string(names), "\x00"), "\x00") {
		if data, err := os.ReadFile(testtool.Root(name)); err == nil {
			files[name] = data
		} else if !errors.Is(err, fs.ErrNotExist) { // a deletion may not be committed yet
			t.Fatal(err)
		}
	}
	return files
}

// publish adds a version of a module to a proxy. The go command checks the zip file against its rules for modules.
func publish(t *testing.T, proxy, path, version string, files map[string][]byte) {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for name, data := range files {
		f, err := w.CreateHeader(&zip.FileHeader{Name: path + "@" + version + "/" + name})
		if err == nil {
			_, err = f.Write(data)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(proxy, path, "@v")
	write(t, filepath.Join(dir, version+".zip"), archive.String())
	write(t, filepath.Join(dir, version+".mod"), string(files["go.mod"]))
	write(t, filepath.Join(dir, version+".info"), `{"Version":"`+version+`"}`)
	write(t, filepath.Join(dir, "list"), version+"\n")
}

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}
