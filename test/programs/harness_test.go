//go:build e2e

package programs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/token"
)

const configFile = "settings.toml"

var opusOffer = strings.Join([]string{
	"v=0", "o=- 1 1 IN IP4 0.0.0.0", "s=-", "t=0 0", "a=group:BUNDLE 0", "m=audio 9 UDP/TLS/RTP/SAVPF 111", "c=IN IP4 0.0.0.0",
	"a=mid:0", "a=sendonly", "a=rtcp-mux", "a=setup:actpass", "a=rtpmap:111 opus/48000/2", "a=ice-ufrag:abcd",
	"a=ice-pwd:" + strings.Repeat("p", 22), "a=fingerprint:sha-256 " + strings.Repeat("AB:", 31) + "AB", "",
}, "\r\n")

// folder is the working directory of a test's commands.
type folder struct {
	*testing.T
	dir string
}

func (f folder) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f folder) path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(f.dir, name)
}

// write replaces a file in one step, and returns its path.
func (f folder) write(name, content string) string {
	f.must(os.WriteFile(f.path("new"), []byte(content), 0o600))
	f.must(os.Rename(f.path("new"), f.path(name)))
	return f.path(name)
}

// read waits for a file.
func (f folder) read(name string) string {
	var content []byte
	testproc.Eventually(f.T, name+" exists", func() (err error) {
		content, err = os.ReadFile(f.path(name))
		return err
	})
	return string(content)
}

func (f folder) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(testproc.Program(f.T, program), args...)
	cmd.Dir = f.dir
	return cmd
}

// exits runs a command that must end with a status, and returns its output.
func (f folder) exits(status int, cmd *exec.Cmd) string {
	f.Helper()
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != status {
		f.Errorf("%q: %v, want status %d:\n%s", cmd.Args, err, status, out)
	}
	return string(out)
}

func (f folder) tool(args ...string) string {
	f.Helper()
	return f.exits(0, f.command("moqmesh", args...))
}

func (f folder) contains(got string, wanted ...string) {
	f.Helper()
	for _, want := range wanted {
		if !strings.Contains(got, want) {
			f.Errorf("want %q in:\n%s", want, got)
		}
	}
}

func (f folder) request(method, url, offer string, status int) *http.Response {
	f.Helper()
	req, err := http.NewRequestWithContext(f.Context(), method, url, strings.NewReader(offer))
	f.must(err)
	req.Header.Set("Content-Type", "application/sdp")
	res, err := http.DefaultClient.Do(req)
	f.must(err)
	f.must(res.Body.Close())
	if res.StatusCode != status {
		f.Fatalf("%s %s: %s, want %d", method, url, res.Status, status)
	}
	return res
}

// await returns the body at a URL, once that has the status 200 and matches a pattern.
func (f folder) await(url, pattern string) string {
	f.Helper()
	var body []byte
	testproc.Eventually(f.T, url+" matches "+pattern, func() error {
		res, err := http.Get(url)
		if err != nil {
			return err
		}
		body, err = io.ReadAll(res.Body)
		if res.StatusCode != http.StatusOK || !regexp.MustCompile(pattern).Match(body) {
			err = fmt.Errorf("%s: %.200s", res.Status, body)
		}
		return errors.Join(err, res.Body.Close())
	})
	return string(body)
}

// proxy returns a URL with a path that leads to target. The proxy adds no headers.
func (f folder) proxy(target string) string {
	to, err := url.Parse(target)
	f.must(err)
	proxy := httptest.NewServer(http.StripPrefix("/below/path", &httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.SetURL(to) },
		Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true},
	}))
	f.Cleanup(proxy.Close)
	return proxy.URL + "/below/path/"
}

// credentials returns variables for keys, and for a certificate and a token that expire tomorrow.
func credentials(t *testing.T) map[string]string {
	f := folder{t, t.TempDir()}
	issued, expires := time.Now().AddDate(0, -1, 0), time.Now().AddDate(0, 0, 1)
	key, err := token.GenerateKey("HS256", "k", nil)
	f.must(err)
	all := token.Patterns{token.Everything}
	signed, err := key.Sign(token.Claims{Scope: token.Scope{Publish: all, Subscribe: all}, Cluster: true, IssuedAt: issued, Expires: expires})
	f.must(err)
	vars := map[string]string{
		"TOKEN": signed, "TOKEN_FILE": f.write("token", signed+"\r\n"), "JWK": f.write("jwk", key.Encode()),
		"METER_KEY":    f.write("meter", testfleet.MeterKey),
		"OPERATOR_KEY": f.write("operator", f.exits(0, f.command("moqmesh-control", "operator-key"))),
	}
	request := testcert.Request{Names: []string{"127.0.0.1"}, Usage: x509.ExtKeyUsageServerAuth, NotBefore: issued, NotAfter: expires}
	vars["CERT"], vars["KEY"] = testcert.NewCA(t, "ca").Issue(t, request).Write(t, f.dir, "server")
	return vars
}

// startSite runs the relay and the API that the programs depend on, and adds their URLs to the credentials.
func startSite(t *testing.T) map[string]string {
	vars := credentials(t)
	f := testfleet.New(t, testfleet.Options{})
	f.Origin.Set(testfleet.Settings{"auth.key": vars["JWK"], "auth.public": "**", "auth.scope_file": nil})
	f.Start(t, f.Control, f.Origin.Part)
	vars["RELAY"], vars["API"] = "moqt://"+f.Origin.Addr+"/", folder{T: t}.proxy(f.API)
	return vars
}

// running is a process of a program, under a stand-in for systemd.
type running struct {
	folder
	program
	vars     map[string]string
	internal string // URL
	systemd  net.PacketConn
	process  *testproc.Process
}

func run(t *testing.T, p program, vars map[string]string) *running {
	internal := testproc.FreeAddr(t)
	r := &running{folder: folder{t, t.TempDir()}, program: p, vars: maps.Clone(vars), internal: "http://" + internal}
	r.vars["PUBLIC"] = testproc.FreeAddr(t)
	r.write(configFile, "internal.listen = '"+internal+"'\n"+os.Expand(p.settings, func(name string) string { return r.vars[name] }))
	short, err := testproc.SharedDir() // the path of a socket has to be short
	r.must(err)
	r.systemd, err = net.ListenPacket("unixgram", filepath.Join(short, "notify"))
	r.must(err)
	t.Cleanup(func() { _ = r.systemd.Close() })
	r.start()
	return r
}

func (r *running) own(args ...string) *exec.Cmd { return r.command("moqmesh-"+r.name, args...) }

func (r *running) start() {
	cmd := r.own(configFile)
	cmd.Env = append(cmd.Environ(), "NOTIFY_SOCKET="+r.systemd.LocalAddr().String())
	r.process = testproc.Start(r.T, r.name, cmd)
}

func (r *running) tellsSystemd(want string) {
	r.Helper()
	r.must(r.systemd.SetReadDeadline(time.Now().Add(time.Minute)))
	message := make([]byte, 100)
	n, _, err := r.systemd.ReadFrom(message)
	r.must(err)
	r.contains(string(message[:n]), want)
}

func (r *running) awaitLog(patterns ...string) {
	r.Helper()
	for _, pattern := range patterns {
		testproc.Eventually(r.T, "the log matches "+pattern, func() error {
			if !regexp.MustCompile(pattern).MatchString(r.read(r.process.LogPath)) {
				return errors.New("no such line")
			}
			return nil
		})
	}
}

func (r *running) stopsOn(s syscall.Signal) {
	r.Helper()
	r.process.Signal(s)
	r.tellsSystemd("STOPPING=1")
	r.process.Succeed(r.T)
	r.awaitLog("shutdown signal received")
}
