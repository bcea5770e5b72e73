package testmedia

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// A clock film shows on its upper edge the time at which each picture was taken, for js/pages/film.js to read: the last 40 bits
// of the milliseconds since 1970, the highest first. A tone sounds for the first tenth of every second. The encoder
// doubles width and height: so a picture passes through a pipe at once, also on a busy machine.
const (
	clockWidth, clockHeight = 320, 180
	clockRate               = 30
	clockSound              = 48_000
	clockBits               = 40
)

// ClockSource encodes a clock film, as it is taken, to ffmpeg's standard output. The encoder keeps nothing back, as with OBS's
// tuning "zerolatency". options choose another encoding.
func ClockSource(t *testing.T, options ...string) *exec.Cmd {
	t.Helper()
	pictures, picturesIn := testproc.Pipe(t)
	sound, soundIn := testproc.Pipe(t)
	args := []string{
		"-loglevel", "error", "-fflags", "nobuffer",
		"-probesize", "32", "-thread_queue_size", "64", "-f", "rawvideo", "-pixel_format", "gray", "-video_size", "320x180", "-framerate", "30", "-i", "pipe:3",
		"-probesize", "32", "-thread_queue_size", "64", "-f", "s16le", "-ar", "48000", "-ac", "1", "-i", "pipe:4",
		"-s:v:0", "640x360", "-sws_flags", "neighbor", "-pix_fmt", "yuv420p", "-c:v", "libx264", "-preset", "ultrafast", "-tune", "zerolatency", "-g", "60", "-c:a", "aac", "-ac", "2",
	}
	start := time.Now().Truncate(time.Second).Add(time.Second)
	unixTime := []string{"-output_ts_offset", fmt.Sprint(start.Unix())} // by which players know the encoder's delay
	cmd := exec.Command(testproc.Tool(t, "ffmpeg"), slices.Concat(args, options, unixTime, liveTS, []string{"-"})...)
	cmd.ExtraFiles = []*os.File{pictures, sound}
	ctx, stop := context.WithCancel(t.Context())
	var shooting sync.WaitGroup
	shooting.Go(func() { shoot(ctx, start, picturesIn, picture()) })
	shooting.Go(func() { shoot(ctx, start.Add(time.Second/clockRate), soundIn, tone) }) // each block when it has been heard
	t.Cleanup(func() {
		stop()
		pictures.Close()
		sound.Close()
		shooting.Wait()
	})
	return cmd
}

// TwoRenditions encodes a clock film with 360 lines, at 1.2 Mbit/s, and with 180.
var TwoRenditions = []string{
	"-filter_complex", "[0:v]split[a][small];[a]scale=640:360[large]", "-map", "[large]", "-map", "[small]", "-map", "1:a",
	"-b:v:0", "1200k", "-maxrate:v:0", "1200k", "-bufsize:v:0", "600k", "-b:v:1", "300k", "-maxrate:v:1", "300k", "-bufsize:v:1", "150k",
}

// liveTS is an MPEG transport stream that holds nothing back.
var liveTS = []string{"-f", "mpegts", "-pes_payload_size", "0", "-muxdelay", "0", "-muxpreload", "0", "-flush_packets", "1"}

// shoot writes what belongs to each picture when it is due, until ctx ends or nobody reads.
func shoot(ctx context.Context, start time.Time, out io.WriteCloser, take func(n int, at time.Time) []byte) {
	defer out.Close()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for n := 0; ; n++ {
		at := start.Add(time.Duration(n) * time.Second / clockRate)
		timer.Reset(time.Until(at))
		select {
		case <-timer.C:
		case <-ctx.Done():
			return
		}
		if _, err := out.Write(take(n, at)); err != nil {
			return
		}
	}
}

// picture returns what draws pictures in shades of grey, one over the other. Where the encoder does not keep up, it gets a new
// one each fifth time, and else the one before again, which costs it little.
func picture() func(n int, taken time.Time) []byte {
	const bit = clockWidth / clockBits
	b := make([]byte, clockWidth*clockHeight)
	return func(n int, taken time.Time) []byte {
		if n%5 > 0 && time.Since(taken) > 200*time.Millisecond {
			return b
		}
		for y := range clockHeight {
			for x := range clockWidth {
				luma := 64 + (x+2*n)&(y+n)&127 // something to encode
				if y < bit {
					luma = 255 * int(taken.UnixMilli()>>(clockBits-1-x/bit)&1)
				}
				b[y*clockWidth+x] = byte(luma)
			}
		}
		return b
	}
}

// tone is the sound that belongs to a picture.
func tone(n int, _ time.Time) []byte {
	const samples = clockSound / clockRate
	b := make([]byte, 2*samples)
	if n%clockRate >= clockRate/10 {
		return b
	}
	for i := range samples {
		binary.LittleEndian.PutUint16(b[2*i:], uint16(int16(12_000*math.Sin(2*math.Pi*1000*float64(i)/clockSound))))
	}
	return b
}
