// Package resume is the file in which an HLS server that stops leaves its live playlists to the next one.
//
// A player may halt if a segment that it knows is listed with another URI (RFC 8216bis, section 6.3.4), and asks for files
// that were listed before. The relays cannot tell a new server what a transcoder has brought, or how the earlier server has cut
// and numbered a broadcast itself.
//
// The two servers are of different releases in an upgrade. So the names in the JSON of these types, and of those that they
// contain, are a stored format: fields are only ever added, or else the number of the format changes.
package resume

import (
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/aligned"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// Stream is a live broadcast. Fields without a comment are those of the same name in package live, here and below.
type Stream struct {
	Broadcast, Owner string
	Began            time.Time
	Heard            int64
	Author, Numberer uint8
	Spans            []timeline.Span
	Takeovers        int
	Replays          map[string]time.Time
	Entries          []hlsindex.Rendition // the renditions in the last catalog
	DateRanges       []playlist.DateRange
	Renditions       []Rendition
	Transcoded       []Transcoded
}

// Playlist is what a rendition lists.
type Playlist struct {
	Field              hlsindex.Field
	Target, PartTarget time.Duration
	Segments, Open     []playlist.Segment
}

// Rendition is a rendition that the publisher has.
type Rendition struct {
	Playlist
	Entry      hlsindex.Rendition
	Records    []*hlsindex.Record
	References []string
	Unfinished Unfinished
}

// Unfinished is the open segment of a rendition, as it would be if no further frame came.
type Unfinished struct {
	Sequence uint64
	Summary  hlsindex.Summary
	Parts    []parts.Part
}

// Transcoded is a rendition that a transcoder makes.
type Transcoded struct {
	Playlist
	Original  string // the name of the rendition that it is made of
	Offer     catalog.Rendition
	Expired   []playlist.Segment
	Decodable string
	Progress  aligned.Progress // of the open segment; it has no parts if none is listed
}

// partLists returns all lists of parts that the stream has, in a fixed order.
func (s *Stream) partLists() (lists []*[]parts.Part) {
	add := func(all ...[]playlist.Segment) {
		for _, segments := range all {
			for i := range segments {
				lists = append(lists, &segments[i].Parts)
			}
		}
	}
	for i := range s.Renditions {
		r := &s.Renditions[i]
		add(r.Segments, r.Open)
		lists = append(lists, &r.Unfinished.Parts)
	}
	for i := range s.Transcoded {
		t := &s.Transcoded[i]
		add(t.Expired, t.Segments, t.Open)
		lists = append(lists, &t.Progress.Parts)
	}
	return lists
}
