//go:build e2e

package access

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

const operatorKey, meterKey = "ok_0123456789abcdef0123456789", "meter-0123456789abcdef"

// site is an API, a relay, an archive, an HLS server and a transcoder. The last three are members, so they learn of changes at other times
// than the relay.
type site struct {
	t                        *testing.T
	dir                      string
	api, relay, archive, hls string // URLs
	member                   string // token of the cluster
	archiver, origin         *testproc.Process
}

func (s *site) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(testproc.Program(s.t, program), args...)
	cmd.Dir = s.dir
	return cmd
}

// start runs a command line without quotes.
func (s *site) start(format string, args ...any) *testproc.Process {
	words := strings.Fields(fmt.Sprintf(format, args...))
	return testproc.Start(s.t, testproc.Unique(words[0]), s.command(words[0], words[1:]...))
}

func (s *site) run(program string, args ...string) string {
	return strings.TrimSpace(string(testproc.Run(s.t, testproc.Unique(program), s.command(program, args...))))
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func host(url string) string { return strings.TrimPrefix(url, "http://") }

func newSite(t *testing.T) *site {
	url := func() string { return "http://" + testproc.FreeAddr(t) }
	s, admin := &site{t: t, dir: t.TempDir(), api: url(), relay: url(), archive: url(), hls: url()}, url()
	s.encode("testsrc2=size=64x64:rate=4")
	s.run("moqmesh", "token", "generate", "--out", "key.jwk")
	s.member = s.run("moqmesh", "token", "sign", "--key", "key.jwk", "--cluster", "--publish", "**", "--subscribe", "**")
	for name, content := range map[string]string{"operator.key": operatorKey, "meter.key": meterKey, "cluster.jwt": s.member} {
		s.must(os.WriteFile(filepath.Join(s.dir, name), []byte(content), 0o600))
	}
	s.start("moqmesh-control --listen %s --internal-listen= --store control.db --relays https://%s/ --operator-key-file operator.key --meter-key-file meter.key", host(s.api), host(s.relay))
	s.await(s.api + "/health")
	s.start("moqmesh-meter --api %s --key-file meter.key --scope-file relay.json --node relay --admin-url %s --admin-key-file meter.key", s.api, admin)
	s.awaitFile("relay.json")
	// On a machine that other tests keep busy, admission would refuse viewers whom the model lets in.
	s.origin = s.start(`moqmesh-relay --listen %[1]s --web-http-listen %[1]s --listen-tls-generate localhost --auth-scope-file relay.json --auth-key key.jwk
		--admin-listen %s --admin-key-file meter.key --admission=false --cluster-probes=false --drain-timeout 0s`, host(s.relay), host(admin))
	s.await(s.relay + "/ready")
	s.start(`moqmesh-hls --connect %s --connect-token-file cluster.jwt --listen %s --auth-scope-file scope.json --archive-url %s --archive-token-file cluster.jwt
		--api %s --api-key-file meter.key --member-id hls --member-region east --member-urls %s --session-log-file hls.jsonl`, s.relay, host(s.hls), s.archive, s.api, s.hls)
	s.start(`moqmesh-transcode --connect %s --connect-token-file cluster.jwt --ladder 32p:10k --limits-broadcasts 20
		--api %s --api-key-file meter.key --member-id transcode --member-region east --session-log-file transcode.jsonl`, s.relay, s.api)
	s.startArchive()
	return s
}

// encode makes the video that publishers send, from a filter graph.
func (s *site) encode(source string) {
	testproc.Run(s.t, testproc.Unique("ffmpeg"), exec.Command(testproc.Tool(s.t, "ffmpeg"), "-y", "-v", "error", "-f", "lavfi", "-i", source, "-t", "2",
		"-c:v", "libx264", "-preset", "ultrafast", "-g", "4", filepath.Join(s.dir, "in.mp4")))
}

func (s *site) startArchive() {
	s.archiver = s.start(`moqmesh-archive --connect %s --connect-token-file cluster.jwt --listen %s --auth-scope-file archive.json --auth-key key.jwk
		--folder recordings --api-url %s --api-key-file meter.key --member-id archive --member-region east --member-urls %s --session-log-file archive.jsonl`,
		s.relay, host(s.archive), s.api, s.archive)
	s.await(s.archive + "/recordings?jwt=" + s.member)
}

func (s *site) await(url string) {
	testproc.Eventually(s.t, "a program starts", func() error { _, err := request("GET", url, "", ""); return err })
}

func (s *site) awaitFile(name string) {
	testproc.Eventually(s.t, name, func() error { _, err := os.Stat(filepath.Join(s.dir, name)); return err })
}

// informed returns nil once the agents and a running archive have written what the API says now.
func (s *site) informed() error {
	for file, call := range map[string][3]string{
		"relay.json": {"POST", "/v1/fleet/scope-file", "{}"}, "scope.json": {"POST", "/v1/fleet/scope-file", "{}"},
		"recordings/archive.rules": {"GET", "/v1/fleet/recordings?owners=true"}, "archive.json": {"POST", "/v1/fleet/scope-file", "{}"},
	} {
		if strings.Contains(file, "archive") && !s.archiver.Running() {
			continue
		}
		var has, want struct{ Rev any }
		s.call(call[0], call[1], meterKey, call[2], &want)
		if saved, err := os.ReadFile(filepath.Join(s.dir, file)); err != nil || json.Unmarshal(saved, &has) != nil || has != want {
			return fmt.Errorf("%s has revision %v, want %v", file, has.Rev, want.Rev)
		}
	}
	return nil
}

// call asks the API, which has to agree.
func (s *site) call(method, path, key, body string, into any) {
	s.t.Helper()
	answer, err := request(method, s.api+path, key, body)
	if s.must(err); into != nil {
		s.must(json.Unmarshal([]byte(answer), into))
	}
}

var web = &http.Client{Timeout: time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: 64}}

func request(method, url, key, body string) (string, error) {
	return requestWith(web, method, url, key, body)
}

// requestWith returns the body of a successful response.
func requestWith(client *http.Client, method, url, key, body string) (string, error) {
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	if key != "" {
		r.Header.Set("Authorization", "Bearer "+key)
	}
	res, err := client.Do(r)
	if err != nil {
		return "", err
	}
	defer func() { _ = res.Body.Close() }()
	answer, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode/100 != 2 {
		return "", fmt.Errorf("%s %s: %s %s", method, r.URL.Path, res.Status, answer)
	}
	return string(answer), err
}
