package testmedia

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

const clipSeconds = 3

// Clip is a fragmented MP4 with moving video and stereo sound, made once in a run. Fragments
// are cut by time, since ffmpeg cutting at every frame repeats a decode time that moq import
// refuses, and at key frames, since a player starts with the first frame of a group. The sound is stereo because @moq/watch's audio clock stands still on mono.
func Clip(t *testing.T) string {
	t.Helper()
	path, err := makeClip(testproc.Tool(t, "ffmpeg"))
	if err != nil {
		t.Fatal(err)
	}
	return path
}

var makeClip = func() func(ffmpeg string) (string, error) {
	var once sync.Once
	var path string
	var err error
	return func(ffmpeg string) (string, error) {
		once.Do(func() { path, err = newClip(ffmpeg) })
		return path, err
	}
}()

func newClip(ffmpeg string) (string, error) {
	dir, err := testproc.SharedDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "clip.mp4")
	args := []string{
		"-loglevel", "error", "-f", "lavfi", "-i", "testsrc=size=320x240:rate=25",
		"-f", "lavfi", "-i", "sine=frequency=440:sample_rate=48000", "-t", strconv.Itoa(clipSeconds),
		"-c:v", "libx264", "-preset", "veryfast", "-tune", "zerolatency", "-profile:v", "baseline",
		"-pix_fmt", "yuv420p", "-g", "25", "-c:a", "aac", "-b:a", "64k", "-ac", "2",
	}
	args = append(append(args, Fragmented...), path)
	if out, err := exec.Command(ffmpeg, args...).CombinedOutput(); err != nil {
		return "", fmt.Errorf("make the clip: %w\n%s", err, out)
	}
	return path, nil
}

var Fragmented = []string{"-movflags", "cmaf+frag_keyframe", "-frag_duration", "100000", "-f", "mp4"}
