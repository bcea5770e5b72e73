package media

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"strconv"

	"github.com/moqmesh/moqmesh/internal/hlsindex"
)

// The tracks that hold a broadcast's catalogs.
const (
	HangCatalog = "catalog.json"
	MSFCatalog  = "catalog"
)

// The catalog of hang, as far as we write and read it.
type (
	hangRoot struct {
		Video *hangVideo `json:"video,omitempty"`
		Audio *hangAudio `json:"audio,omitempty"`
		Clock *hangClock `json:"clock,omitempty"`
		Run   string     `json:"run,omitempty"` // ours: tells this publisher's group numbers from those of an earlier one
	}
	hangVideo struct {
		Renditions map[string]hangVideoRendition `json:"renditions"`
		Rotation   int                           `json:"rotation,omitempty"` // of all renditions, in degrees clockwise
		Flip       bool                          `json:"flip,omitempty"`
	}
	hangAudio struct {
		Renditions map[string]hangAudioRendition `json:"renditions"`
	}
	hangVideoRendition struct {
		Codec       string          `json:"codec"`
		Description string          `json:"description,omitempty"` // hex
		Width       int             `json:"codedWidth,omitempty"`
		Height      int             `json:"codedHeight,omitempty"`
		FrameRate   float64         `json:"framerate,omitempty"`
		Bitrate     int             `json:"bitrate,omitempty"`
		Jitter      int             `json:"jitter,omitempty"` // ms that a player has to buffer at least
		Container   hangContainer   `json:"container"`
		HLS         *hlsindex.Field `json:"hls,omitempty"`
	}
	hangAudioRendition struct {
		Codec       string          `json:"codec"`
		Description string          `json:"description,omitempty"`
		SampleRate  int             `json:"sampleRate"`
		Channels    int             `json:"numberOfChannels"`
		Jitter      int             `json:"jitter,omitempty"`
		Container   hangContainer   `json:"container"`
		HLS         *hlsindex.Field `json:"hls,omitempty"`
	}
	hangContainer struct {
		Kind string `json:"kind"`
		Init string `json:"init,omitempty"` // base64
	}
	// hangClock is the wall time of PTS 0.
	hangClock struct {
		Wall      int64 `json:"wall"` // since 2020-01-01 UTC
		Timescale int64 `json:"timescale"`
	}
)

func hangCatalog(tracks []*outgoing, clock *hangClock, run string) []byte {
	root := hangRoot{Clock: clock, Run: run}
	for _, t := range tracks {
		container := hangContainer{Kind: "cmaf", Init: base64.StdEncoding.EncodeToString(t.Init)}
		if t.Video {
			if root.Video == nil {
				root.Video = &hangVideo{make(map[string]hangVideoRendition), t.Rotation, t.Flip}
			}
			root.Video.Renditions[t.name] = hangVideoRendition{
				Codec: t.Codec, Description: hex.EncodeToString(t.Description), Width: t.Width, Height: t.Height,
				FrameRate: round(t.FrameRate), Bitrate: t.bitrate, Jitter: t.jitterMillis(), Container: container, HLS: t.index.Field(t.name),
			}
			continue
		}
		if root.Audio == nil {
			root.Audio = &hangAudio{make(map[string]hangAudioRendition)}
		}
		root.Audio.Renditions[t.name] = hangAudioRendition{
			Codec: t.Codec, Description: hex.EncodeToString(t.Description), SampleRate: t.SampleRate, Channels: t.Channels,
			Jitter: t.jitterMillis(), Container: container, HLS: t.index.Field(t.name),
		}
	}
	return encode(root)
}

// The catalog of MSF, in the form of its draft 00, which most players read.
type (
	msfRoot struct {
		Version  int        `json:"version"`
		Complete bool       `json:"isComplete,omitempty"`
		Tracks   []msfTrack `json:"tracks"`
		Run      string     `json:"run,omitempty"` // as in the hang catalog
	}
	msfTrack struct {
		Name        string  `json:"name"`
		Packaging   string  `json:"packaging"`
		Live        bool    `json:"isLive"`
		Role        string  `json:"role"`
		RenderGroup int     `json:"renderGroup"`        // played together
		AltGroup    int     `json:"altGroup,omitempty"` // qualities of one thing
		Codec       string  `json:"codec"`
		Width       int     `json:"width,omitempty"`
		Height      int     `json:"height,omitempty"`
		FrameRate   float64 `json:"framerate,omitempty"`
		Bitrate     int     `json:"bitrate,omitempty"`
		Jitter      int     `json:"jitter,omitempty"` // not in the draft: @moq/watch reads it
		SampleRate  int     `json:"samplerate,omitempty"`
		Channels    string  `json:"channelConfig,omitempty"`
		Timescale   uint32  `json:"timescale"`
		Init        string  `json:"initData"`
	}
)

func msfCatalog(tracks []*outgoing, complete bool, run string) []byte {
	root := msfRoot{Version: 1, Complete: complete, Tracks: []msfTrack{}, Run: run}
	if complete {
		return encode(root)
	}
	for _, t := range tracks {
		m := msfTrack{
			Name: t.name, Packaging: "cmaf", Live: true, Role: "audio", RenderGroup: 1, Codec: t.Codec,
			Bitrate: t.bitrate, Jitter: t.jitterMillis(), Timescale: t.Timescale, Init: base64.StdEncoding.EncodeToString(t.Init),
		}
		if t.Video {
			m.Role, m.AltGroup, m.Width, m.Height, m.FrameRate = "video", 1, t.Width, t.Height, round(t.FrameRate)
		} else {
			m.SampleRate, m.Channels = t.SampleRate, strconv.Itoa(t.Channels)
		}
		root.Tracks = append(root.Tracks, m)
	}
	return encode(root)
}

// round leaves three decimals of a frame rate, such as 29.97, and 0 for one that is unknown.
func round(rate float64) float64 {
	if math.IsNaN(rate) || math.IsInf(rate, 0) {
		return 0
	}
	return math.Round(rate*1000) / 1000
}

func encode(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("media: catalog: %v", err)) // there is nothing in it that JSON lacks
	}
	return b
}
