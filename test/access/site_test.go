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

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

const operatorKey = testfleet.OperatorKey

// site is an API, a relay, an archive, an HLS server and a transcoder. The last three are members, so they learn of changes at other times
// than the relay.
type site struct {
	t                        *testing.T
	fleet                    *testfleet.Fleet
	api, relay, archive, hls string // URLs
	member                   string // token of the cluster
}

// start runs a command line without quotes.
func (s *site) start(format string, args ...any) *testproc.Process {
	words := strings.Fields(fmt.Sprintf(format, args...))
	return testproc.Start(s.t, testproc.Unique(words[0]), s.fleet.Command(words[0], words[1:]...))
}

func (s *site) run(program string, args ...string) string {
	return strings.TrimSpace(string(testproc.Run(s.t, testproc.Unique(program), s.fleet.Command(program, args...))))
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func newSite(t *testing.T) *site {
	f := testfleet.New(t, testfleet.Options{})
	member, err := f.Folder.Read(state.ClusterToken)
	s := &site{
		t: t, fleet: f, member: member,
		api: f.API, relay: f.Origin.URL(""), archive: f.Archive.URL(""), hls: f.HLS.URL(""),
	}
	s.must(err)
	s.encode("testsrc2=size=64x64:rate=4")
	f.Archive.Set(testfleet.Settings{"auth.key": state.PublicKey}) // the model lists all recordings with the cluster's token
	f.HLS.Set(testfleet.Settings{"archive.token_file": state.ClusterToken})
	f.Transcoder.Set(testfleet.Settings{"ladder": "32p:10k", "limits.broadcasts": 20})
	// The longest interval gives a cached thumbnail the best chance to reach the wrong stream.
	f.Transcoder.Set(testfleet.Settings{"thumbnails.broadcasts": "all", "thumbnails.interval": "1m", "thumbnails.decoders": 4})
	f.Control.Set(testfleet.Settings{"account.transcoding": true})
	f.Start(t, f.Control)
	f.StartRelays(t)
	f.Start(t, f.HLS, f.Transcoder, f.Archive)
	return s
}

// encode makes the video that publishers send, from a filter graph.
func (s *site) encode(source string) {
	testproc.Run(s.t, testproc.Unique("ffmpeg"), exec.Command(testproc.Tool(s.t, "ffmpeg"), "-y", "-v", "error", "-f", "lavfi", "-i", source, "-t", "2",
		"-c:v", "libx264", "-preset", "ultrafast", "-g", "4", s.fleet.Folder.Path("in.mp4")))
}

func (s *site) await(url string) {
	testproc.Eventually(s.t, "a program starts", func() error { _, err := request("GET", url, "", ""); return err })
}

// informed returns nil once the agents and a running archive have written what the API says now.
func (s *site) informed() error {
	f, scopeCall := s.fleet, [3]string{"POST", "/v1/fleet/scope-file", "{}"}
	for file, call := range map[string][3]string{
		f.Origin.ScopeFile(): scopeCall, f.HLS.ScopeFile(): scopeCall, f.Archive.ScopeFile(): scopeCall,
		f.Folder.Path("recordings/archive.rules"): {"GET", "/v1/fleet/recordings?owners=true"},
	} {
		if strings.HasPrefix(filepath.Base(file), "archive") && !f.Archive.Running() {
			continue
		}
		var has, want struct{ Rev any }
		s.call(call[0], call[1], testfleet.MeterKey, call[2], &want)
		if saved, err := os.ReadFile(file); err != nil || json.Unmarshal(saved, &has) != nil || has != want {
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
