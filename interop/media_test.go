//go:build interop

package interop

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// mediaCells sends a real file through the relay with the moq program: in by import, out by
// export and fetch.
func mediaCells(t *testing.T, r *testrelay.Relay) {
	run, wait := testproc.SideBySide(t, 4)
	defer wait()
	for _, c := range []struct{ scheme, version string }{
		{"moql", "moq-lite-02"},
		{"moqt", "moq-lite-03"},
		{"moqt", "moq-lite-04"},
		{"moqt", "moq-lite-05"},
		{"moqt", "moq-lite-06"},
		{"https", "moq-lite-06"},
		{"ws", "moq-lite-05"},
		{"tcp", "moq-lite-06"},
		{"unix", "moq-lite-05"},
	} {
		run("export/"+c.scheme+"/"+c.version, func(t *testing.T) {
			exportCell(t, r.Offering(t, c.version), c.scheme, c.version)
		})
	}
	run("fetch", func(t *testing.T) { fetchCell(t, r) })
}

// moq prepares the moq program for a broadcast on the relay.
func moq(t *testing.T, r *testrelay.Relay, scheme, version, name string, args ...string) *exec.Cmd {
	t.Helper()
	all := []string{"--connect", r.URL(scheme), "--connect-tls-fingerprint", r.Fingerprint, "--broadcast", name}
	if version != "" {
		all = append(all, "--connect-version", version)
	}
	return exec.Command(testproc.Peer(t, "moq"), append(all, args...)...)
}

// importing is a clip on its way into the relay.
type importing struct {
	player *testproc.Process // ffmpeg, which ends with the clip
	stdin  *os.File          // of moq import, which publishes until this is closed
}

// importClip publishes the clip in real time, loops times.
func importClip(t *testing.T, r *testrelay.Relay, scheme, version, name string, loops int) importing {
	t.Helper()
	out, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { in.Close() })
	play := exec.Command(testproc.Tool(t, "ffmpeg"), append([]string{
		"-loglevel", "error", "-re", "-stream_loop", strconv.Itoa(loops - 1), "-i", testmedia.Clip(t), "-c", "copy",
	}, append(testmedia.Fragmented, "-")...)...)
	play.Stdout = in
	publish := moq(t, r, scheme, version, name, "import", "fmp4")
	publish.Stdin = out
	testproc.Start(t, "import", publish)
	out.Close() // moq import holds its own
	return importing{player: testproc.Start(t, "ffmpeg", play), stdin: in}
}

// exportCell sends the clip in and out, and demands every packet of both tracks. moq import
// closes its session as soon as its input ends, without waiting for its last bytes to be
// read, so its input is held open until all but the last fragment has come out. A clean end
// of moq export must then mean the whole clip. Before lite-05 the end of a track is not on
// the wire, and the export may end in an error: that may cost the last fragment, no more.
func exportCell(t *testing.T, r *testrelay.Relay, scheme, version string) {
	name := testproc.Unique("clip") + ".hang"
	path := filepath.Join(t.TempDir(), "out.mp4")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	cmd := moq(t, r, scheme, version, name, "export", "fmp4", "--max-age", "30s", "--fragment-duration", "100ms")
	cmd.Stdout = file
	export := testproc.Start(t, "export", cmd)
	export.AwaitLog(t, "connected version="+version)

	want, err := testmedia.Probe(t, testmedia.Clip(t))
	if err != nil {
		t.Fatal(err)
	}
	in := importClip(t, r, scheme, version, name, 1)
	in.player.Succeed(t)
	testproc.Eventually(t, "the clip comes out", func() error {
		got, err := testmedia.Probe(t, path)
		if err == nil && !got.Reaches(want) {
			err = fmt.Errorf("%v of %v packets", got.Packets, want.Packets)
		}
		return err
	})
	in.stdin.Close()
	ended := export.Wait(testproc.Timeout)
	if export.Running() {
		t.Fatal(ended)
	}
	got, err := testmedia.Probe(t, path)
	if err != nil {
		t.Fatal(err)
	}
	if ended != nil && got.Reaches(want) {
		got.Packets = want.Packets // cut off, but only in its last fragment
	}
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(testmedia.Info{}, testmedia.Form{})); diff != "" {
		t.Errorf("the export differs from the clip (-clip +export):\n%s", diff)
	}
}

// fetchCell reads one group of a live broadcast, with moq fetch and over HTTP, and demands the same bytes from both.
func fetchCell(t *testing.T, r *testrelay.Relay) {
	name := testproc.Unique("fetch") + ".hang"
	importClip(t, r, "moqt", "", name, 100)
	r.AwaitAnnounced(t, name)

	// Without --group, moq fetch unsubscribes once it has the header of a group, and fails if the frame is still on its way.
	track := videoTrack(t, r.Ours(t, "subscribe", "--name", name, "--track", "catalog.json"))
	group := "/fetch/" + name + "/" + track + "?group=1"
	var overHTTP string
	testproc.Eventually(t, "GET "+group, func() (err error) {
		overHTTP, err = r.Get(group)
		return err
	})
	overMoQ := testproc.Run(t, "fetch", moq(t, r, "moqt", "", name, "fetch", track, "--group", "1"))
	if !bytes.Contains(overMoQ, []byte("moof")) || overHTTP != string(overMoQ) {
		t.Errorf("group 1 of %s: %d bytes by moq fetch, %d over HTTP, want the same fragments",
			track, len(overMoQ), len(overHTTP))
	}
}

// videoTrack is the name of a video track in the catalog, of the hang format, that the
// command writes. The command need not end: the newest group of a catalog stays open.
func videoTrack(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	out, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	cmd.Stdout = in
	p := testproc.Start(t, "catalog", cmd)
	in.Close()
	defer p.Stop()
	if err := out.SetReadDeadline(time.Now().Add(testproc.Timeout)); err != nil {
		t.Fatal(err)
	}
	var catalog struct {
		Video struct {
			Renditions map[string]any `json:"renditions"`
		} `json:"video"`
	}
	if err := json.NewDecoder(out).Decode(&catalog); err != nil {
		t.Fatalf("catalog: %v", err)
	}
	for name := range catalog.Video.Renditions {
		return name
	}
	t.Fatalf("no video in the catalog %+v", catalog)
	return ""
}
