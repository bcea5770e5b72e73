//go:build timing && long

package timing

import (
	"bytes"
	"fmt"
	"math"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
)

// TestSeekToPicture measures the time from a seek to its picture, through two relays from an archive's disk. No group is sought
// twice, so none is in a cache. The picture must be the one that was sought, and the sound within 80 ms of it, there and back at live.
func TestSeekToPicture(t *testing.T) {
	const target, seeks, between = 500, 5, 10 // ms; the player fetches 6 s ahead
	for engine, without := range map[string]string{"WebCodecs": "", "MSE": "VideoDecoder"} {
		t.Run(engine, func(t *testing.T) {
			origin, edge := testmedia.StartRecorded(t)
			name := testproc.Unique("seek") + ".hang"
			testmedia.Publish(t, origin, name, testmedia.ClockSource(t))
			p := testbrowser.Shared(t).Open(t, "film", map[string]string{
				"src": edge.URL("https") + name, "certificate": edge.Fingerprint, "clock": "1", "without": without,
			})
			p.Wait(t, fmt.Sprintf("window.film && document.querySelector('moq-player').currentTime > %d", seeks*between), nil)
			var times []float64
			for i := seeks - 1; i >= 0; i-- {
				var s struct{ Took, Off float64 }
				p.Evaluate(t, fmt.Sprintf("window.seek(%f)", float64(i*between)+2+0.4*float64(i)), &s)
				if times = append(times, s.Took); math.Abs(s.Off) > 200 {
					t.Errorf("the first picture is %.0f ms from the one that was sought", s.Off)
				}
			}
			t.Logf("seek to picture: %.0f ms", times)
			if testtiming.Median(times) > target {
				t.Errorf("the median is above %d ms", target)
			}
			var pictures []int // in the recording, then live
			for _, step := range []string{"true", "document.querySelector('moq-player').seekToLive()"} {
				p.Evaluate(t, step, nil)
				time.Sleep(2 * time.Second)
				testtiming.ReadClock(t, p)
				time.Sleep(5 * time.Second)
				c := testtiming.ReadClock(t, p)
				t.Log(c)
				rewound := slices.ContainsFunc(c.Seen, func(s testtiming.Frame) bool { return s.Late > 10_000 })
				pictures = append(pictures, len(c.Seen))
				if len(c.Seen) == 0 || rewound != (step == "true") || without == "" && (len(c.Heard) < 4 || math.Abs(c.Apart()) > 80) {
					t.Error("want pictures, and each tone within 80 ms of its picture")
				}
			}
			if 3*slices.Min(pictures) < 2*slices.Max(pictures) {
				t.Errorf("%d pictures of the recording and %d live ones, want each to be at least two thirds of the other", pictures[0], pictures[1])
			}
		})
	}
}

// TestReplayAcrossFormats: a recording whose picture changes its size and codec profile plays to its end without a longer pause.
func TestReplayAcrossFormats(t *testing.T) {
	origin, edge := testmedia.StartRecorded(t)
	name := testproc.Unique("formats") + ".hang"
	const encode = `"$0" -loglevel error -re -f lavfi -i testsrc2=size=%s:rate=30 -f lavfi -i sine=sample_rate=%d -t 6 -output_ts_offset %d ` +
		`-c:v libx264 -preset veryfast -profile:v %s -g 30 -pix_fmt yuv420p -c:a aac -f mpegts -;`
	script := fmt.Sprintf(encode, "320x180", 48000, 0, "baseline") + fmt.Sprintf(encode, "640x360", 44100, 6, "high")
	<-testmedia.Publish(t, origin, name, exec.Command("sh", "-c", script, testproc.Tool(t, "ffmpeg"))).Exited
	path := testmedia.AwaitReplay(t, edge, name)
	for engine, without := range map[string]string{"WebCodecs": "", "MSE": "VideoDecoder"} {
		t.Run(engine, func(t *testing.T) {
			p := testbrowser.Shared(t).Open(t, "film", map[string]string{
				"src": edge.URL("https") + name, "certificate": edge.Fingerprint, "passage": "1", "without": without,
			})
			p.Wait(t, "window.passage && window.film().frames > 10 && window.passage()", nil)
			p.Wait(t, "document.querySelector('moq-player').currentTime > 11 && (window.paused = window.passage().pause)", nil)
			p.Wait(t, "document.querySelector('moq-player').ended", nil)
			var got struct {
				Pause, Frames, Sounding, Quiet float64
				Sizes                          []string
			}
			p.Evaluate(t, "({ ...window.film(), sizes: window.sizes, pause: window.paused })", &got)
			t.Logf("%+v", got)
			if !slices.Equal(got.Sizes, []string{"320x180", "640x360"}) || got.Pause > 600 || got.Frames < 280 || without == "" && got.Sounding < 200 {
				t.Error("want both sizes, 12 s of pictures and sound, and no pause above 0.6 s")
			}
		})
	}
	frames := testproc.Run(t, "subscribe", edge.Ours(t, "subscribe", "--name", path, "--track", "video", "--start", "0", "--json"))
	if n := bytes.Count(frames, []byte("\n")); n < 150 {
		t.Errorf("moqmesh subscribe reads %d of the 180 frames of the first track", n)
	}
}
