package ingest

import (
	"fmt"
	"strconv"

	"github.com/moqmesh/moqmesh/media"
)

// The names of codecs by their CodecID and SoundFormat (FLV 10.1, annex E.4), and by their FourCC (Enhanced RTMP v2).
var (
	flvVideoNames = map[int]string{2: "Sorenson H.263 (flv1)", 3: "Screen Video", 4: "VP6", 5: "VP6 with alpha", 6: "Screen Video 2"}
	flvAudioNames = map[int]string{
		0: "PCM", 1: "ADPCM", 3: "PCM", 4: "Nellymoser", 5: "Nellymoser", 6: "Nellymoser", 11: "Speex",
	}
	fourCCNames = map[string]string{"vp08": "VP8", "fLaC": "FLAC", "mp4a": "AAC", "Opus": "Opus"}
)

// codecName names the codec of a packet for people. byNumber is the table for its kind of track.
func (p flvPacket) codecName(byNumber map[int]string) string {
	switch {
	case fourCCNames[p.codec] != "":
		return fourCCNames[p.codec]
	case p.codec != "":
		return strconv.QuoteToASCII(p.codec)
	case byNumber[p.number] != "":
		return byNumber[p.number]
	}
	return fmt.Sprint("number ", p.number)
}

func warnVideoCodec(name string) media.Warning {
	return media.Warning{Kind: media.WarnTrack, Reason: "unsupported video codec: " + name, Advice: "use H.264, H.265, AV1 or VP9"}
}

func warnAudioCodec(name string) media.Warning {
	return media.Warning{Kind: media.WarnTrack, Reason: "unsupported audio codec: " + name, Advice: "use AAC, Opus or MP3"}
}

// warnAudioConfig is for a codec that could be carried.
func warnAudioConfig(name string) media.Warning {
	return media.Warning{
		Kind: media.WarnTrack, Reason: "the parameters of " + name + " audio are missing or unsupported", Advice: "use AAC-LC or Opus in stereo, or MP3",
	}
}
