package message

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/replay"
)

var requests = map[string]*Request{
	"/a/cam.hang/index.m3u8":             {Broadcast: "a/cam.hang"},
	"/t/eyA.b.c/cam/r/video/media.m3u8":  {Token: "eyA.b.c", Broadcast: "cam", Run: "r", Rendition: "video", Kind: MediaPlaylistFile},
	"/t/eyA.b.c/a/cam/thumbnail.jpg":     {Token: "eyA.b.c", Broadcast: "a/cam", Kind: ThumbnailFile},
	"/cam/.rewind/thumbnail.jpg":         nil,
	"/cam/.rewind/r/thumbnail.jpg":       nil,
	"/cam/.thumbnail.hang/thumbnail.jpg": nil,
	"/t/cam/index.m3u8":                  {Broadcast: "t/cam"},
	"/cam/r/audio/init-00.mp4":           {Broadcast: "cam", Run: "r", Rendition: "audio", Kind: InitFile},
	"/cam/r/video/12.m4s":                {Broadcast: "cam", Run: "r", Rendition: "video", Kind: SegmentFile, Part: -1, Media: playlist.File{Sequence: 12}},
	"/cam/r/video/12s5d.0.m4s":           {Broadcast: "cam", Run: "r", Rendition: "video", Kind: PartFile, Media: playlist.File{Sequence: 12, Shift: 5, DecodeLate: true}},
	"/cam/r/video/12.0.m4s":              {Broadcast: "cam", Run: "r", Rendition: "video", Kind: PartFile, Media: playlist.File{Sequence: 12}},
	"/cam/.rewind/index.m3u8":            {Broadcast: "cam", Recorded: true, Timeline: true},
	"/cam/.rewind/r~2/v/vod.m3u8":        {Broadcast: "cam", Recorded: true, Run: "r", Timeline: true, Edition: 2, Rendition: "v", Kind: MediaPlaylistFile, Finished: true},
	"/cam/r/v/1t3c9z0-5s-7.2.m4s":        {Broadcast: "cam", Run: "r", Rendition: "v", Kind: PartFile, Part: 2, Media: playlist.File{Sequence: 1, Through: 3, Frames: 9, Silence: [2]int64{0, 5}, Shift: -7}},
	"/cam/r~0/video/media.m3u8":          nil,
	"/cam/r/video/vod.m3u8":              nil,
	"/cam/r/video/1s0.m4s":               nil,
	"/cam/.rewind/r/v/media-0.m3u8":      nil,
	"/cam/.rewind/r~/index.m3u8":         {Broadcast: "cam", Recorded: true, Run: "r", Timeline: true},
	"/cam/.rewind/~t/index.m3u8":         {Broadcast: "cam", Recorded: true, Timeline: true, TimelineID: "t"},
	"/cam/.rewind/r~t/index.m3u8":        nil,
	"/cam/.rewind/~t/v/vod.m3u8":         nil,
	"/cam/.rewind/~/index.m3u8":          nil,
	"/cam/.rewind/r/index.m3u8":          {Broadcast: "cam", Recorded: true, Run: "r"},
	"/cam/.rewind/r/video/1.m4s":         {Broadcast: "cam", Recorded: true, Run: "r", Rendition: "video", Kind: SegmentFile, Part: -1, Media: playlist.File{Sequence: 1}},
	"/cam/.rewind/r.hang/index.m3u8":     nil, // a replay as a live broadcast
	"/cam/.rewind/r.hang/r/video/1.m4s":  nil,
	"/.rewind/index.m3u8":                nil,
	"/index.m3u8":                        nil,
	"/t/eyA.b.c":                         nil,
	"/open/../secret/index.m3u8":         nil,
	"/open//cam/index.m3u8":              nil,
	"/cam/r/video/012.m4s":               nil,
	"/cam/r/video/-1.m4s":                nil,
	"/cam/r/video/1..m4s":                nil,
	"/cam/r/video/99999999999999999.m4s": nil,
	"/\xff/index.m3u8":                   nil,
	"":                                   nil,
}

func TestParseRequest(t *testing.T) {
	for path, want := range requests {
		got, ok := ParseRequest(path)
		got.File = ""
		if ok != (want != nil) || ok && got != *want {
			t.Errorf("%q: %+v, %t; want %+v", path, got, ok, want)
		}
	}
}

// FuzzRequest: a path that is accepted is the only spelling of what it names, and no live request reaches a replay.
func FuzzRequest(f *testing.F) {
	for path := range requests {
		f.Add(path, "_HLS_msn=1&_HLS_part=2&_HLS_skip=YES")
	}
	f.Fuzz(func(t *testing.T, path, query string) {
		if d, ok := ParseDirectives(query); ok && d.Part >= 0 && !d.Blocking {
			t.Errorf("%q has a part and no sequence number", query)
		}
		q, ok := ParseRequest(path)
		if !ok {
			return
		}
		if q.Timeline && q.Run != "" {
			q.Run += "~"
			if q.Kind != MultivariantFile {
				q.Run += fmt.Sprint(q.Edition)
			}
		}
		if q.TimelineID != "" {
			q.Run = "~" + q.TimelineID
		}
		var spelled strings.Builder
		for _, piece := range []struct {
			text string
			is   bool
		}{{"t/" + q.Token, q.Token != ""}, {q.Broadcast, true}, {replay.Segment, q.Recorded}, {q.Run, q.Run != ""}, {q.Rendition, q.Rendition != ""}, {q.File, true}} {
			if piece.is {
				spelled.WriteString("/" + piece.text)
			}
		}
		if spelled.String() != path || replay.Within(q.Broadcast) {
			t.Errorf("%q is read as %+v", path, q)
		}
	})
}
