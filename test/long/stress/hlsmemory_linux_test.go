//go:build e2e

package stress

import (
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestHLSUnderAMemoryCap: at default limits, one account opens twice the connections that fit, asks for a segment on each and stops
// reading. In the long form its windows also outgrow the memory. The server stays below its cap, and serves another account.
func TestHLSUnderAMemoryCap(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	limit, broadcasts, bitrate := 128<<20, 1, "1M"
	if testtool.Long {
		limit, broadcasts, bitrate = 256<<20, 8, "12M"
	}
	f := testfleet.New(t, testfleet.Options{NoAPI: true})
	testproc.Run(t, "ffmpeg", exec.Command(testproc.Tool(t, "ffmpeg"), "-v", "error", "-f", "lavfi", "-i", "testsrc2=size=640x360:rate=25,noise=alls=60:allf=t",
		"-t", "2", "-c:v", "libx264", "-preset", "ultrafast", "-g", "50", "-b:v", bitrate, f.Folder.Path("large.mp4")))
	f.StartRelays(t)
	server := f.HLS
	server.Set(testfleet.Settings{"archive.url": nil})
	server.StartCommand(t, capMemory(t, limit, server.Command(t)))
	publish := func(name, file string) (playlist string) {
		testproc.Start(t, "publisher", f.Command("moqmesh", "publish", f.Origin.URL("/"), "--name", name, "--media", "--loop", file))
		uris, err := hlscheck.Renditions(testfleet.Await(t, server.URL("/"+name+"/index.m3u8"), "#EXTM3U"))
		if err != nil {
			t.Fatal(err)
		}
		return "/" + name + "/" + uris[len(uris)-1]
	}
	other, large := publish("b/cam", testmedia.Clip(t)), publish("a/0", "large.mp4")
	for i := 1; i < broadcasts; i++ {
		publish(fmt.Sprint("a/", i), "large.mp4")
	}
	var segment string
	for i := range 2 * limit / (256 << 10) {
		if i%128 == 0 {
			segment = newestSegment(t, server, large)
			if _, err := testfleet.Get(server.URL(newestSegment(t, server, other))); err != nil {
				t.Fatalf("the other account, beside %d connections: %v", i, err)
			}
		}
		stall(t, server.Addr, segment)
	}
	limits := []string{"connections_evicted_total"}
	if testtool.Long {
		limits = append(limits, `limited_total{reason="evicted"}`)
	}
	for _, series := range limits {
		testproc.Eventually(t, series+" counts", func() error {
			if metrics, _ := testfleet.Get(server.InternalURL("/metrics")); !regexp.MustCompile(regexp.QuoteMeta(series) + " [1-9]").MatchString(metrics) {
				return testproc.ErrNotYet
			}
			return nil
		})
	}
	newestSegment(t, server, other)
	peak, _ := strconv.Atoi(submatch(fmt.Sprintf("/proc/%d/status", server.Cmd.Process.Pid), `VmHWM:\s*(\d+) kB`))
	if t.Logf("peak RSS %d MiB of %d", peak>>10, limit>>20); peak == 0 || peak<<10 > limit {
		t.Error("the server has died, or taken too much")
	}
}

// newestSegment returns the path of the last segment of a media playlist.
func newestSegment(t *testing.T, server *testfleet.Part, playlist string) string {
	body, err := testfleet.Get(server.URL(playlist))
	segments := regexp.MustCompile(`(?m)^\d+\.m4s$`).FindAllString(body, -1)
	if len(segments) == 0 {
		t.Fatalf("%s has no segment: %v\n%s", playlist, err, body)
	}
	return filepath.Dir(playlist) + "/" + segments[len(segments)-1]
}

// stall asks for a file on a new connection, and reads only the first byte of the response.
func stall(t *testing.T, addr, path string) {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	if err = conn.SetDeadline(time.Now().Add(time.Minute)); err == nil {
		_, err = fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: x\r\n\r\n", path)
	}
	if err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	if err != nil {
		t.Fatal(err)
	}
}
