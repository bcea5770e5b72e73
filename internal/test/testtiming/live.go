package testtiming

import (
	"bufio"
	"cmp"
	"os/exec"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// WatchLive has a page watch over a lossy path. The stream must stay live: most frames arrive within 500 ms, which
// they do not if the sender slows down for each loss.
func WatchLive(t *testing.T, b *testbrowser.Browser, mbits, loss, rtt string, watched time.Duration) {
	const rate, groupSize = 30, 30
	r := testrelay.Start(t, testrelay.Config{})
	name := testproc.Unique("live")
	speed, err := strconv.ParseFloat(mbits, 64)
	if err != nil {
		t.Fatal(err)
	}
	testproc.Start(t, "publisher", r.Ours(t, "publish", "--synthetic", "--name", name, "--rate", strconv.Itoa(rate),
		"--group-size", strconv.Itoa(groupSize), "--frame-size", strconv.Itoa(int(speed*1e6/8/rate))))
	r.AwaitAnnounced(t, name)

	network := exec.Command(testproc.Program(t, "moqmesh"), "bench", "path", r.URL("https"), "--open", "--rows", mbits+"/"+loss, "--rtts", rtt)
	out, err := network.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	testproc.Start(t, "network", network)
	lines := bufio.NewScanner(out)
	if !lines.Scan() {
		t.Fatal("the network did not start")
	}
	p := b.Open(t, "live", map[string]string{"url": "https://" + lines.Text() + "/", "hash": r.Fingerprint, "name": name})
	p.Wait(t, "window.frames.length > 0", nil)
	time.Sleep(watched)
	var frames [][2]float64 // group, milliseconds
	p.Evaluate(t, "window.frames", &frames)

	// The first group is one that the page joined, the last is under way.
	first, last := frames[0][0]+1, slices.MaxFunc(frames, func(x, y [2]float64) int { return cmp.Compare(x[0], y[0]) })[0]-1
	var took []float64
	inTime := 0
	for _, f := range frames {
		if f[0] >= first && f[0] <= last {
			took = append(took, f[1])
			if f[1] <= 500 {
				inTime++
			}
		}
	}
	share := float64(inTime) / ((last - first + 1) * groupSize)
	t.Logf("%.1f %% of the frames within 500 ms (target: 97), median %.0f ms", 100*share, Median(took))
	if len(took) == 0 || share < 0.5 {
		t.Error("the stream has fallen behind: the median frame is late or lost")
	}
}
