package catalog

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/media/cea608"
	"github.com/moqmesh/moqmesh/internal/transcoded"
)

// The containers that can be read.
const (
	CMAF    = "cmaf"
	Legacy  = "legacy"   // a timestamp precedes the codec's data
	HangLOC = "hang-loc" // "loc" in hang: properties precede it
	LOC     = "loc"      // "loc" in MSF: the timestamp is that of the object
	Raw     = "raw"      // only the codec's data; the timestamp is that of the frame
	CTS     = "cts"      // the frame's timestamp is the decode time, and an offset to the presentation time precedes the data
)

// Rendition is a track of video or audio. What the catalog does not say is zero.
type Rendition struct {
	Key, Name string // in the catalog, and of the track
	Broadcast string // that has the track, relative to the catalog's; "" = the same
	Video     bool
	Codec     string // as browsers name it
	Container string
	// Init is the init segment of CMAF, and Description the configuration of the decoder, as WebCodecs takes it.
	Init, Description []byte

	Width, Height        int
	FrameRate            float64
	SampleRate, Channels int
	Language             string
	Captions             cea608.Channels
	Bitrate              int // bit/s
	Transcoded           transcoded.Origin
	HLS                  json.RawMessage
}

// Rendition describes the track by hang, or else by MSF.
func (e Entry) Rendition() Rendition {
	o := Fields(e.Hang)
	r := Rendition{Key: cmp.Or(e.Key, e.Name), Name: cmp.Or(Get[string](o, "track"), e.Name), Video: e.Kind == Video}
	if o != nil {
		r.readHang(o)
	} else {
		o = Fields(e.MSF)
		r.readMSF(o)
	}
	r.Codec, r.FrameRate = Get[string](o, "codec"), Get[float64](o, "framerate")
	r.Language = cmp.Or(Get[string](o, "lang"), Get[string](o, "language")) // recordings up to 0.5.0 have only the second
	r.Bitrate, r.Transcoded = int(Get[uint32](o, "bitrate")), Get[transcoded.Origin](o, "transcoded")
	for _, d := range o.List("accessibility") {
		r.Captions = r.Captions.Union(cea608.Descriptor{Scheme: Get[string](d, "scheme"), Value: Get[string](d, "value")}.Channels())
	}
	return r
}

func (r *Rendition) readHang(o Object) {
	container := Fields(o["container"])
	if r.Container = cmp.Or(Get[string](container, "kind"), Legacy); r.Container == LOC {
		r.Container = HangLOC
	}
	if description, err := hex.DecodeString(Get[string](o, "description")); err == nil && len(description) > 0 {
		r.Description = description
	}
	r.Init, r.HLS, r.Broadcast = Get[[]byte](container, "init"), o["hls"], Get[string](o, "broadcast")
	r.Width, r.Height = Get[int](o, "codedWidth"), Get[int](o, "codedHeight")
	r.SampleRate, r.Channels = Get[int](o, "sampleRate"), Get[int](o, "numberOfChannels")
}

func (r *Rendition) readMSF(o Object) {
	if r.Container = Get[string](o, "packaging"); r.Container == CMAF {
		r.Init = Get[[]byte](o, "initData")
	} else {
		r.Description = Get[[]byte](o, "initData")
	}
	r.Width, r.Height, r.SampleRate = Get[int](o, "width"), Get[int](o, "height"), Get[int](o, "samplerate")
	r.Channels, _ = strconv.Atoi(strings.Trim(string(o["channelConfig"]), `"`)) // another notation counts as absent
}

// SameDecoder reports whether one decoder plays both renditions. Fields such as the frame rate do not matter.
func (r Rendition) SameDecoder(o Rendition) bool {
	return r.Codec == o.Codec && r.Container == o.Container && bytes.Equal(r.Init, o.Init) && bytes.Equal(r.Description, o.Description) &&
		(r.Container == CMAF || r.Width == o.Width && r.Height == o.Height && r.SampleRate == o.SampleRate && r.Channels == o.Channels)
}
