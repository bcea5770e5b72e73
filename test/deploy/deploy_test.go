package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func glob(t *testing.T, pattern string) []string {
	t.Helper()
	names, err := filepath.Glob(pattern)
	if err != nil || len(names) == 0 {
		t.Fatalf("no files %s: %v", pattern, err)
	}
	return names
}

var (
	program    = regexp.MustCompile(`(?m)(?:^ExecStart=/usr/bin/|command: \[)(moqmesh(?:-[a-z]+)?)`)
	configFile = regexp.MustCompile(`/etc/moqmesh/([a-z]+\.(?:toml|json))`)
	credential = regexp.MustCompile(`/run/credentials/([a-z-]+\.service)/([a-z.-]+)`)
)

func TestFilesAndProgramsAreThere(t *testing.T) {
	inDeploy(t)
	seen := 0
	for _, name := range append(append(glob(t, "systemd/*.service"), glob(t, "../configs/fleet/*.toml")...), "compose.yaml") {
		text := golden.Read(t, name)
		for _, m := range program.FindAllStringSubmatch(text, -1) {
			seen++
			if _, err := os.Stat("../cmd/" + m[1]); err != nil {
				t.Errorf("%s starts %s: %v", name, m[1], err)
			}
		}
		for _, m := range configFile.FindAllStringSubmatch(text, -1) {
			seen++
			if _, err := os.Stat("../configs/fleet/" + m[1]); err != nil {
				t.Errorf("%s names %s: %v", name, m[0], err)
			}
		}
	}
	if seen < 15 {
		t.Errorf("%d programs and files found", seen)
	}
}

// A credential that a configuration names is handed over by the unit and by Compose.
func TestCredentialsAreHandedOver(t *testing.T) {
	inDeploy(t)
	compose, seen := golden.Read(t, "compose.yaml"), 0
	for _, name := range glob(t, "../configs/fleet/*.toml") {
		for _, m := range credential.FindAllStringSubmatch(golden.Read(t, name), -1) {
			seen++
			if !strings.Contains(golden.Read(t, "systemd/"+m[1]), "\nLoadCredential="+m[2]+":") {
				t.Errorf("%s: %s does not load %s", name, m[1], m[2])
			}
			if !strings.Contains(compose, "target: "+m[0]+" }") {
				t.Errorf("%s: compose.yaml does not provide %s", name, m[0])
			}
		}
	}
	if seen < 5 {
		t.Errorf("%d credentials found", seen)
	}
}

// writes are the settings that name a file which a program writes, by the file that holds them.
var writes = map[string]struct{ unit, service, keys string }{
	"relay.toml":     {"moqmesh-relay", "relay", `coordinator_file|file`},
	"meter.toml":     {"moqmesh-meter", "agent", `auth.scope_file|cluster.coordinator_file|offset_file`},
	"control.toml":   {"moqmesh-control", "control", `store`},
	"archive.toml":   {"moqmesh-archive", "archive", `folder|file`},
	"hls.toml":       {"moqmesh-hls", "hls", `file`},
	"transcode.toml": {"moqmesh-transcode", "transcode", `file`},
}

// What a program writes is where its unit and its container let it write, and where the others that use it find it.
func TestFilesAreWritable(t *testing.T) {
	inDeploy(t)
	folders := map[string]string{"/var/lib/moqmesh": "StateDirectory", "/var/log/moqmesh": "LogsDirectory", "/run/moqmesh": "RuntimeDirectory"}
	compose, seen := golden.Read(t, "compose.yaml"), 0
	for name, w := range writes {
		unit := golden.Read(t, "systemd/"+w.unit+".service")
		_, service, _ := strings.Cut(compose, "\n  "+w.service+":\n")
		if strings.Contains(service, "\n    volumes: *files\n") || w.service == "agent" {
			_, service, _ = strings.Cut(compose, "volumes: &files\n")
		}
		service, _, _ = strings.Cut(service, "\n    secrets:")
		service += "\n"
		for _, m := range regexp.MustCompile(`(?m)^(?:`+w.keys+`) = "(/[^"]+)"`).FindAllStringSubmatch(golden.Read(t, "../configs/fleet/"+name), -1) {
			seen++
			folder := filepath.Dir(m[1])
			if folders[folder] == "" || !strings.Contains(unit, "\n"+folders[folder]+"=moqmesh\n") {
				t.Errorf("%s: %s may not write %s", name, w.unit, m[1])
			}
			if !strings.Contains(service, ":"+folder+"\n") {
				t.Errorf("%s: the container %s may not write %s", name, w.service, m[1])
			}
		}
	}
	if seen != 10 {
		t.Errorf("%d files found, want 10", seen)
	}
	// A folder of two units is there until both have ended, with what is in it.
	for _, name := range []string{"relay", "meter"} {
		if !strings.Contains(golden.Read(t, "systemd/moqmesh-"+name+".service"), "\nRuntimeDirectory=moqmesh\nRuntimeDirectoryPreserve=yes\n") {
			t.Errorf("moqmesh-%s takes /run/moqmesh away from the other", name)
		}
	}
}

// Each program that can get certificates from an ACME authority may keep them in the default folder.
func TestCertificatesCanBeKept(t *testing.T) {
	inDeploy(t)
	for _, name := range []string{"relay", "control", "ingest", "archive", "hls"} {
		if !strings.Contains(golden.Read(t, "systemd/moqmesh-"+name+".service"), "\nStateDirectory=moqmesh\n") {
			t.Errorf("the service moqmesh-%s may not write to /var/lib/moqmesh", name)
		}
		_, service, _ := strings.Cut(golden.Read(t, "compose.yaml"), "\n  "+name+":\n")
		service, _, _ = strings.Cut(service, "\n\n")
		if !strings.Contains(service, ":/var/lib/moqmesh") && !strings.Contains(service, "volumes: *files") {
			t.Errorf("the container %s may not write to /var/lib/moqmesh", name)
		}
	}
}

// Go lists network interfaces over netlink. Without it the relay finds no peers in DNS, and the ingest refuses WebRTC.
func TestUnitsMayListInterfaces(t *testing.T) {
	inDeploy(t)
	testtool.Slow(t)
	lists := regexp.MustCompile(`\bnet\.(Interfaces|InterfaceAddrs)\b|"github.com/pion/(ice|webrtc)/`)
	netlink := regexp.MustCompile(`(?m)^RestrictAddressFamilies=.*AF_NETLINK`)
	const ourFiles = `{{if and .Module (eq .Module.Path "github.com/moqmesh/moqmesh")}}` +
		`{{range .GoFiles}}{{$.Dir}}/{{println .}}{{end}}{{end}}`
	for _, name := range glob(t, "systemd/*.service") {
		unit := golden.Read(t, name)
		main := "../cmd/" + program.FindStringSubmatch(unit)[1]
		files, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", ourFiles, main).Output()
		if err != nil {
			t.Fatal(err)
		}
		var callers []string
		for file := range strings.SplitSeq(strings.TrimSpace(string(files)), "\n") {
			if lists.MatchString(golden.Read(t, file)) {
				callers = append(callers, file)
			}
		}
		if allowed := netlink.MatchString(unit); allowed != (len(callers) > 0) {
			t.Errorf("%s allows netlink: %v; files that list interfaces: %q", name, allowed, callers)
		}
	}
}

// Compose maps TCP only unless told otherwise, and QUIC never arrives. In the host's network
// nothing is mapped, and none of the services loses its network when another one restarts.
func TestComposeMapsNoPorts(t *testing.T) {
	inDeploy(t)
	compose := golden.Read(t, "compose.yaml")
	_, services, _ := strings.Cut(compose, "\nservices:\n")
	services, _, _ = strings.Cut(services, "\nvolumes:")
	programs := strings.Count(services, "    command: [")
	if programs != 9 || strings.Count(services, "    <<: *service\n") != programs || strings.Contains(services, "ports:") {
		t.Errorf("want nine services, each with all of x-service and no ports:\n%s", services)
	}
	if !strings.Contains(compose, "x-service: &service\n") || !strings.Contains(compose, "\n  network_mode: host\n") {
		t.Error("x-service is not in the host's network")
	}
}

func TestUnitsVerify(t *testing.T) {
	inDeploy(t)
	analyze := testtool.Find(t, "systemd-analyze", "apt-get install systemd")
	dir := t.TempDir()
	args := []string{"verify"}
	for _, name := range glob(t, "systemd/*.service") {
		// Neither the programs nor the user are installed here.
		text := regexp.MustCompile(`(?m)^User=.*$`).ReplaceAllString(golden.Read(t, name), "")
		text = regexp.MustCompile(`/usr/bin/moqmesh[a-z-]*`).ReplaceAllString(text, "/bin/true")
		path := filepath.Join(dir, filepath.Base(name))
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, path)
	}
	cmd := exec.CommandContext(t.Context(), analyze, args...)
	cmd.Env = append(os.Environ(), "SYSTEMD_UNIT_PATH="+dir+":")
	if out, err := cmd.CombinedOutput(); err != nil || strings.Contains(string(out), "moqmesh") {
		t.Errorf("systemd-analyze verify: %v\n%s", err, out)
	}
}

// Compose accepts its file. That takes no daemon.
func TestComposeFile(t *testing.T) {
	inDeploy(t)
	compose := testtool.Find(t, "docker-compose", "apt-get install docker-compose")
	cmd := exec.CommandContext(t.Context(), compose, "-f", "compose.yaml", "--profile", "control", "--profile", "ingest",
		"--profile", "archive", "--profile", "hls", "--profile", "transcode", "config", "--quiet")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// The Dockerfile parses, and its last stage builds. A folder takes the place of the first, which needs a registry.
func TestDockerfile(t *testing.T) {
	inDeploy(t)
	testtool.NeedRoot(t)
	buildah, dir := testtool.Find(t, "buildah", "apt-get install buildah"), t.TempDir()
	built := fstest.MapFS{"etc/ssl/certs/ca-certificates.crt": {}, "src/bin/moqmesh-relay": {}, "doc/licenses.txt": {}, "state/lib/moqmesh/.keep": {}}
	if err := os.CopyFS(dir+"/built", built); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), buildah, "--root", dir+"/root", "--runroot", dir+"/run", "--storage-driver", "vfs",
		"build", "--pull-never", "--build-context", "build="+dir+"/built", ".")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
