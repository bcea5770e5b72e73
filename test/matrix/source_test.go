//go:build e2e

package matrix

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"math/rand/v2"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/media"
)

// The top quarter of each frame is a row of black and white bars: the frame's number, its encoder, the flash, and a parity bit.
// Each flash has a beep whose pitch says which flash it belongs to, so audio that is late by whole flashes is noticed too.
const (
	frameTime   = 40 * time.Millisecond
	keyInterval = time.Second
	sourceTime  = 48 * time.Second

	bars                            = 16
	encoderBit, flashBit, parityBit = 13, 14, 15

	flashEvery, firstFlash = 10, 3 // in frames
	beepTime               = 60 * time.Millisecond
	pitches                = 25
	sampleRate             = 8000 // before encoding, and after decoding
)

// The encoders.
const primary, standby = 0, 1

// label is what a frame shows.
type label struct{ encoder, number int }

func (l label) captured() time.Duration { return time.Duration(l.number) * frameTime }
func (l label) flash() bool             { return l.number%flashEvery == firstFlash }
func (l label) pitch() int              { return l.number / flashEvery % pitches }

func (l label) code() uint16 {
	code := uint16(l.number | l.encoder<<encoderBit)
	if l.flash() {
		code |= 1 << flashBit
	}
	return code | uint16(bits.OnesCount16(code)+1)<<parityBit
}

// readLabel takes the brightness of each bar. ok is false for a damaged frame.
func readLabel(row []byte) (l label, ok bool) {
	var code uint16
	for i, grey := range row {
		if grey > 80 && grey < 176 {
			return l, false
		}
		code |= uint16(grey>>7) << i
	}
	l = label{int(code >> encoderBit & 1), int(code & (1<<encoderBit - 1))}
	return l, l.code() == code
}

// phase is that of a beep at its nth sample.
func phase(pitch, n int) float64 { return 2 * math.Pi * float64((500+100*pitch)*n) / sampleRate }

func samplesIn(d time.Duration) int { return int(d * sampleRate / time.Second) }

// rawVideo has a still background with one scene cut, at 1.2 s.
func rawVideo(encoder int) (out []byte) {
	const width, height, cut = 64, 32, 30
	frame, rnd := make([]byte, width*height), rand.New(rand.NewPCG(1, 1))
	for n := range int(sourceTime / frameTime) {
		if n == 0 || n == cut {
			for i := range frame {
				frame[i] = byte(rnd.IntN(128) + 4*n)
			}
		}
		code := label{encoder, n}.code()
		for i := range len(frame) / 4 {
			frame[i] = 255 * byte(code>>(i%width*bars/width)&1)
		}
		out = append(out, frame...)
	}
	return out
}

func rawAudio() []byte {
	out := make([]byte, 2*samplesIn(sourceTime))
	for l := (label{number: firstFlash}); l.captured() < sourceTime; l.number += flashEvery {
		for n := range samplesIn(beepTime) {
			binary.LittleEndian.PutUint16(out[2*(samplesIn(l.captured())+n):], uint16(int16(16000*math.Sin(phase(l.pitch(), n)))))
		}
	}
	return out
}

// packet is an encoded frame of video or audio.
type packet struct {
	video, key bool
	codec      string        // as catalogs name it; "" = H.264 or AAC
	label      label         // of video
	due        time.Duration // when it leaves the encoder, from the start of the show
	captured   time.Duration
	pts, dts   time.Duration // by the encoder's clock
	units      [][]byte
}

// packets is a [media.Sink].
type packets []packet

func (*packets) Tracks([]*media.Track) error { return nil }

func (all *packets) Sample(t *media.Track, s media.Sample) error {
	return all.add(packet{video: t.Video, key: s.Key, codec: t.Codec, pts: t.Time(s.PTS), dts: t.Time(s.DTS)}, s.Payload)
}

// add takes a payload as MP4 and RTMP have it.
func (all *packets) add(p packet, payload []byte) (err error) {
	if p.units = [][]byte{bytes.Clone(payload)}; p.video {
		p.units, err = media.H264.Split(p.units[0])
	}
	*all = append(*all, p)
	return err
}

// encoding is the options of ffmpeg for one track of an encoder, with the container.
type encoding struct {
	encoder int
	options string
}

var (
	encodedMu sync.Mutex
	encoded   = make(map[encoding]packets)
)

// encode runs ffmpeg once for each encoding. priming is the time that the codec puts before the input.
func (e encoding) encode(t *testing.T, raw func() []byte, priming time.Duration) packets {
	t.Helper()
	encodedMu.Lock()
	defer encodedMu.Unlock()
	if all := encoded[e]; all != nil {
		return all
	}
	cmd := exec.Command(testproc.Tool(t, "ffmpeg"), strings.Fields("-v error "+e.options+" -threads 1 -")...)
	cmd.Stdin = bytes.NewReader(raw())
	var all packets
	must(t, media.Read(bytes.NewReader(testproc.Run(t, "ffmpeg", cmd)), &all))
	first := all[0]
	for i := range all {
		p := &all[i]
		p.due, p.pts, p.dts = p.dts-first.dts-priming, p.pts-first.pts-priming, p.dts-first.pts-priming
		p.captured, p.label = p.pts, label{e.encoder, int(p.pts.Round(frameTime) / frameTime)}
	}
	encoded[e] = all
	return all
}

func encodeVideo(t *testing.T, encoder int, options string) packets {
	t.Helper()
	e := encoding{encoder, "-f rawvideo -pix_fmt gray -s 64x32 -r 25 -i - -c:v libx264 -pix_fmt yuv420p -f mpegts " + options}
	return e.encode(t, func() []byte { return rawVideo(encoder) }, 0)
}

func encodeAudio(t *testing.T, codec string) packets {
	t.Helper()
	c := audioCodecs[codec]
	return encoding{options: "-f s16le -ar 8000 -i - " + c.options}.encode(t, rawAudio, c.priming)
}
