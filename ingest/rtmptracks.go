package ingest

import (
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/rtmpchunk"
	"github.com/moqmesh/moqmesh/media"
)

var warnMessage = media.Warning{Kind: media.WarnDamaged, Reason: "an RTMP message cannot be read and is skipped", Advice: "if picture or sound suffer, send H.264 and AAC, or use SRT"}

var flvVideoCodecs = map[string]media.VideoCodec{"avc1": media.H264, "hvc1": media.H265, "av01": media.AV1, "vp09": media.VP9}

// rtmpTracks is what one encoder sends, by track.
type rtmpTracks struct {
	to           media.Sink
	live         *media.Live
	video, audio map[uint8]*media.Stream
	audioCodecs  map[uint8]string // of the tracks in audio
}

func newRTMPTracks(to media.Sink) *rtmpTracks {
	return &rtmpTracks{to, media.NewLive(to), make(map[uint8]*media.Stream), make(map[uint8]*media.Stream), make(map[uint8]string)}
}

// at converts to the units in which media takes times.
func at(d time.Duration) int64 {
	return int64(d/time.Second)*media.LiveClock + int64(d%time.Second)*media.LiveClock/int64(time.Second)
}

// take delivers a message of audio or video. Its errors are those of the sink.
func (r *rtmpTracks) take(video bool, dts time.Duration, first byte, rest []byte) error {
	err := readFLV(video, first, rest, func(p flvPacket) error {
		switch {
		case p.config && len(p.data) > rtmpchunk.MaxCommand:
			return errTag
		case video:
			return r.takeVideo(dts, p)
		}
		return r.takeAudio(dts, p)
	})
	if errors.Is(err, errTag) {
		warn(r.to, warnMessage)
		return nil
	}
	return err
}

// stream finds or adds a track.
func (r *rtmpTracks) stream(all map[uint8]*media.Stream, track uint8) *media.Stream {
	if all[track] == nil {
		all[track] = r.live.Add()
	}
	return all[track]
}

func (r *rtmpTracks) takeVideo(dts time.Duration, p flvPacket) error {
	codec, ok := flvVideoCodecs[p.codec]
	if !ok {
		warn(r.to, warnVideoCodec(p.codecName(flvVideoNames)))
		return nil
	}
	s := r.stream(r.video, p.track)
	s.SetVideo(codec)
	if p.config {
		return s.WriteConfig(p.data)
	}
	return s.WriteFrame(at(dts+time.Duration(p.shift)*time.Millisecond), at(dts), p.data)
}

// takeAudio leaves a track out from when its format has an error until it gets another.
func (r *rtmpTracks) takeAudio(dts time.Duration, p flvPacket) error {
	s := r.stream(r.audio, p.track)
	if p.config && p.codec == "mp4a" && len(p.data) == 0 { // ffmpeg sends this until it knows the configuration, which the video waits for
		return nil
	}
	if known := r.audioCodecs[p.track]; p.config || known == "" || known != p.codec {
		if setAudio(s, p) != nil {
			why := warnAudioCodec
			if p.codec == "mp4a" || p.codec == "Opus" {
				why = warnAudioConfig
			}
			warn(r.to, why(p.codecName(flvAudioNames)))
			r.live.Remove(s)
			delete(r.audio, p.track)
			delete(r.audioCodecs, p.track)
			return nil
		}
		r.audioCodecs[p.track] = p.codec
	}
	if p.config {
		return nil
	}
	return s.WriteAudio(at(dts), p.data)
}

// setAudio sets the format by the first packet of a codec.
func setAudio(s *media.Stream, p flvPacket) error {
	switch {
	case p.codec == ".mp3":
		s.SetMP3()
		return nil
	case p.codec == "ac-3", p.codec == "ec-3":
		s.SetAC3()
		return nil
	case p.codec == "alaw", p.codec == "ulaw":
		const g711Rate = 8000 // the tag's own field cannot say it
		channels := 1
		if p.stereo {
			channels = 2
		}
		return s.SetG711(p.codec == "ulaw", g711Rate, channels)
	case !p.config:
	case p.codec == "mp4a":
		return s.SetAAC(p.data)
	case p.codec == "Opus" && len(p.data) == 0: // without an OpusHead it is one stream, which any decoder plays as stereo
		return s.SetOpus(2)
	case p.codec == "Opus":
		return s.SetOpusHead(p.data)
	}
	return errors.ErrUnsupported
}
