// Package ffmpeg runs the system's ffmpeg, one process for each rendition. It decodes customers' media, so it gets two pipes,
// a sandbox, and none of our environment.
package ffmpeg

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/transcode/internal/sandbox"
)

const (
	// DefaultEncoder is the encoder whose options are built in.
	DefaultEncoder = "libx264"
	// SampleRate is that of Opus, and of the AAC that a process makes.
	SampleRate = transcoded.AACSampleRate
	// MaxPixels is the size of the largest picture that is decoded.
	MaxPixels = 4096 * 2304

	// pixelsPerThread is how many pixels a second one thread of an encoder is given: 720p at 30 frames a second gets two.
	pixelsPerThread = 20e6
	// pixelsPerScaler is the same for the scaler and its source: 1080p gets two. They work on slices, and hold no picture back.
	pixelsPerScaler = 40e6
	maxThreads      = 8

	// atEvenTimes makes a key frame of each picture that is an even number of milliseconds after the first. ffmpeg's own
	// "source" misses the recovery points of intra refresh. With +showall the decoder returns the first picture of such video too.
	atEvenTimes = "expr:not(mod(round(t*1000),2))"
)

// Program is an installed ffmpeg, and how to use it.
type Program struct {
	Path    string
	Encoder string   // of H.264
	Options []string // for the encoder; they override ours
	Filter  string   // follows the scaler; "" = none
	Sandbox sandbox.Policy
	// NoToneMap says that the program has failed [Program.CheckToneMap], so it must not be given HDR to convert.
	NoToneMap bool
}

// Output is what a process makes: H.264 if it has a size, or else AAC.
type Output struct {
	Bitrate       int
	Width, Height int
	Deinterlace   bool
	ToneMap       HDR // of the source
	Channels      int
}

// Start starts a process, which is killed when ctx ends. The caller must call Read until that fails, or else Close.
//
// Video begins with a key frame. Pictures that are to become key frames have even times, and all others odd ones.
func (p Program) Start(ctx context.Context, in Input, out Output) (*Process, error) {
	// Probing and a decoder's threads would each hold pictures back.
	input := "-probesize 32 -analyzeduration 0 -threads 1 -f matroska"
	if out.Width == 0 {
		return p.start(ctx, arguments(1, input, audioOptions(out)), in.header())
	}
	input = fmt.Sprintf("-flags2 +showall -max_pixels %d %s", MaxPixels, input)
	scalers := threads(in.Width*in.Height, in.FrameRate, pixelsPerScaler)
	return p.start(ctx, arguments(scalers, input, p.videoOptions(out, in.FrameRate)), in.header())
}

// threads returns how many threads share pictures of a size, if each takes perThread pixels a second.
func threads(pixels int, frameRate, perThread float64) int {
	return min(1+int(float64(pixels)*frameRate/perThread), maxThreads)
}

func arguments(filterThreads int, input string, output []string) []string {
	return slices.Concat(
		strings.Fields(fmt.Sprintf("-v error -nostdin -filter_threads %d -copyts -protocol_whitelist pipe %s -i pipe:0", filterThreads, input)), output,
		strings.Fields("-flush_packets 1 -flvflags no_duration_filesize -f flv pipe:1"))
}

// audioOptions has the resampler fill gaps and trim overlaps, so that counting samples gives the source's time.
func audioOptions(out Output) []string {
	return strings.Fields(fmt.Sprintf("-af aresample=async=1:min_hard_comp=0.04:first_pts=0 -c:a aac -aac_coder fast -ar %d -ac %d -b:a %d",
		SampleRate, out.Channels, out.Bitrate))
}

func (p Program) videoOptions(out Output, frameRate float64) []string {
	options := fmt.Sprintf("-enc_time_base 1:1000 -force_key_frames "+atEvenTimes+" -g 8192 -bf 0 -threads %d -b:v %d -maxrate %[2]d -bufsize %d",
		threads(out.Width*out.Height, frameRate, pixelsPerThread), out.Bitrate, out.Bitrate/2)
	if p.Encoder == DefaultEncoder { // with zerolatency, x264 spends its bits by the frame rate and ignores timestamps
		options += " -preset veryfast -tune zerolatency -forced-idr 1 -x264-params scenecut=0:fps=" + strconv.FormatFloat(frameRate, 'f', 3, 64)
		if out.Width*out.Height <= 176*144 { // x264 could choose level 1b, whose codec string Chromium refuses
			options += " -level 3.0"
		}
	}
	return slices.Concat([]string{"-vf", p.filters(out), "-c:v", p.Encoder}, strings.Fields(options), p.Options)
}

// Check encodes a few pictures, to find out whether the program and its encoder work.
func (p Program) Check(ctx context.Context) error { return p.check(ctx, "", "monob", 1) }

// CheckToneMap is Check with HDR. That needs the filter zscale, which not every build has.
func (p Program) CheckToneMap(ctx context.Context) error { return p.check(ctx, HLG, "yuv420p", 12) }

func (p Program) check(ctx context.Context, hdr HDR, pixelFormat string, bitsPerPixel int) error {
	const width, height, pictures = 256, 144, 4
	output := p.videoOptions(Output{Bitrate: 150_000, Width: width, Height: height, ToneMap: hdr}, 25)
	input := fmt.Sprintf("-f rawvideo -pixel_format %s -video_size %dx%d", pixelFormat, width, height)
	process, err := p.start(ctx, arguments(1, input, output), make([]byte, pictures*width*height*bitsPerPixel/8))
	if err != nil {
		return err
	}
	process.CloseInput()
	for read := 0; ; read++ {
		switch _, err := process.Read(); {
		case errors.Is(err, io.EOF) && read == pictures:
			return nil
		case errors.Is(err, io.EOF):
			return fmt.Errorf("%s returned %d of %d pictures", p.Path, read, pictures)
		case err != nil:
			return err
		}
	}
}
