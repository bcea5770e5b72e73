//go:build e2e && linux

package kubernetes

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

type object = map[string]any

func tool(t *testing.T, name string) string {
	t.Helper()
	return testtool.Find(t, name, "micromamba create -p DIR -c conda-forge kubernetes-helm kubernetes-server etcd, and add DIR/bin to the PATH")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// writeJSON returns the path of a new file, which is also valid YAML.
func writeJSON(t *testing.T, v any) string {
	t.Helper()
	doc, err := json.Marshal(v)
	must(t, err)
	path := filepath.Join(t.TempDir(), "file.json")
	must(t, os.WriteFile(path, doc, 0o600))
	return path
}

// helm runs Helm without the user's settings and clusters.
func helm(t *testing.T, kubeconfig string, args ...string) (output string, err error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), tool(t, "helm"), args...)
	cmd.Env = []string{"HOME=" + t.TempDir(), "KUBECONFIG=" + kubeconfig}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// jsonAPI is a client of an HTTP API that takes a bearer token.
type jsonAPI struct {
	client     *http.Client
	url, token string
}

// call sends in, unless that is nil, and decodes the response into out, likewise.
func (a jsonAPI) call(method, path string, in, out any) error {
	var body []byte
	if in != nil {
		var err error
		if body, err = json.Marshal(in); err != nil {
			return err
		}
	}
	req, err := http.NewRequest(method, a.url+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	if a.token != "" {
		req.Header.Set("Authorization", "Bearer "+a.token)
	}
	res, err := a.client.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = res.Body.Close() }()
	switch body, err = io.ReadAll(res.Body); {
	case err != nil:
		return err
	case res.StatusCode/100 != 2:
		return fmt.Errorf("%s %s: %s: %s", method, path, res.Status, body)
	case out == nil:
		return nil
	}
	return json.Unmarshal(body, out)
}

// apiServer is kube-apiserver with etcd, on loopback. There are no controllers and no nodes.
type apiServer struct {
	jsonAPI
	kubeconfig string
}

func startAPIServer(t *testing.T) *apiServer {
	t.Helper()
	dir, token := t.TempDir(), rand.Text()
	etcd, etcdPeer, addr := "http://"+testproc.FreeAddr(t), "http://"+testproc.FreeAddr(t), testproc.FreeAddr(t)
	testproc.Start(t, "etcd", exec.Command(tool(t, "etcd"), "--data-dir", filepath.Join(dir, "etcd"), "--unsafe-no-fsync",
		"--listen-client-urls", etcd, "--advertise-client-urls", etcd,
		"--listen-peer-urls", etcdPeer, "--initial-advertise-peer-urls", etcdPeer, "--initial-cluster", "default="+etcdPeer))

	host, port, _ := net.SplitHostPort(addr)
	ca := testcert.NewCA(t, "kubernetes")
	cert, key := ca.Server(t, host).Write(t, dir, "apiserver")
	tokens := filepath.Join(dir, "tokens.csv")
	must(t, os.WriteFile(tokens, []byte(token+",admin,admin,system:masters\n"), 0o600))
	p := testproc.Start(t, "kube-apiserver", exec.Command(tool(t, "kube-apiserver"), "--etcd-servers", etcd,
		"--bind-address", host, "--advertise-address", host, "--secure-port", port, "--endpoint-reconciler-type", "none",
		"--tls-cert-file", cert, "--tls-private-key-file", key, "--token-auth-file", tokens,
		"--service-account-key-file", cert, "--service-account-signing-key-file", key, "--service-account-issuer", "https://"+addr,
		"--service-cluster-ip-range", "10.96.0.0/24",
		"--disable-admission-plugins", "ServiceAccount")) // no controller creates the default accounts
	t.Cleanup(func() { _ = p.Cmd.Process.Kill() }) // a graceful stop takes seconds

	client := &http.Client{Timeout: testproc.Timeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool()}}}
	s := &apiServer{jsonAPI: jsonAPI{client, "https://" + addr, token}}
	s.kubeconfig = writeJSON(t, object{
		"apiVersion": "v1", "kind": "Config", "current-context": "test",
		"clusters": []object{{"name": "test", "cluster": object{"server": s.url, "certificate-authority-data": ca.PEM()}}},
		"users":    []object{{"name": "test", "user": object{"token": token}}},
		"contexts": []object{{"name": "test", "context": object{"cluster": "test", "user": "test"}}},
	})
	testproc.Eventually(t, "the API server is ready", func() error {
		if !p.Running() {
			t.Fatalf("kube-apiserver has ended: %v", p.Err)
		}
		return s.call("GET", "/readyz", nil, nil)
	})
	return s
}

// namespace holds one release, named live.
type namespace struct {
	*apiServer
	name string
}

// newNamespace creates a namespace that enforces a level of the Pod Security Standards.
func (s *apiServer) newNamespace(t *testing.T, name, level string) namespace {
	t.Helper()
	must(t, s.call("POST", "/api/v1/namespaces", object{
		"metadata": object{"name": name, "labels": object{"pod-security.kubernetes.io/enforce": level}},
	}, nil))
	return namespace{s, name}
}

// path returns the path of a resource, such as "secrets/a" in the group "v1".
func (n namespace) path(group, resource string) string {
	if group == "v1" {
		return "/api/v1/namespaces/" + n.name + "/" + resource
	}
	return "/apis/" + group + "/namespaces/" + n.name + "/" + resource
}

func list[T any](t *testing.T, n namespace, group, resource string) []T {
	t.Helper()
	var all struct{ Items []T }
	must(t, n.call("GET", n.path(group, resource), nil, &all))
	return all.Items
}

// workloads returns the workloads by component.
func (n namespace) workloads(t *testing.T) map[string]workload {
	t.Helper()
	all := make(map[string]workload)
	for _, kind := range []string{"DaemonSet", "StatefulSet", "Deployment"} {
		for _, w := range list[workload](t, n, "apps/v1", strings.ToLower(kind)+"s") {
			w.Kind = kind
			all[w.Metadata.Labels["app.kubernetes.io/component"]] = w
		}
	}
	return all
}

func (n namespace) secret(t *testing.T, name string) map[string][]byte {
	t.Helper()
	var s struct{ Data map[string][]byte }
	must(t, n.call("GET", n.path("v1", "secrets/"+name), nil, &s))
	return s.Data
}

// putSecret creates a Secret with the method POST, and replaces one with PUT.
func (n namespace) putSecret(t *testing.T, method, name string, data map[string][]byte) {
	t.Helper()
	path := n.path("v1", "secrets")
	if method == "PUT" {
		path += "/" + name
	}
	must(t, n.call(method, path, object{"metadata": object{"name": name}, "data": data}, nil))
}

// release runs "helm install" or "helm upgrade".
func (n namespace) release(t *testing.T, command string, args ...string) {
	t.Helper()
	args = append([]string{command, "live", chart, "--namespace", n.name}, args...)
	// The API server only warns of unknown fields and of templates that break the namespace's security level.
	if out, err := helm(t, n.kubeconfig, args...); err != nil || strings.Contains(strings.ToLower(out), "warn") {
		t.Fatalf("helm %s: %v\n%s", command, err, out)
	}
}
