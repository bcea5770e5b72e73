package ffmpeg

import (
	"context"
	"errors"
	"fmt"
	"image"
	"io"
	"slices"
	"strings"
)

// stillNicer gives a still image half the CPU weight of a rendition, which has to keep up with real time.
const stillNicer = 3

// Still says which image is made of a key frame.
type Still struct {
	Output        // how the frame is scaled, deinterlaced and tone mapped
	Rotation int  // by how many degrees it is then turned clockwise: 0, 90, 180 or 270
	Flip     bool // after that, left and right are swapped
}

// Still decodes one key frame. ffmpeg returns bare pixels, so even an exploited one cannot hand a crafted file to viewers.
func (p Program) Still(ctx context.Context, in Input, keyFrame []byte, out Still) (*image.RGBA, error) {
	p.Sandbox.Nicer = stillNicer
	args := slices.Concat(
		strings.Fields(fmt.Sprintf("-v error -nostdin -filter_threads 1 -protocol_whitelist pipe -flags2 +showall -max_pixels %d", MaxPixels)),
		strings.Fields("-probesize 32 -analyzeduration 0 -threads 1 -noautorotate -f matroska -i pipe:0"),
		[]string{"-vf", out.filters()}, strings.Fields("-frames:v 1 -threads 1 -f rawvideo pipe:1"))
	process, err := p.start(ctx, args, appendCluster(in.header(), Packet{Key: true, Data: keyFrame}))
	if err != nil {
		return nil, err
	}
	written := make(chan struct{})
	defer func() { <-written }()
	defer process.Close()
	go func() {
		defer close(written)
		process.CloseInput()
	}()
	pixels := image.NewRGBA(out.bounds())
	if _, err := io.ReadFull(process.out.in, pixels.Pix); err != nil {
		if err := process.wait(); !errors.Is(err, io.EOF) {
			return nil, err
		}
		return nil, errors.New("ffmpeg has returned no image")
	}
	return pixels, nil
}

func (s Still) bounds() image.Rectangle {
	if s.Rotation%180 != 0 {
		return image.Rect(0, 0, s.Height, s.Width)
	}
	return image.Rect(0, 0, s.Width, s.Height)
}

var rotationFilters = map[int][]string{90: {"transpose=clock"}, 180: {"hflip", "vflip"}, 270: {"transpose=cclock"}}

func (s Still) filters() string {
	chain := slices.Concat(scaling(s.Output), []string{"format=rgba"}, rotationFilters[s.Rotation])
	if s.Flip {
		chain = append(chain, "hflip")
	}
	return strings.Join(chain, ",")
}
