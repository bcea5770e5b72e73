//go:build e2e && linux

package kubernetes

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testdns"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// runner runs the pods of a namespace as processes, in place of controllers, kubelets and the cluster's DNS.
//
// A container has a root folder with the image's programs and its volumes, and the user, host name, command and
// environment of its spec. All share the machine's network, so each pod gets a loopback address, which replaces "[::]"
// and "127.0.0.1" in its ConfigMap. Nothing else is changed.
type runner struct {
	namespace
	publicCAs []byte // in the image
	dns       *testdns.Server
	last      netip.Addr // the latest address given out
	pods      []*pod
}

type pod struct {
	podTemplate
	name, node, subdomain string
	ip                    netip.Addr
	dir                   string // has a folder for each volume
	processes             []*testproc.Process
}

// nodes are those that a DaemonSet selects.
var nodes = []string{"node-a", "node-b"}

func newRunner(t *testing.T, n namespace, publicCAs []byte) *runner {
	t.Helper()
	r := &runner{namespace: n, publicCAs: publicCAs, last: netip.AddrFrom4([4]byte{127, byte(64 + rand.N(190)), byte(rand.N(256)), 1})}
	r.dns = testdns.Start(t, r.last.String()+":53") // resolv.conf cannot name a port
	return r
}

// schedule creates the pods of a workload, and enters them in DNS.
func (r *runner) schedule(t *testing.T, w workload) (pods []*pod) {
	t.Helper()
	count := w.Spec.Replicas
	if w.Kind == "DaemonSet" {
		count = len(nodes)
	}
	for i := range count {
		r.last = r.last.Next()
		p := &pod{name: fmt.Sprintf("%s-%d", w.Metadata.Name, i), node: nodes[i%len(nodes)], subdomain: w.Spec.ServiceName, ip: r.last}
		p.create(t, w)
		pods = append(pods, p)
	}
	r.pods = append(r.pods, pods...)
	r.publishServices(t)
	return pods
}

// create gives a pod the current template of its workload, and empty volumes.
func (p *pod) create(t *testing.T, w workload) {
	t.Helper()
	p.podTemplate, p.dir = podTemplate{}, t.TempDir()
	must(t, json.Unmarshal(w.Spec.Template, &p.podTemplate))
	if w.Kind == "StatefulSet" {
		p.Metadata.Labels["statefulset.kubernetes.io/pod-name"] = p.name
	}
}

// publishServices enters the Services in DNS. One with a cluster address leads to its first pod.
func (r *runner) publishServices(t *testing.T) {
	t.Helper()
	for _, s := range list[service](t, r.namespace, "v1", "services") {
		name := s.Metadata.Name + "." + r.name + ".svc.cluster.local"
		var addrs []netip.Addr
		for _, p := range r.pods {
			if !selects(s.Spec.Selector, p.Metadata.Labels) {
				continue
			}
			for _, port := range s.Spec.Ports {
				if number, protocol := p.main().port(port.TargetPort); number != port.Port || protocol != port.Protocol {
					t.Fatalf("%s: port %+v leads to %d/%s", name, port, number, protocol)
				}
			}
			if s.Spec.ClusterIP == "None" || len(addrs) == 0 {
				addrs = append(addrs, p.ip)
			}
			if s.Metadata.Name == p.subdomain {
				r.dns.Set(p.name+"."+name, p.ip)
			}
		}
		r.dns.Set(name, addrs...)
	}
}

func (p *pod) main() container { return p.Spec.Containers[0] }

// process returns that of the main container.
func (p *pod) process() *testproc.Process { return p.processes[len(p.processes)-1] }

// addr returns the address of a named port of the main container.
func (p *pod) addr(port string) string {
	number, _ := p.main().port(port)
	return net.JoinHostPort(p.ip.String(), strconv.Itoa(number))
}

// syncVolumes writes a pod's volumes as the kubelet does: files are links through "..data", which is replaced at once.
func (r *runner) syncVolumes(t *testing.T, p *pod) {
	t.Helper()
	group := p.Spec.SecurityContext.FSGroup
	for _, v := range p.Spec.Volumes {
		dir := filepath.Join(p.dir, v.Name)
		must(t, os.MkdirAll(dir, 0o755))
		must(t, os.Chown(dir, 0, group))
		must(t, os.Chmod(dir, 0o775))
		files, mode := r.volumeFiles(t, p, v)
		if files == nil {
			continue
		}
		version, err := os.MkdirTemp(dir, "..version")
		must(t, err)
		must(t, os.Chmod(version, 0o755))
		for name, content := range files {
			must(t, os.WriteFile(filepath.Join(version, name), content, mode))
			must(t, os.Chown(filepath.Join(version, name), 0, group))
			if err := os.Symlink("..data/"+name, filepath.Join(dir, name)); !os.IsExist(err) {
				must(t, err)
			}
		}
		must(t, os.Symlink(filepath.Base(version), filepath.Join(dir, "..data_tmp")))
		must(t, os.Rename(filepath.Join(dir, "..data_tmp"), filepath.Join(dir, "..data")))
	}
}

// volumeFiles returns nil for an emptyDir.
func (r *runner) volumeFiles(t *testing.T, p *pod, v volume) (map[string][]byte, os.FileMode) {
	t.Helper()
	files := make(map[string][]byte)
	switch {
	case v.ConfigMap != nil:
		var c configMap
		must(t, r.call("GET", r.path("v1", "configmaps/"+v.ConfigMap.Name), nil, &c))
		own := strings.NewReplacer("[::]:", p.ip.String()+":", "127.0.0.1:", p.ip.String()+":")
		for name, content := range c.Data {
			files[name] = []byte(own.Replace(content))
		}
		return files, 0o644
	case v.Secret != nil:
		data := r.secret(t, v.Secret.SecretName)
		if len(v.Secret.Items) == 0 {
			maps.Copy(files, data)
		}
		for _, item := range v.Secret.Items {
			files[item.Path] = data[item.Key]
		}
		return files, os.FileMode(v.Secret.DefaultMode)
	}
	return nil, 0
}

// command returns a command that runs in a container.
func (r *runner) command(t *testing.T, p *pod, c container, argv []string) *exec.Cmd {
	t.Helper()
	root := t.TempDir()
	must(t, os.Chmod(root, 0o755)) // and owned by root, so the container's user cannot write to it
	must(t, os.MkdirAll(root+"/etc/ssl/certs", 0o755))
	must(t, os.WriteFile(root+"/etc/ssl/certs/ca-certificates.crt", r.publicCAs, 0o644))
	nameserver, _, _ := net.SplitHostPort(r.dns.Addr)
	must(t, os.WriteFile(root+"/etc/resolv.conf", []byte("nameserver "+nameserver+"\n"), 0o644))

	hostname := p.name
	if p.Spec.HostNetwork {
		hostname = p.node
	}
	script := fmt.Sprintf("set -e; echo %s >/proc/sys/kernel/hostname\n", hostname)
	mount := func(from, to, mode string) {
		must(t, os.MkdirAll(root+to, 0o755))
		script += fmt.Sprintf("mount --rbind -o %s '%s' '%s'\n", mode, from, root+to)
	}
	mount(testproc.Program(t, ""), "/usr/bin", "ro")
	mount("/proc", "/proc", "rw")
	libs, err := filepath.Glob("/lib*") // unlike those of the image, programs for tests may be linked with the C library
	must(t, err)
	for _, lib := range libs {
		mount(lib, lib, "ro")
	}
	if strings.Contains(c.Image, "moqmesh-transcode") { // deploy/Dockerfile.transcode adds Debian's ffmpeg
		mount(filepath.Dir(testproc.Tool(t, "ffmpeg")), "/bin", "ro")
		mount("/usr/lib", "/usr/lib", "ro")
		mount("/etc/alternatives", "/etc/alternatives", "ro") // links to some of its libraries
	}
	for _, m := range c.VolumeMounts {
		mount(filepath.Join(p.dir, m.Name), m.MountPath, map[bool]string{true: "ro", false: "rw"}[m.ReadOnly])
	}
	user := p.Spec.SecurityContext
	script += fmt.Sprintf(`exec env PATH=/usr/bin:/bin %s --root '%s' --setuid %d --setgid %d "$@"`, testproc.Tool(t, "unshare"), root, user.RunAsUser, user.RunAsGroup)

	cmd := exec.Command(testproc.Tool(t, "unshare"), append([]string{"--mount", "--uts", "sh", "-c", script, "sh"}, argv...)...)
	cmd.Env = append(r.environment(t, p, c), "PATH="+os.Getenv("PATH"), "GODEBUG=netdns=go")
	return cmd
}

// environment resolves Secrets, the downward API, and references to earlier variables.
func (r *runner) environment(t *testing.T, p *pod, c container) (env []string) {
	t.Helper()
	for _, from := range c.EnvFrom {
		for name, value := range r.secret(t, from.SecretRef.Name) {
			env = append(env, name+"="+string(value))
		}
	}
	fields := map[string]string{"metadata.name": p.name, "spec.nodeName": p.node}
	var earlier []string
	for _, e := range c.Env {
		value := strings.NewReplacer(earlier...).Replace(e.Value) + fields[e.ValueFrom.FieldRef.FieldPath]
		env, earlier = append(env, e.Name+"="+value), append(earlier, "$("+e.Name+")", value)
	}
	return env
}

// probe runs a probe once.
func (r *runner) probe(t *testing.T, p *pod, c container, probe *probe) error {
	t.Helper()
	switch {
	case probe.Exec != nil:
		if out, err := r.command(t, p, c, probe.Exec.Command).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	case probe.TCPSocket != nil:
		conn, err := net.Dial("tcp", p.addr(probe.TCPSocket.Port))
		if err != nil {
			return err
		}
		return conn.Close()
	}
	return p.api(probe.HTTPGet.Port).call("GET", probe.HTTPGet.Path, nil, nil)
}

// api returns a client for a port that speaks plain HTTP.
func (p *pod) api(port string) jsonAPI {
	return jsonAPI{client: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, url: "http://" + p.addr(port)}
}

// start starts the containers of a pod, each after the probes of the one before have passed.
func (r *runner) start(t *testing.T, p *pod) {
	t.Helper()
	r.syncVolumes(t, p)
	p.processes = nil
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		process := testproc.Start(t, p.name+"-"+c.Name, r.command(t, p, c, c.Command))
		p.processes = append(p.processes, process)
		for _, probe := range []*probe{c.StartupProbe, c.LivenessProbe, c.ReadinessProbe} {
			if probe == nil {
				continue
			}
			testproc.Eventually(t, "a probe of "+process.Name, func() error {
				if !process.Running() {
					t.Fatalf("%s has ended: %v", process.Name, process.Err)
				}
				return r.probe(t, p, c, probe)
			})
		}
	}
}

// terminate runs the preStop hook and signals the main container. wait fails the test unless that ends well within the
// grace period, and then does the same with the sidecars.
func (p *pod) terminate(t *testing.T) (wait func()) {
	deadline := time.Now().Add(time.Duration(p.Spec.TerminationGracePeriodSeconds) * time.Second)
	time.Sleep(time.Duration(p.main().Lifecycle.PreStop.Sleep.Seconds) * time.Second)
	p.process().Signal(syscall.SIGTERM)
	return func() {
		t.Helper()
		for i, process := range slices.Backward(p.processes) {
			if i < len(p.Spec.InitContainers) {
				process.Signal(syscall.SIGTERM)
			}
			if err := process.Wait(time.Until(deadline)); err != nil {
				t.Fatalf("%s: %v", process.Name, err)
			}
		}
	}
}
