package interop

import (
	"cmp"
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

// clockFilm encodes a clock film, as it is taken, to ffmpeg's standard output. The encoder keeps nothing back, as with OBS's
// tuning "zerolatency". options choose another encoding.
func clockFilm(t *testing.T, options ...string) *exec.Cmd {
	t.Helper()
	pictures, picturesIn := filmPipe(t)
	sound, soundIn := filmPipe(t)
	args := []string{
		"-loglevel", "error", "-fflags", "nobuffer",
		"-probesize", "32", "-thread_queue_size", "64", "-f", "rawvideo", "-pixel_format", "gray", "-video_size", "320x180", "-framerate", "30", "-i", "pipe:3",
		"-probesize", "32", "-thread_queue_size", "64", "-f", "s16le", "-ar", "48000", "-ac", "1", "-i", "pipe:4",
		"-s:v:0", "640x360", "-sws_flags", "neighbor", "-pix_fmt", "yuv420p", "-c:v", "libx264", "-preset", "ultrafast", "-tune", "zerolatency", "-g", "60", "-c:a", "aac", "-ac", "2",
	}
	start := time.Now().Truncate(time.Second).Add(time.Second)
	unixTime := []string{"-output_ts_offset", fmt.Sprint(start.Unix())} // by which players know the encoder's delay
	cmd := exec.Command(tool(t, "ffmpeg"), slices.Concat(args, options, unixTime, liveTS, []string{"-"})...)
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

// liveTS is an MPEG transport stream that holds nothing back.
var liveTS = []string{"-f", "mpegts", "-pes_payload_size", "0", "-muxdelay", "0", "-muxpreload", "0", "-flush_packets", "1"}

func filmPipe(t *testing.T) (out, in *os.File) {
	t.Helper()
	out, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	return out, in
}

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

// clockReading is what a page has seen and heard of a clock film. Times are in milliseconds.
type clockReading struct {
	Seen   []seen
	Heard  []struct{ At, Late float64 }
	Unread int // pictures whose clock could not be read
}

type seen struct {
	At, Late float64 // when the picture was on the screen, and how long after it was taken
	Says     float64 // latency according to the player; -1 = unknown
	Behind   float64 // the player's distance to the newest frame
}

// clock returns what the page has seen since it was last asked.
func (p page) clock(t *testing.T) (c clockReading) {
	t.Helper()
	p.evaluate(t, "window.clock()", &c)
	return c
}

// late is how late half of the pictures were at most.
func (c clockReading) late() float64 {
	return c.median(func(s seen) float64 { return s.Late })
}

// says is how late the player believed half of them to be at most.
func (c clockReading) says() float64 {
	return c.median(func(s seen) float64 { return s.Says })
}

// String sums up the reading for the log.
func (c clockReading) String() string {
	late, says, behind := c.late(), c.says(), c.median(func(s seen) float64 { return s.Behind })
	return fmt.Sprintf("%d pictures, late by %.0f ms (%.0f of them in the player, which says %.0f in all), frozen for %.0f ms at most; %d tones, %+.0f ms from the picture",
		len(c.Seen), late, behind, says, c.frozen(), len(c.Heard), c.apart())
}

func (c clockReading) median(of func(seen) float64) float64 {
	var all []float64
	for _, s := range c.Seen {
		all = append(all, of(s))
	}
	return median(all)
}

// frozen is the longest time that one picture was on the screen.
func (c clockReading) frozen() (most float64) {
	for i := 1; i < len(c.Seen); i++ {
		most = max(most, c.Seen[i].At-c.Seen[i-1].At)
	}
	return most
}

// jump is by how much a tone was earlier or later than the one before, at most. Catching up smoothly makes it 30.
func (c clockReading) jump() (most float64) {
	for i := 1; i < len(c.Heard); i++ {
		most = max(most, math.Abs(math.Remainder(c.Heard[i].At-c.Heard[i-1].At, 1000)))
	}
	return most
}

// apart is how much later than the picture the sound was, for half of the tones at most.
func (c clockReading) apart() float64 {
	var all []float64
	for _, h := range c.Heard {
		for _, s := range c.Seen {
			if s.At >= h.At { // a tone begins with a full second
				all = append(all, math.Remainder(h.Late-s.Late, 1000))
				break
			}
		}
	}
	return median(all)
}

func median[T cmp.Ordered](all []T) (m T) {
	if len(all) == 0 {
		return m
	}
	return slices.Sorted(slices.Values(all))[len(all)/2]
}
