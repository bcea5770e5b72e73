// Package container reads the frames of a track as samples of CMAF, whether they are in CMAF, in LOC, or in one of hang's own containers.
//
// [Describe] makes an init segment for a track that has none, and notes the container in it. So the init segment is all that a
// [Reader] needs, and whoever has it makes the same samples of a group.
package container

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/mpeg4audio"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/media"
)

// ErrNeedsFrame means that a track's configuration is in its key frames, and Describe was not given one.
var ErrNeedsFrame = errors.New("no key frame with the decoder's configuration has arrived")

// Track is a rendition that can be read. It has an init segment, whatever its container.
type Track struct {
	catalog.Rendition
	Parsed *cmaf.Init
}

// notePrefix and the name of the container are the note in an init segment that Describe has made.
const notePrefix = "moqmesh container "

// Repackaged reports whether the frames of an init segment's track are in another container than CMAF.
func Repackaged(init *cmaf.Init) bool { return bytes.HasPrefix(init.Note, []byte(notePrefix)) }

// videoFormat is a codec, with the types of its sample entry and of the box that configures it.
type videoFormat struct {
	codec         media.VideoCodec
	entry, config string
}

var videoFormats = map[string]videoFormat{
	"avc1": {media.H264, "avc1", "avcC"}, "avc3": {media.H264, "avc1", "avcC"},
	"hvc1": {media.H265, "hvc1", "hvcC"}, "hev1": {media.H265, "hvc1", "hvcC"},
	"av01": {media.AV1, "av01", "av1C"}, "vp09": {media.VP9, "vp09", "vpcC"},
}

func (f videoFormat) hasNALUnits() bool { return f.codec == media.H264 || f.codec == media.H265 }

// Describe returns the track of a rendition. frame is the first of any group; it can be nil unless that gives ErrNeedsFrame.
func Describe(r catalog.Rendition, frame []byte) (t Track, err error) {
	switch t.Rendition = r; r.Container {
	case catalog.CMAF:
	case catalog.Legacy, catalog.HangLOC, catalog.LOC, catalog.Raw, catalog.CTS:
		err = t.makeInit(frame)
	default:
		err = fmt.Errorf("unsupported container %.40q: want cmaf, legacy, loc, raw or cts", r.Container)
	}
	if err == nil {
		t.Parsed, err = cmaf.ParseInit(t.Init)
	}
	if err != nil {
		return Track{}, fmt.Errorf("track %q: %w", r.Name, err)
	}
	return t, nil
}

func (t *Track) makeInit(frame []byte) (err error) {
	family, _, _ := strings.Cut(t.Codec, ".")
	format := videoFormats[family]
	init := &cmaf.Init{Video: true, Timescale: media.LiveClock}
	if t.Video && format.hasNALUnits() && t.Width > 0 && t.Height > 0 && sequenceParameters(format.codec, t.Description) != nil {
		init.Entry = cmaf.VideoEntry(format.entry, uint16(t.Width), uint16(t.Height), cmaf.Box(format.config, t.Description))
		t.Codec = format.entry + t.Codec[len(family):]
	} else {
		f, _ := unwrap(t.Container, format, Frame{Payload: frame}) // a damaged frame tells nothing
		if init, err = t.learn(format, f.Payload); err != nil {
			return err
		}
	}
	init.ID, init.Language, init.Note = 1, cmaf.LanguageTag(t.Language), []byte(notePrefix+t.Container)
	t.Init = init.Segment()
	return nil
}

// learn has package media describe the track, as it does an encoder's.
func (t *Track) learn(format videoFormat, payload []byte) (*cmaf.Init, error) {
	var found firstTrack
	live := media.NewLive(&found)
	if err := cmp.Or(t.write(live.Add(), format, payload), live.Flush()); err != nil {
		return nil, err
	}
	if found.Track == nil {
		return nil, ErrNeedsFrame
	}
	t.Codec, t.Description = found.Codec, found.Description
	t.Width, t.Height, t.SampleRate, t.Channels = found.Width, found.Height, found.SampleRate, found.Channels
	return cmaf.ParseInit(found.Init)
}

func (t *Track) write(s *media.Stream, format videoFormat, payload []byte) (err error) {
	config := t.Description
	switch {
	case t.Video && format.codec != 0:
		s.SetVideo(format.codec)
		return cmp.Or(s.WriteConfig(config), s.WriteFrame(0, 0, payload))
	case t.Video:
		return fmt.Errorf("unsupported codec %.40q: want H.264, H.265, AV1 or VP9", t.Codec)
	case slices.Contains([]string{"mp3", "mp4a.69", "mp4a.6b", "mp4a.40.34"}, strings.ToLower(t.Codec)):
		s.SetMP3()
		return s.WriteAudio(0, payload)
	case t.Codec == "opus" && bytes.HasPrefix(config, []byte("OpusHead")):
		err = s.SetOpusHead(config)
	case t.Codec == "opus":
		err = s.SetOpus(t.Channels)
	case strings.HasPrefix(t.Codec, "mp4a.40."):
		err = s.SetAAC(t.AACConfig())
	default:
		err = fmt.Errorf("unsupported codec %.40q: want AAC, Opus or MP3", t.Codec)
	}
	if err != nil {
		return err
	}
	return s.WriteAudio(0, []byte{0xf8}) // a track is listed with its first packet, which is not decoded
}

// AACConfig returns the AudioSpecificConfig of a track of AAC; nil = it is unknown.
func (t *Track) AACConfig() (config []byte) {
	if config = t.Description; len(config) == 0 && t.Parsed != nil {
		_, config = t.Parsed.ESDS()
	}
	if len(config) == 0 && t.Codec == "mp4a.40.2" && t.SampleRate > 0 && t.Channels > 0 { // AAC-LC needs no more than that
		c := mpeg4audio.AudioSpecificConfig{Type: mpeg4audio.ObjectTypeAACLC, SampleRate: t.SampleRate, ChannelConfig: uint8(min(t.Channels, 7))}
		config, _ = c.Marshal() // nil after an error
	}
	return config
}

// firstTrack is a [media.Sink] that keeps only the description.
type firstTrack struct{ *media.Track }

func (f *firstTrack) Tracks(all []*media.Track) error {
	if len(all) > 0 {
		f.Track = all[0]
	}
	return nil
}

func (*firstTrack) Sample(*media.Track, media.Sample) error { return nil }
