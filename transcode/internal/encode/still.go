package encode

import (
	"context"
	"image"

	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
)

// NewestKeyFrame returns the key frame that begins the newest group of a video track, or else the next one. It subscribes only
// until it has that.
func NewestKeyFrame(ctx context.Context, b *moq.Broadcast, t container.Track) ([]byte, error) {
	in, err := openSource(b, t, 0, func() {})
	if err != nil {
		return nil, err
	}
	defer in.frames.Close()
	for {
		s, err := in.next(ctx)
		if err != nil || s.Key {
			return s.Payload, err
		}
	}
}

// Still decodes a key frame of a track that [CheckVideo] accepts.
func Still(ctx context.Context, p ffmpeg.Program, t container.Track, keyFrame []byte, out ffmpeg.Still) (*image.RGBA, error) {
	init := t.Parsed
	codec := codecs[init.Format()]
	input := ffmpeg.Input{Codec: codec.id, Config: init.EntryBox(codec.config), FrameRate: StatedFrameRate(t)}
	input.Width, input.Height = init.Size()
	out.Deinterlace = interlaced(init.EntryBox("avcC"))
	if !p.NoToneMap {
		out.ToneMap = HDR(t)
	}
	return p.Still(ctx, input, keyFrame, out)
}
