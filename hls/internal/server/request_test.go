package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/replay"
)

var requests = map[string]*request{
	"/a/cam.hang/index.m3u8":             {broadcast: "a/cam.hang"},
	"/t/eyA.b.c/cam/r/video/media.m3u8":  {token: "eyA.b.c", broadcast: "cam", run: "r", rendition: "video", kind: mediaPlaylistFile},
	"/t/cam/index.m3u8":                  {broadcast: "t/cam"},
	"/cam/r/audio/init-00.mp4":           {broadcast: "cam", run: "r", rendition: "audio", kind: initFile},
	"/cam/r/video/12.m4s":                {broadcast: "cam", run: "r", rendition: "video", kind: segmentFile, part: -1, media: playlist.File{Sequence: 12}},
	"/cam/r/video/12s5d.0.m4s":           {broadcast: "cam", run: "r", rendition: "video", kind: partFile, media: playlist.File{Sequence: 12, Shift: 5, DecodeLate: true}},
	"/cam/r/video/12.0.m4s":              {broadcast: "cam", run: "r", rendition: "video", kind: partFile, media: playlist.File{Sequence: 12}},
	"/cam/.rewind/index.m3u8":            {broadcast: "cam", recorded: true, timeline: true},
	"/cam/.rewind/r~2/v/vod.m3u8":        {broadcast: "cam", recorded: true, run: "r", timeline: true, edition: 2, rendition: "v", kind: mediaPlaylistFile, finished: true},
	"/cam/r/v/1t3c9z0-5s-7.2.m4s":        {broadcast: "cam", run: "r", rendition: "v", kind: partFile, part: 2, media: playlist.File{Sequence: 1, Through: 3, Frames: 9, Silence: [2]int64{0, 5}, Shift: -7}},
	"/cam/r~0/video/media.m3u8":          nil,
	"/cam/r/video/vod.m3u8":              nil,
	"/cam/r/video/1s0.m4s":               nil,
	"/cam/.rewind/r/v/media-0.m3u8":      nil,
	"/cam/.rewind/r/index.m3u8":          {broadcast: "cam", recorded: true, run: "r"},
	"/cam/.rewind/r/video/1.m4s":         {broadcast: "cam", recorded: true, run: "r", rendition: "video", kind: segmentFile, part: -1, media: playlist.File{Sequence: 1}},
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
		got, ok := parseRequest(path)
		if got.file = ""; ok != (want != nil) || ok && got != *want {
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
		if d, ok := parseDirectives(query); ok && d.part >= 0 && !d.blocking {
			t.Errorf("%q has a part and no sequence number", query)
		}
		q, ok := parseRequest(path)
		if !ok {
			return
		}
		if q.timeline && q.run != "" {
			q.run += fmt.Sprint("~", q.edition)
		}
		var spelled strings.Builder
		for _, piece := range []struct {
			text string
			is   bool
		}{{"t/" + q.token, q.token != ""}, {q.broadcast, true}, {replay.Segment, q.recorded}, {q.run, q.run != ""}, {q.rendition, q.rendition != ""}, {q.file, true}} {
			if piece.is {
				spelled.WriteString("/" + piece.text)
			}
		}
		if spelled.String() != path || replay.Within(q.broadcast) {
			t.Errorf("%q is read as %+v", path, q)
		}
	})
}
