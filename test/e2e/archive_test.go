//go:build e2e

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// TestArchiveLosesNothing kills the archive and stops one of its relays. Then every frame is there, through two relays.
func TestArchiveLosesNothing(t *testing.T) {
	t.Parallel()
	f := testfleet.New(t, testfleet.Options{NoAPI: true})
	first, second := f.Origin, f.AddRelay(t, "second")
	edge, archive := f.AddRelay(t, "edge", second), f.Archive
	f.RecordNoise()
	archive.Set(testfleet.Settings{"connect.urls": []string{first.PublicURL(), second.PublicURL()}})
	f.Start(t, first.Part, second.Part, edge.Part, archive)
	n := testfleet.PublishNoise(t, first, second)
	n.During(t, func() {
		f.AwaitGroups(t, 5)
		archive.Signal(syscall.SIGKILL)
		<-archive.Exited
		down := time.Second
		if testtool.Long {
			down = 10 * time.Second
		}
		time.Sleep(down)
		f.Start(t, archive)
		f.AwaitGroups(t, 5)
		first.Stop()
		f.AwaitGroups(t, 10)
	})
	recording := n.End(t, archive)
	testfleet.Await(t, edge.URL("/announced/cam/.rewind"), recording.Run)
	n.ExpectReplay(t, edge, recording.Path)
	testfleet.Await(t, archive.InternalURL("/metrics"), "moqmesh_archive_lost_groups_total 0\n")
	testproc.Terminate(t, archive.Process)
}

// watchHLS reads index.m3u8 in a folder, and the playlist and the newest segment of each rendition. It returns the bytes of all.
// secret is that of a CDN; "" = none.
func watchHLS(t *testing.T, folder, secret string) (size int64) {
	t.Helper()
	get := func(url string) string {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
		r.Header.Set("Accept-Encoding", "identity") // bytes are billed as they are sent
		if secret != "" {
			r.Header.Set("Moqmesh-CDN-Secret", secret)
		}
		res, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = res.Body.Close() }()
		body, err := io.ReadAll(res.Body)
		if err != nil || res.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s, %v: %s", url, res.Status, err, body)
		}
		size += int64(len(body))
		return string(body)
	}
	uris, err := hlscheck.Renditions(get(folder + "index.m3u8"))
	if err != nil || len(uris) != 2 {
		t.Fatalf("renditions %q, %v", uris, err)
	}
	for _, uri := range uris {
		p, err := hlscheck.Parse(get(folder + uri))
		if err != nil {
			t.Fatal(err)
		}
		get(hlscheck.Resolve(folder+uri, p.Segments[0].URI))
	}
	return size
}

// startUsageAgent starts an agent beside a service, which then does not report to the API itself.
func startUsageAgent(t *testing.T, f *testfleet.Fleet, id string, service *testfleet.Part) {
	service.Set(testfleet.Settings{"member.id": nil, "member.region": nil, "member.urls": nil})
	testproc.Start(t, "agent of "+id, f.Command("moqmesh-meter", "--relay-id", id, "--api", f.API,
		"--key-file", state.MeterKey, "--log", service.SessionLog(), "--scope-file", service.ScopeFile()))
	testproc.Eventually(t, "the agent writes the scope file", func() error {
		_, err := os.Stat(service.ScopeFile())
		return err
	})
}

// TestArchiveInAFleet: a stream asks to be recorded, its viewer saves a clip and watches HLS, a CDN pulls HLS too, and the account is
// billed for these alone.
func TestArchiveInAFleet(t *testing.T) {
	t.Parallel()
	f := testfleet.New(t, testfleet.Options{})
	f.Start(t, f.Control)
	stream := f.OpenAccount(t, `{"namespace":"cam.hang","seats":1,"hls_access":"always","record":true}`)
	f.StartRelays(t)
	origin, key, scope, archive, hls := f.Origin.Addr, f.Account, f.Scope, f.Archive, f.HLS
	startUsageAgent(t, f, "archive1", archive)
	startUsageAgent(t, f, "hls1", hls)
	const cdnSecret = "the-secret-of-a-cdn"
	f.Write(t, "cdn.secret", cdnSecret)
	hls.Set(testfleet.Settings{"cdn.secret_file": "cdn.secret", "api.url": nil, "api.key_file": nil, "archive.url": nil})
	f.Start(t, hls, archive)

	with := func(grant map[string]any, args ...string) *exec.Cmd {
		cmd := f.Command("moqmesh", args...)
		cmd.Env = append(cmd.Environ(), "MOQ_JWT="+grant["token"].(string), "MOQMESH_ARCHIVE="+archive.URL("/"+scope))
		return cmd
	}
	publisher := f.Call(t, "POST", "/v1/tokens/publisher", key, `{"stream":"`+stream+`"}`)
	testproc.Start(t, "publisher", with(publisher, "publish", "https://"+origin+"/"+scope, "--tls-insecure", "--name", "cam.hang", "--media", "--loop", testmedia.Clip(t)))
	archive.AwaitLog(t, "msg=recording")

	seat := func() map[string]any {
		return f.Call(t, "POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`","subject":"viewer"}`)
	}
	earlier := seat()
	if out, err := with(earlier, "clip", "--name", "cam.hang", "-o", "clip.mp4").CombinedOutput(); testproc.ExitCode(err) != 3 {
		t.Errorf("without the right to rewind: %v\n%s", err, out)
	}
	f.Call(t, "PATCH", "/v1/streams/"+stream, key, `{"rewind":true}`)
	viewer := seat()
	testproc.Eventually(t, "four seconds are recorded", func() error {
		var r apitypes.Recording
		if out, err := with(viewer, "recordings", "--json").Output(); err != nil || json.Unmarshal(out, &r) != nil || r.To < 4 {
			return fmt.Errorf("%s: %w", out, errors.Join(err, testproc.ErrNotYet))
		}
		return nil
	})
	testproc.Run(t, "clip", with(viewer, "clip", "--name", "cam.hang", "--from", "0.5", "--to", "3.5", "-o", "clip.mp4"))
	file := f.Folder.Path("clip.mp4")
	info, err := testmedia.Probe(t, file)
	stat, statErr := os.Stat(file)
	if err != nil || statErr != nil || info.Video != "h264" || info.Packets["audio"] < 100 {
		t.Fatalf("the clip: %+v, %v, %v", info, err, statErr)
	}
	folder := "http://" + hls.Addr + "/t/" + viewer["token"].(string) + "/" + scope + "/cam.hang/"
	watched := watchHLS(t, folder, "") + watchHLS(t, folder+".rewind/", "") +
		watchHLS(t, "http://"+hls.Addr+"/"+scope+"/cam.hang/", cdnSecret)
	testproc.Terminate(t, hls.Process)
	testproc.Terminate(t, archive.Process)
	testproc.Eventually(t, "the account is billed for the clip and for HLS", func() error {
		var usage map[string]any
		err := f.Ask("GET", "/v1/usage", key, nil, &usage)
		var sent float64
		rows, _ := usage["usage"].([]any)
		for _, row := range rows {
			if row := row.(map[string]any); row["kind"] != "publisher" {
				sent += row["sent_bytes"].(float64)
			}
		}
		if int64(sent) != stat.Size()+watched {
			return fmt.Errorf("a clip of %d bytes, %d of HLS, and %v: %w", stat.Size(), watched, usage, errors.Join(err, testproc.ErrNotYet))
		}
		return nil
	})
}
