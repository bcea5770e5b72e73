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
func muxTS(t *testing.T, to io.Writer, audio codecs.Codec) func(packet) error {
	t.Helper()
	buffer := bufio.NewWriterSize(to, 7*188)
	w := &mpegts.Writer{W: buffer, Tracks: []*mpegts.Track{{Codec: &codecs.H264{}}}}
	if audio != nil {
		w.Tracks = append(w.Tracks, &mpegts.Track{Codec: audio})
	}
	must(t, w.Initialize())
	_, opus := audio.(*codecs.Opus)
	return func(p packet) (err error) {
		switch {
		case p.video:
			err = w.WriteH264(w.Tracks[0], ticks(p.pts), ticks(p.dts), p.units)
		case opus:
			err = w.WriteOpus(w.Tracks[1], ticks(p.pts), p.units)
		default:
			err = w.WriteMPEG4Audio(w.Tracks[1], ticks(p.pts), p.units)
		}
		return cmp.Or(err, buffer.Flush())
	}
}

func aac() codecs.Codec { return &codecs.MPEG4Audio{Config: aacConfig} }

// saveTS writes packets to a new file.
func saveTS(t *testing.T, all []packet, opus bool) (path string) {
	t.Helper()
	audio := aac()
	if !slices.ContainsFunc(all, func(p packet) bool { return !p.video }) {
		audio = nil
	} else if opus {
		audio = &codecs.Opus{Desc: &substructs.OpusAudioDescriptor{ChannelConfigCode: 2}}
	}
	file, err := os.Create(filepath.Join(t.TempDir(), "media.ts"))
	must(t, err)
	write := muxTS(t, file, audio)
	for _, p := range all {
		must(t, write(p))
	}
	must(t, file.Close())
	return file.Name()
}
