package media

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	mediacatalog "github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cea608"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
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
		Sync  *hangSync  `json:"sync,omitempty"`
		Clock *hangClock `json:"clock,omitempty"`      // of draft 03; unlike that of Sync, it is corrected
		Run   string     `json:"run,omitempty"`        // ours: tells this publisher's group numbers from those of an earlier one
		Data  any        `json:"dataTracks,omitempty"` // ours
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
		Codec        string              `json:"codec"`
		Description  string              `json:"description,omitempty"` // hex
		Width        int                 `json:"codedWidth,omitempty"`
		Height       int                 `json:"codedHeight,omitempty"`
		AspectWidth  int                 `json:"displayAspectWidth,omitempty"`
		AspectHeight int                 `json:"displayAspectHeight,omitempty"`
		Colour       *colorSpace         `json:"colorSpace,omitempty"`    // ours
		Captions     []cea608.Descriptor `json:"accessibility,omitempty"` // ours, as in MSF
		FrameRate    float64             `json:"framerate,omitempty"`
		Bitrate      int                 `json:"bitrate,omitempty"`
		Jitter       int                 `json:"jitter,omitempty"` // ms that a player has to buffer at least
		Container    hangContainer       `json:"container"`
		HLS          *hlsindex.Field     `json:"hls,omitempty"`
	}
	hangAudioRendition struct {
		Codec       string          `json:"codec"`
		Description string          `json:"description,omitempty"`
		SampleRate  int             `json:"sampleRate"`
		Channels    int             `json:"numberOfChannels"`
		Lang        string          `json:"lang,omitempty"`
		Language    string          `json:"language,omitempty"` // ours, for players up to 0.5.0
		Bitrate     int             `json:"bitrate,omitempty"`
		Jitter      int             `json:"jitter,omitempty"`
		Container   hangContainer   `json:"container"`
		HLS         *hlsindex.Field `json:"hls,omitempty"`
	}
	hangContainer struct {
		Kind string `json:"kind"`
		Init string `json:"init,omitempty"` // base64
	}
	// hangSync must not change while the broadcast lasts.
	hangSync struct {
		Clock    *hangClock `json:"clock,omitempty"`
		Interval int64      `json:"interval"` // ms within which each track starts a group
	}
	// hangClock is the wall time of PTS 0.
	hangClock struct {
		Wall      int64 `json:"wall"` // since 2020-01-01 UTC
		Timescale int64 `json:"timescale"`
	}
)

func (w *Writer) hangCatalog() []byte {
	if interval := w.index.KeyInterval(); w.sync == nil && interval > 0 { // by then the clock has had its first correction
		w.sync = &hangSync{w.clock.hang(), (interval + time.Millisecond - 1).Milliseconds()}
	}
	root := hangRoot{Sync: w.sync, Clock: w.clock.hang(), Run: w.run}
	if len(w.data.listed) > 0 {
		root.Data = mediacatalog.HangData(w.data.listed)
	}
	for _, t := range w.tracks {
		container := hangContainer{Kind: "cmaf", Init: base64.StdEncoding.EncodeToString(t.Init)}
		if t.Video {
			if root.Video == nil {
				root.Video = &hangVideo{make(map[string]hangVideoRendition), t.Rotation, t.Flip}
			}
			root.Video.Renditions[t.name] = hangVideoRendition{
				Codec: t.Codec, Description: hex.EncodeToString(t.Description), Width: t.Width, Height: t.Height,
				AspectWidth: t.displaySize().Width, AspectHeight: t.displaySize().Height, Colour: t.Colour.space(), Captions: t.captions.Accessibility(),
				FrameRate: round(t.FrameRate), Bitrate: t.bitrate, Jitter: t.jitterMillis(), Container: container, HLS: t.index.Field(t.name),
			}
			continue
		}
		if root.Audio == nil {
			root.Audio = &hangAudio{make(map[string]hangAudioRendition)}
		}
		root.Audio.Renditions[t.name] = hangAudioRendition{
			Codec: t.Codec, Description: hex.EncodeToString(t.Description), SampleRate: t.SampleRate, Channels: t.Channels,
			Lang: t.Language, Language: t.Language, Bitrate: t.bitrate, Jitter: t.jitterMillis(), Container: container,
			HLS: t.index.Field(t.name),
		}
	}
	return encode(root)
}

// CheckMSFVersion reports a value that [Writer.MSFVersion] cannot have.
func CheckMSFVersion(version string) error {
	if !slices.Contains([]string{"", "1", "draft-01", "draft-02"}, version) {
		return errors.New("want 1, draft-01 or draft-02")
	}
	return nil
}

// The catalog of MSF. It has each init segment twice: in its track for readers of draft 00, and in a list for those of later drafts.
type (
	msfRoot struct {
		Version  any       `json:"version"`
		Complete bool      `json:"isComplete,omitempty"`
		Tracks   []any     `json:"tracks"` // each an msfTrack, or the entry of a data track
		Inits    []msfInit `json:"initDataList,omitempty"`
		Run      string    `json:"run,omitempty"` // as in the hang catalog
	}
	msfInit struct {
		ID   string `json:"id"`
		Type string `json:"type"`
		Data string `json:"data"`
	}
	msfTrack struct {
		Name          string              `json:"name"`
		Packaging     string              `json:"packaging"`
		Live          bool                `json:"isLive"`
		Role          string              `json:"role"`
		RenderGroup   int                 `json:"renderGroup"`        // played together
		AltGroup      int                 `json:"altGroup,omitempty"` // qualities of one thing
		Codec         string              `json:"codec"`
		Width         int                 `json:"width,omitempty"`
		Height        int                 `json:"height,omitempty"`
		DisplayWidth  int                 `json:"displayWidth,omitempty"`
		DisplayHeight int                 `json:"displayHeight,omitempty"`
		Colour        *colorSpace         `json:"colorSpace,omitempty"` // ours
		Language      string              `json:"lang,omitempty"`
		Captions      []cea608.Descriptor `json:"accessibility,omitempty"`
		FrameRate     float64             `json:"framerate,omitempty"`
		Bitrate       int                 `json:"bitrate,omitempty"`
		Jitter        int                 `json:"jitter,omitempty"` // not in the draft: @moq/watch reads it
		SampleRate    int                 `json:"samplerate,omitempty"`
		Channels      string              `json:"channelConfig,omitempty"`
		Timescale     uint32              `json:"timescale"`
		Init          string              `json:"initData"`
		InitRef       string              `json:"initRef"`
	}
)

func msfCatalog(tracks []*outgoing, complete bool, run, version string, data ...mediacatalog.DataTrack) []byte {
	root := msfRoot{Version: 1, Complete: complete, Tracks: []any{}, Run: run}
	if strings.HasPrefix(version, "draft-") {
		root.Version = version
	}
	if complete {
		return encode(root)
	}
	var names []string
	for _, t := range tracks {
		m := msfTrack{
			Name: t.name, Packaging: "cmaf", Live: true, Role: "audio", RenderGroup: 1, Codec: t.Codec,
			Bitrate: t.bitrate, Jitter: t.jitterMillis(), Timescale: t.Timescale, Init: base64.StdEncoding.EncodeToString(t.Init),
		}
		if t.Video {
			m.Role, m.AltGroup, m.Width, m.Height, m.FrameRate = "video", 1, t.Width, t.Height, round(t.FrameRate)
			m.DisplayWidth, m.DisplayHeight, m.Colour = t.displaySize().Width, t.displaySize().Height, t.Colour.space()
			m.Captions = t.captions.Accessibility()
		} else {
			m.SampleRate, m.Channels, m.Language = t.SampleRate, strconv.Itoa(t.Channels), t.Language
		}
		m.InitRef, root.Inits = t.name, append(root.Inits, msfInit{t.name, "inline", m.Init})
		root.Tracks, names = append(root.Tracks, m), append(names, t.name)
	}
	for _, t := range data {
		root.Tracks = append(root.Tracks, t.MSF(names))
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
