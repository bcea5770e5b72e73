//go:build e2e

// Package release installs and runs what "make release" has made.
package release

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

var rpmFile = "moqmesh-*." + map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[runtime.GOARCH] + ".rpm"

// released finds a file that "make release" has made for this machine.
func released(t *testing.T, pattern string) string {
	t.Helper()
	testtool.DependOn(t, ".")
	files, _ := filepath.Glob("../../dist/" + pattern)
	if len(files) != 1 {
		testtool.Missing(t, "dist/"+pattern, "make release TARGETS=linux_"+runtime.GOARCH)
	}
	path, err := filepath.Abs(files[0])
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// Packages are installed, used, upgraded and removed on a copy of this system.
func TestPackages(t *testing.T) {
	testtool.NeedRoot(t)
	testproc.Need(t, "dpkg", "rpm", "ffmpeg", "ip", "ss", "openssl", "systemd-analyze")
	for kind, pattern := range map[string]string{"deb": "moqmesh_*_" + runtime.GOARCH + ".deb", "rpm": rpmFile} {
		t.Run(kind, func(t *testing.T) {
			if kind == "rpm" {
				testtool.LongOnly(t)
			}
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), "unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
				"bash", "testdata/lifecycle.sh", t.TempDir(), kind, released(t, pattern))
			out, err := cmd.CombinedOutput()
			if err != nil || !strings.HasSuffix(string(out), "PASSED: "+kind+"\n") {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// The rpm needs no other package to run a relay. An empty root has no shell for its scripts, which TestPackages runs.
func TestRPMInAnEmptyRoot(t *testing.T) {
	testtool.NeedRoot(t)
	testtool.Find(t, "rpm", "apt-get install rpm")
	root := t.TempDir()
	shell(t, root, `rpm --root "$PWD" --install --noscripts "$1"`, released(t, rpmFile))
	relayFrom(t, root, "/usr/bin")
}

// The archive has the programs and what belongs to them, and every file is as its checksum says.
func TestArchive(t *testing.T) {
	archive, dir := released(t, "moqmesh_*_linux_"+runtime.GOARCH+".tar.gz"), t.TempDir()
	shell(t, filepath.Dir(archive), "sha256sum --check --quiet SHA256SUMS")
	shell(t, dir, `tar -xzf "$1" --strip-components=1
		for program in moqmesh-relay moqmesh-control moqmesh-meter moqmesh-ingest moqmesh-archive moqmesh-hls moqmesh-transcode; do ./$program --version; done
		./moqmesh check configs/dev.toml
		gunzip <man/moqmesh.1.gz | grep 'moqmesh publish' >/dev/null # all of it: gunzip fails on a closed pipe
		grep -q quic-go licenses.txt
		ls README.md docs/tasks/fleet.md completions/zsh/_moqmesh deploy/systemd/moqmesh-relay.service deploy/compose.yaml \
			deploy/helm/moqmesh/{Chart.yaml,templates/_config.tpl,settings/relay.txt}`, archive)
	relayFrom(t, dir, "/")
}

// The SBOM names the libraries that the programs contain, with their versions.
func TestSBOM(t *testing.T) {
	var sbom struct {
		BOMFormat  string
		Components []struct{ Name, Version string }
	}
	if err := json.Unmarshal([]byte(shell(t, ".", `cat "$1"`, released(t, "moqmesh_*_sbom.cdx.json"))), &sbom); err != nil || sbom.BOMFormat != "CycloneDX" {
		t.Fatalf("format %q, %v", sbom.BOMFormat, err)
	}
	versions := make(map[string]string)
	for _, c := range sbom.Components {
		versions[c.Name] = c.Version
	}
	if versions["@svta/cml-608"] == "" {
		t.Error("the player's caption parser is missing")
	}
	for _, name := range []string{"github.com/quic-go/quic-go", "modernc.org/sqlite", "github.com/datarhei/gosrt"} {
		if !strings.HasPrefix(versions[name], "v") {
			t.Errorf("%s has the version %q", name, versions[name])
		}
	}
}

// The image starts a relay with what is in it.
func TestImage(t *testing.T) {
	testtool.NeedRoot(t)
	testtool.Find(t, "buildah", "apt-get install buildah")
	dir := t.TempDir()
	out := shell(t, dir, `
		buildah() { command buildah --root "$PWD/root" --runroot "$PWD/run" --storage-driver vfs "$@"; }
		c=$(buildah from --quiet "docker-archive:$1")
		buildah run --isolation chroot "$c" moqmesh-relay --version
		buildah run --isolation chroot "$c" moqmesh-ingest --version
		cp -a "$(buildah mount "$c")" files
		buildah rm "$c" >/dev/null`, released(t, "moqmesh_*_image_"+runtime.GOARCH+".tar"))
	if !strings.Contains(out, "moqmesh-relay v") || !strings.Contains(out, "moqmesh-ingest v") {
		t.Errorf("the programs say %q", out)
	}
	relayFrom(t, dir+"/files", "/usr/bin")
}

// relayFrom sends lines through a relay, with the programs in bin and no files but those below root, as the image's user.
func relayFrom(t *testing.T, root, bin string) {
	t.Helper()
	testtool.NeedRoot(t)
	testproc.Need(t, "ip")
	out := shell(t, root, `chmod 755 .; timeout --signal KILL 120 unshare --net --pid --fork --kill-child bash -ec "$2" "$1"`, bin, `
		ip link set lo up
		run() { chroot --userspec=65532:65532 . "$0/$1" "${@:2}"; }
		run moqmesh-relay --listen 127.0.0.1:4443 --listen-tls-generate 127.0.0.1 --auth-public anon &
		printf 'one\ntwo\n' | run moqmesh publish https://127.0.0.1:4443/anon --tls-insecure --name words --on-demand &
		echo "got $(run moqmesh subscribe https://127.0.0.1:4443/anon --tls-insecure --name words)"`)
	if !strings.Contains(out, "got one\ntwo") {
		t.Errorf("nothing came through the relay:\n%s", out)
	}
}
