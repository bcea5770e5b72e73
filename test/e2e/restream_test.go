//go:build e2e

package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestRestream sends a broadcast to ffmpeg while other destinations hang, refuse, come and go, and other codecs to our ingest.
func TestRestream(t *testing.T) {
	t.Parallel()
	f := testfleet.New(t, testfleet.Options{NoAPI: true})
	f.StartRelays(t)
	ffmpeg := testproc.Tool(t, "ffmpeg")
	film := func(name string, codecs ...string) {
		args := []string{"-v", "error", "-f", "lavfi", "-i", "testsrc2=size=128x72:rate=10", "-f", "lavfi", "-i", "sine=r=48000", "-t", "2", "-g", "5"}
		testproc.Run(t, "ffmpeg", exec.Command(ffmpeg, append(append(args, codecs...), f.Folder.Path(name+".mp4"))...))
		testproc.Start(t, name, f.Command("moqmesh", "publish", f.Origin.URL("/"+name+".hang"), "--media", "--loop", name+".mp4"))
	}
	film("usual", "-c:v", "libx264", "-preset", "veryfast", "-c:a", "aac")
	film("enhanced", "-c:v", "libx265", "-preset", "ultrafast", "-x265-params", "log-level=error:open-gop=0", "-c:a", "libopus")

	hanging, err := net.Listen("tcp", "127.0.0.1:0") // its backlog accepts, and nobody answers
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = hanging.Close() }()
	server, secure := testproc.FreeAddr(t), f.Ingest.Addr
	received := f.Folder.Path("received.flv")
	receiver := testproc.Start(t, "ffmpeg", exec.Command(ffmpeg, "-v", "warning", "-listen", "1", "-i", "rtmp://"+server+"/live/SECRET1", "-c", "copy", "-flush_packets", "1", received))
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Server(t, "127.0.0.1").Write(t, string(f.Folder), "ingest")
	f.Ingest.Set(testfleet.Settings{"rtmp": nil, "rtmps": secure, "tls.cert": cert, "tls.key": key})
	archive := f.Archive
	archive.Set(testfleet.Settings{"push.root": ca.Write(t, string(f.Folder), "ca")})
	configure := func(others ...string) {
		to := append([]string{"usual.hang=rtmp://" + server + "/live/SECRET1"}, others...)
		archive.Set(testfleet.Settings{"push.to": to})
	}
	configure("usual.hang=rtmp://"+hanging.Addr().String()+"/live/SECRET2", "usual.hang=rtmps://"+secure+"/live/refused?token=SECRET3")
	f.Start(t, f.Ingest, archive)
	testfleet.Await(t, archive.InternalURL("/metrics"), `push_sending{broadcast="usual.hang",entry="1",host="`+server+`"} 1`)
	archive.AwaitLog(t, "the server refuses the stream")

	configure("enhanced.hang=rtmps://" + secure + "/live/copy.hang")
	archive.Reload(t)
	testfleet.Await(t, f.Origin.URL("/announced"), "copy.hang")
	recorder := testproc.Start(t, "recorder", f.Command("moqmesh", "subscribe", f.Origin.URL("/copy.hang"), "--media", "-o", "copy.mp4"))
	testproc.Eventually(t, "both tracks come through the ingest", func() error {
		got, err := testmedia.Probe(t, f.Folder.Path("copy.mp4"))
		if err != nil || got.Video != "hevc" || got.Audio != "opus" || got.Packets["video"] == 0 || got.Packets["audio"] == 0 {
			return errors.Join(fmt.Errorf("recorded %+v", got), err)
		}
		return nil
	})
	recorder.Stop()
	testproc.Eventually(t, "ffmpeg has three seconds", func() error {
		if got, err := testmedia.Probe(t, received); err != nil || got.Packets["video"] < 30 {
			return errors.Join(err, testproc.ErrNotYet)
		}
		return nil
	})
	if !receiver.Running() { // it takes one connection
		t.Errorf("the connection to ffmpeg has not lasted:\n%s", receiver.Tail())
	}
	testproc.Terminate(t, archive.Process)
	<-receiver.Exited

	if out, err := exec.Command(ffmpeg, "-v", "warning", "-i", received, "-f", "null", "-").CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("decoding: %v\n%s", err, out)
	}
	packets := testproc.Run(t, "ffprobe", exec.Command(testproc.Tool(t, "ffprobe"), "-v", "error", "-select_streams", "v", "-show_entries", "packet=dts,flags", "-of", "csv=p=0", received))
	last := 0
	for i, line := range strings.Fields(string(packets)) {
		text, flags, _ := strings.Cut(line, ",")
		dts, _ := strconv.Atoi(text)
		if i == 0 && !strings.HasPrefix(flags, "K") || dts-last > 200 {
			t.Fatalf("picture %d is %s, after one at %d ms", i, line, last)
		}
		last = dts
	}
	if bytes.Contains(archive.Tail(), []byte("SECRET")) || bytes.Contains(receiver.Tail(), []byte("Unexpected stream")) {
		t.Errorf("a key is in the log, or ffmpeg got another:\n%s\n%s", archive.Tail(), receiver.Tail())
	}
}
