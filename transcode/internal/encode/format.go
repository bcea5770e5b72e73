package encode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
)

// codecs has Matroska's name for each sample entry of video, and the box that configures its decoder.
var codecs = map[string]struct{ id, config string }{
	"avc1": {"V_MPEG4/ISO/AVC", "avcC"}, "avc3": {"V_MPEG4/ISO/AVC", "avcC"},
	"hvc1": {"V_MPEGH/ISO/HEVC", "hvcC"}, "hev1": {"V_MPEGH/ISO/HEVC", "hvcC"},
	"av01": {"V_AV1", "av1C"}, "vp09": {"V_VP9", ""},
}

// CheckVideo returns why a track of video cannot be transcoded, or nil.
func CheckVideo(t container.Track) error {
	switch width, height := t.Parsed.Size(); {
	case codecs[t.Parsed.Format()].id == "":
		return fmt.Errorf("unsupported codec %q: want H.264, H.265, AV1 or VP9", t.Parsed.Format())
	case int64(width)*int64(height) > ffmpeg.MaxPixels:
		return fmt.Errorf("%dx%d is larger than 4096x2304", width, height)
	}
	return nil
}

// HDR returns the transfer function of a track of video, if it has a high dynamic range.
func HDR(t container.Track) ffmpeg.HDR {
	return map[int]ffmpeg.HDR{cmaf.TransferPQ: ffmpeg.PQ, cmaf.TransferHLG: ffmpeg.HLG}[t.Parsed.Transfer]
}

// Prepare sets Format. For video it encodes the first picture of the source's newest group.
func (e *Encoder) Prepare(ctx context.Context) error {
	if !e.From.Video {
		return e.prepareAudio()
	}
	pictures, err := e.firstPictures(ctx)
	if err != nil {
		return errors.Join(ErrSource, err)
	}
	init := e.From.Parsed
	codec := codecs[init.Format()]
	e.input = ffmpeg.Input{Codec: codec.id, Config: init.EntryBox(codec.config), FrameRate: frameRate(e.From, pictures)}
	e.input.Width, e.input.Height = init.Size()
	e.Output.Deinterlace = interlaced(init.EntryBox("avcC"))
	described, given := errors.New("described"), false
	err = e.transcode(ctx, nil, func(context.Context) (Sample, error) {
		if given {
			return Sample{}, io.EOF
		}
		given = true
		return pictures[0], nil
	}, func(s Sample, config []byte) error { return cmp.Or(e.describeVideo(s, config), described) })
	switch {
	case errors.Is(err, described):
		return nil
	case errors.Is(err, io.EOF):
		return errNoMedia
	}
	return err
}

// firstPictures returns at least one, and enough to tell the frame rate if those come soon.
func (e *Encoder) firstPictures(ctx context.Context) ([]Sample, error) {
	const enough, firstWait, restWait = 6, 5 * time.Second, 500 * time.Millisecond
	in, err := openSource(e.Broadcast, e.From, 0, func() {})
	if err != nil {
		return nil, err
	}
	defer in.frames.Close()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timeout := time.AfterFunc(firstWait, func() { cancel(errors.New("it sends no video")) })
	defer timeout.Stop()
	var pictures []Sample
	for len(pictures) < enough {
		s, err := in.next(ctx)
		if err != nil && pictures == nil {
			return nil, err
		} else if err != nil {
			break
		}
		if pictures = append(pictures, s); len(pictures) == 1 {
			timeout.Reset(restWait)
		}
	}
	return pictures, nil
}

const usualFrameRate, highestFrameRate = 30, 120

// StatedFrameRate returns the frame rate that the catalog gives a track, or the usual one if that is missing or implausible.
func StatedFrameRate(t container.Track) float64 {
	if t.FrameRate < 1 || t.FrameRate > highestFrameRate {
		return usualFrameRate
	}
	return t.FrameRate
}

// FrameRate returns the frame rate that Prepare has found; 0 for audio.
func (e *Encoder) FrameRate() float64 { return e.input.FrameRate }

// frameRate is the rate by which an encoder divides its bitrate among pictures. Too low a one would exceed the bitrate, so a
// source that does not state its rate, as from a browser, counts as having 30 frames a second or more.
func frameRate(t container.Track, pictures []Sample) float64 {
	const tolerance = 1.25
	rate := StatedFrameRate(t)
	var steps []int64
	for i := 1; i < len(pictures); i++ {
		steps = append(steps, pictures[i].DTS-pictures[i-1].DTS)
	}
	if slices.Sort(steps); len(steps) > 0 {
		if measured := float64(t.Parsed.Timescale) / float64(steps[len(steps)/2]); measured > tolerance*rate && measured < tolerance*highestFrameRate {
			return usualFrameRate * math.Ceil(measured/tolerance/usualFrameRate) // rounded, so that all workers make the same init segment
		}
	}
	return rate
}

// interlaced reads the first SPS of an avcC (ISO/IEC 14496-15, section 5.3.3.1).
func interlaced(avcC []byte) bool {
	const spsAt = 8
	var sps h264.SPS
	return len(avcC) > spsAt && sps.Unmarshal(avcC[spsAt:]) == nil && !sps.FrameMbsOnlyFlag
}

func (e *Encoder) describeVideo(key Sample, config []byte) error {
	err := e.describe(catalog.Rendition{Video: true, Codec: "avc1", Description: config}, key.Payload, e.From.Parsed.Timescale)
	if err == nil {
		e.config = config
	}
	return err
}

// describe sets Format. The init segment is made as for a publisher that sends bare frames.
func (e *Encoder) describe(r catalog.Rendition, frame []byte, timescale uint32) error {
	r.Container = catalog.LOC
	t, err := container.Describe(r, frame)
	if err != nil {
		return err
	}
	t.Parsed.Timescale, t.Parsed.Note = timescale, nil
	t.Container = catalog.CMAF
	if r.Video {
		t.Init = t.Parsed.TurnedSegment(e.From.Parsed.Header().Placement.Matrix)
	} else {
		t.Init = t.Parsed.Segment()
	}
	if t, err = container.Describe(t.Rendition, nil); err == nil {
		e.Format = t
	}
	return err
}
