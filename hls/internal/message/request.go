// Package message has the requests, responses and errors of the HLS server, apart from how HTTP carries them.
package message

import (
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// Kind is what a URL names.
type Kind uint8

// The kinds of files.
const (
	MultivariantFile Kind = iota
	MediaPlaylistFile
	InitFile
	SegmentFile
	PartFile
	ThumbnailFile
)

// Request is a parsed URL:
//
//	[/t/TOKEN]/NAME/index.m3u8                   live
//	[/t/TOKEN]/NAME/thumbnail.jpg
//	[/t/TOKEN]/NAME/RUN/RENDITION/FILE
//	[/t/TOKEN]/NAME/.rewind[/RUN[~]]/index.m3u8  recorded; with ~, the timeline that has the run
//	[/t/TOKEN]/NAME/.rewind/~ID/index.m3u8       the timeline with that ID
//	[/t/TOKEN]/NAME/.rewind/RUN[~EDITION]/RENDITION/FILE
type Request struct {
	Token     string // "" = none in the path
	Stream    string // of the control API, to which its token is limited; "" = none
	FromCDN   bool   // it has the secret
	Player    Player // only for a multivariant playlist
	Broadcast string
	Recorded  bool
	Run       string // "" = the newest
	Rendition string
	Kind      Kind
	File      string
	Media     playlist.File // of a segment or part
	Part      int           // of a segment: -1

	Timeline bool // it is for the recorded timeline that has the run
	Narrowed bool // its URL asks for the newest timeline, and it gets only the run
	Edition  int  // of that timeline, or else of the run
	Finished bool // it is for a playlist of the type VOD
	// At is a position in the part of the timeline that a finished playlist is to have; nil = the last part.
	At *time.Duration

	TimelineID string // names the timeline instead of Run; "" = the URL has none
	Within     string // the ID of the only timeline that its token opens; "" = the token is of another kind

	// Span says which runs its token lacks, if that could not be decided from the URL; nil = it could.
	Span interface{ Hides(run string) bool }
	// Since is when the stream became public, if its viewer gets no live media from before; zero = the viewer gets all.
	Since time.Time
	First uint64 // the lowest segment that follows from Since
}

// NamesRecording reports whether the request is for a certain recorded run or timeline, rather than the newest.
func (q Request) NamesRecording() bool { return q.Recorded && (q.Run != "" || q.TimelineID != "") }

// IsToken reports whether a text has the form of a JWT. That tells the prefix /t/TOKEN from a broadcast whose name begins with t.
func IsToken(s string) bool { return strings.HasPrefix(s, "ey") && strings.Count(s, ".") == 2 }

// ParseRequest reads a decoded path. ok is false for any that names nothing.
func ParseRequest(path string) (q Request, ok bool) {
	if rest, ok := strings.CutPrefix(path, "/t/"); ok {
		if token, _, _ := strings.Cut(rest, "/"); IsToken(token) {
			q.Token, path = token, rest[len(token):]
		}
	}
	path, q.File = cutLast(path)
	if !q.parseFile() {
		return q, false
	}
	if q.Kind != MultivariantFile && q.Kind != ThumbnailFile {
		path, q.Rendition = cutLast(path)
		path, q.Run = cutLast(path)
		if !q.parseEdition() || !replay.ValidRun(q.Run) || !replay.ValidRun(q.Rendition) {
			return q, false
		}
	} else if before, last := cutLast(path); strings.HasSuffix(before, "/"+replay.Segment) && q.parseRecording(last) {
		path = before
	}
	path, q.Recorded = strings.CutSuffix(path, "/"+replay.Segment)
	if !q.Recorded && (q.Timeline || q.Kind == MediaPlaylistFile && q.File != PlaylistName(false, 0)) {
		return q, false
	}
	if q.Recorded && q.Kind == ThumbnailFile {
		return q, false
	}
	q.Timeline = q.Timeline || q.Recorded && q.Run == ""
	q.Broadcast = strings.TrimPrefix(path, "/")
	// Only the one spelling of a name is served. A proxy that verifies tokens may read dots and slashes in another way.
	clean, err := wire.ParsePath(q.Broadcast)
	slashed := path + "/"
	return q, err == nil && clean != "" && "/"+clean == path && !replay.Within(clean) && !sidepath.Within(clean) &&
		!strings.Contains(slashed, "/../") && !strings.Contains(slashed, "/./")
}

func cutLast(path string) (before, last string) {
	i := strings.LastIndexByte(path, '/')
	return path[:max(i, 0)], path[i+1:]
}

// parseRecording reads the folder of a recording's multivariant playlist: RUN, RUN~ or ~ID.
func (q *Request) parseRecording(folder string) bool {
	switch run, id, marked := strings.Cut(folder, "~"); {
	case run == "" && replay.ValidRun(id):
		q.TimelineID = id
	case id == "" && replay.ValidRun(run):
		q.Run, q.Timeline = run, marked
	default:
		return false
	}
	return true
}

func (q *Request) parseEdition() bool {
	var text string
	q.Run, text, q.Timeline = strings.Cut(q.Run, "~")
	edition, ok := parseNumber(text, 30)
	ok = ok && q.Edition == 0
	q.Edition += int(edition)
	return ok || !q.Timeline
}

// PlaylistName returns the file of a media playlist. That of a single run changes whenever the run goes on after an end.
func PlaylistName(finished bool, continuations int) string {
	name := "media"
	if finished {
		name = "vod"
	}
	if continuations > 0 {
		name += "-" + strconv.Itoa(continuations)
	}
	return name + ".m3u8"
}

func (q *Request) parseFile() (ok bool) {
	switch name, isPlaylist := strings.CutSuffix(q.File, ".m3u8"); {
	case q.File == "index.m3u8":
		q.Kind = MultivariantFile
	case q.File == thumbnail.File:
		q.Kind = ThumbnailFile
	case isPlaylist:
		name, number, _ := strings.Cut(name, "-")
		continuations, _ := parseNumber(number, 30)
		q.Kind, q.Finished, q.Edition = MediaPlaylistFile, name == "vod", int(continuations)
		return q.File == PlaylistName(q.Finished, q.Edition)
	case strings.HasPrefix(q.File, "init-") && strings.HasSuffix(q.File, ".mp4"):
		q.Kind = InitFile
	default:
		q.Media, q.Part, ok = playlist.ParseFile(q.File)
		q.Kind = PartFile
		if q.Part < 0 {
			q.Kind = SegmentFile
		}
		return ok
	}
	return true
}

// parseNumber reads a decimal number without leading zeros.
func parseNumber(s string, bits int) (uint64, bool) {
	n, err := strconv.ParseUint(s, 10, bits)
	return n, err == nil && (s[0] != '0' || len(s) == 1)
}

// Directives are the parameters of a request for a media playlist (RFC 8216bis, section 6.2.5).
type Directives struct {
	Blocking bool
	Sequence uint64
	Part     int // -1 = the whole segment
	Skip     bool
}

// ParseDirectives reads a query. It ignores parameters that it does not know.
func ParseDirectives(query string) (d Directives, ok bool) {
	d.Part, ok = -1, true
	for pair := range strings.SplitSeq(query, "&") {
		key, value, _ := strings.Cut(pair, "=")
		value, _ = url.QueryUnescape(value) // "" after an error, which is no valid value
		valid := true
		switch key {
		case "_HLS_msn":
			d.Blocking = true
			d.Sequence, valid = parseNumber(value, 53)
		case "_HLS_part":
			var n uint64
			n, valid = parseNumber(value, 30)
			d.Part = int(n)
		case "_HLS_skip":
			d.Skip = value == "YES" || value == "v2"
		}
		ok = ok && valid
	}
	return d, ok && (d.Blocking || d.Part < 0)
}
