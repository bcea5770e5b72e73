//go:build e2e

package matrix

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// site is one set of programs, which several broadcasts share.
type site struct {
	relay        *testrelay.Relay
	archive, hls string // addresses
	programs     []*testproc.Process
}

func startSite(t *testing.T, all []*broadcast) {
	kind := testrelay.Kinds["ours"]
	kind.Config = func(c testrelay.Config) string { // members of the cluster may publish and read replays
		return testrelay.NewerConfig(c) + "[cluster]\ninternal_peers = [\"127.0.0.1/32\"]\n"
	}
	s := &site{relay: testrelay.StartKind(t, kind, testrelay.Config{})}
	for _, addr := range []*string{&s.archive, &s.hls} {
		*addr = testproc.FreeAddr(t)
	}
	const public = " --auth-public ** --auth-public **/.rewind/*"
	archive := strings.Fields("--record ** --retention-min-free 0 --listen " + s.archive + public)
	for _, b := range all {
		b.site, b.platform = s, startPlatform(t)
		archive = append(archive, "--push", b.name+"=rtmp://"+b.platform.addr+"/live/key")
		if b.way.flag != "" {
			s.startIngest(t, b)
		}
	}
	if all[0].transcoded {
		s.start(t, "moqmesh-transcode", strings.Fields(fmt.Sprint("--transcode ** --ladder ", step, ":60k --limits-broadcasts ", len(all))))
	}
	s.start(t, "moqmesh-archive", append(archive, "--folder", t.ArtifactDir()))
	s.start(t, "moqmesh-hls", strings.Fields("--listen "+s.hls+" --archive-url http://"+s.archive+public))
}

// startIngest starts one for a single broadcast. On a starved machine, a shared UDP socket would overflow.
func (s *site) startIngest(t *testing.T, b *broadcast) {
	var args []string
	if b.way.flag != "--pull" {
		b.ingest = testproc.FreeAddr(t)
		args = []string{b.way.flag, b.ingest}
	}
	for _, k := range b.takes {
		if e := k.encoder(); b.ingest == "" && b.cameras[e] == nil {
			b.cameras[e] = startCamera(t)
			args = append(args, b.way.flag, b.streamKey(e)+"=rtsp://"+b.cameras[e].addr+"/stream")
		}
	}
	b.status = "http://" + s.start(t, "moqmesh-ingest", args) + "/encoders"
}

// start connects a program to the relay, and waits until it is ready.
func (s *site) start(t *testing.T, program string, args []string) (internal string) {
	internal = testproc.FreeAddr(t)
	args = append(args, "--connect", s.relay.URL("moqt"), "--connect-tls-fingerprint", s.relay.Fingerprint, "--internal-listen", internal)
	s.programs = append(s.programs, testproc.Start(t, program, exec.Command(testproc.Program(t, program), args...)))
	awaitURL(t, "http://"+internal+"/ready")
	return internal
}

// log returns what the programs have logged about a broadcast.
func (s *site) log(t *testing.T, name string) string {
	var found strings.Builder
	for _, p := range s.programs {
		text, err := os.ReadFile(p.LogPath)
		must(t, err)
		for line := range strings.Lines(string(text)) {
			if strings.Contains(line, name) {
				found.WriteString(p.Name + ": " + line)
			}
		}
	}
	return found.String()
}

// get returns the status 0 and the reason if there is no answer.
func get(ctx context.Context, url string) (status int, body []byte) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, []byte(err.Error())
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, []byte(err.Error())
	}
	defer func() { _ = res.Body.Close() }()
	if body, err = io.ReadAll(res.Body); err != nil {
		return 0, []byte(err.Error())
	}
	return res.StatusCode, body
}

func awaitURL(t *testing.T, url string) {
	t.Helper()
	testproc.Eventually(t, url, func() error {
		if status, body := get(t.Context(), url); status != http.StatusOK {
			return fmt.Errorf("status %d: %s", status, body)
		}
		return nil
	})
}
