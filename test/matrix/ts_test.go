//go:build e2e

package matrix

import (
	"bufio"
	"cmp"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/mpeg4audio"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts/codecs"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts/substructs"

	"github.com/moqmesh/moqmesh/internal/test/testpack"
)

var aacConfig = mpeg4audio.AudioSpecificConfig{Type: mpeg4audio.ObjectTypeAACLC, SampleRate: 48000, ChannelConfig: 1}

func ticks(d time.Duration) int64 { return int64((d*testpack.Clock + time.Second/2) / time.Second) }

// muxTS returns a function that writes packets as MPEG-TS, in pieces that fit SRT. audio can be nil.
func muxTS(t *testing.T, to io.Writer, video, audio codecs.Codec) func(packet) error {
	t.Helper()
	buffer := bufio.NewWriterSize(to, 7*188)
	w := &mpegts.Writer{W: buffer, Tracks: []*mpegts.Track{{Codec: video}}}
	if audio != nil {
		w.Tracks = append(w.Tracks, &mpegts.Track{Codec: audio})
	}
	must(t, w.Initialize())
	return func(p packet) (err error) {
		track := w.Tracks[0]
		if !p.video {
			track = w.Tracks[1]
		}
		switch track.Codec.(type) {
		case *codecs.H264:
			err = w.WriteH264(track, ticks(p.pts), ticks(p.dts), p.units)
		case *codecs.H265:
			err = w.WriteH265(track, ticks(p.pts), ticks(p.dts), p.units)
		case *codecs.Opus:
			err = w.WriteOpus(track, ticks(p.pts), p.units)
		case *codecs.AC3:
			err = w.WriteAC3(track, ticks(p.pts), p.units[0])
		case *codecs.MPEG1Audio:
			err = w.WriteMPEG1Audio(track, ticks(p.pts), p.units)
		default:
			err = w.WriteMPEG4Audio(track, ticks(p.pts), p.units)
		}
		return cmp.Or(err, buffer.Flush())
	}
}

func aac() codecs.Codec { return &codecs.MPEG4Audio{Config: aacConfig} }

func stereoOpus() codecs.Codec {
	return &codecs.Opus{Desc: &substructs.OpusAudioDescriptor{ChannelConfigCode: 2}}
}

// tsCodecs returns the codecs of a take for muxTS.
func (k take) tsCodecs() (video, audio codecs.Codec) {
	video = &codecs.H264{}
	if k.isHEVC() {
		video = &codecs.H265{}
	}
	return video, map[string]codecs.Codec{
		aacCodec: aac(), "opus": stereoOpus(), "ac-3": &codecs.AC3{SampleRate: 48000, ChannelCount: 1}, "mp2": &codecs.MPEG1Audio{},
	}[k.codec(false)]
}

// saveTS writes packets to a new file.
func saveTS(t *testing.T, all []packet, opus bool) (path string) {
	t.Helper()
	audio := aac()
	if !slices.ContainsFunc(all, func(p packet) bool { return !p.video }) {
		audio = nil
	} else if opus {
		audio = stereoOpus()
	}
	file, err := os.Create(filepath.Join(t.TempDir(), "media.ts"))
	must(t, err)
	write := muxTS(t, file, &codecs.H264{}, audio)
	for _, p := range all {
		must(t, write(p.withSlicesLast()))
	}
	must(t, file.Close())
	return file.Name()
}

// withSlicesLast moves an SEI unit of H.264 from behind the slice to before it. In MPEG-TS, ffmpeg would begin a frame there.
func (p packet) withSlicesLast() packet {
	const sei = 6
	if last := len(p.units) - 1; p.video && last > 0 && p.units[last][0]&0x1F == sei {
		p.units = slices.Concat(p.units[:last-1], p.units[last:], p.units[last-1:last])
	}
	return p
}
