package server

import (
	"net/url"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// The kinds of files.
type kind uint8

const (
	multivariantFile kind = iota
	mediaPlaylistFile
	initFile
	segmentFile
	partFile
)

// request is a parsed URL:
//
//	[/t/TOKEN]/NAME/index.m3u8                   live
//	[/t/TOKEN]/NAME/RUN/RENDITION/FILE
//	[/t/TOKEN]/NAME/.rewind[/RUN]/index.m3u8     recorded
//	[/t/TOKEN]/NAME/.rewind/RUN[~EDITION]/RENDITION/FILE
type request struct {
	token     string // "" = none in the path
	stream    string // of the control API, to which its token is limited; "" = none
	fromCDN   bool   // it has the secret
	broadcast string
	recorded  bool
	run       string // "" = the newest
	rendition string
	kind      kind
	file      string
	media     playlist.File // of a segment or part
	part      int           // of a segment: -1

	timeline bool // it is for the recorded timeline that has the run
	narrowed bool // its URL asks for the newest timeline, and it gets only the run
	edition  int  // of that timeline, or else of the run
	finished bool // it is for a playlist of the type VOD
}

// isToken reports whether a text has the form of a JWT. That tells the prefix /t/TOKEN from a broadcast whose name begins with t.
func isToken(s string) bool { return strings.HasPrefix(s, "ey") && strings.Count(s, ".") == 2 }

// parseRequest reads a decoded path. ok is false for any that names nothing.
func parseRequest(path string) (q request, ok bool) {
	if rest, ok := strings.CutPrefix(path, "/t/"); ok {
		if token, _, _ := strings.Cut(rest, "/"); isToken(token) {
			q.token, path = token, rest[len(token):]
		}
	}
	if path, q.file = cutLast(path); !q.parseFile() {
		return q, false
	}
	if q.kind != multivariantFile {
		path, q.rendition = cutLast(path)
		if path, q.run = cutLast(path); !q.parseEdition() || !replay.ValidRun(q.run) || !replay.ValidRun(q.rendition) {
			return q, false
		}
	} else if before, last := cutLast(path); strings.HasSuffix(before, "/"+replay.Segment) && replay.ValidRun(last) {
		path, q.run = before, last
	}
	path, q.recorded = strings.CutSuffix(path, "/"+replay.Segment)
	if !q.recorded && (q.timeline || q.kind == mediaPlaylistFile && q.file != playlistName(false, 0)) {
		return q, false
	}
	q.timeline = q.timeline || q.recorded && q.run == ""
	q.broadcast = strings.TrimPrefix(path, "/")
	// Only the one spelling of a name is served. A proxy that verifies tokens may read dots and slashes in another way.
	clean, err := wire.ParsePath(q.broadcast)
	slashed := path + "/"
	return q, err == nil && clean != "" && "/"+clean == path && !replay.Within(clean) && !sidepath.Within(clean) &&
		!strings.Contains(slashed, "/../") && !strings.Contains(slashed, "/./")
}

func cutLast(path string) (before, last string) {
	i := strings.LastIndexByte(path, '/')
	return path[:max(i, 0)], path[i+1:]
}

func (q *request) parseEdition() bool {
	var text string
	q.run, text, q.timeline = strings.Cut(q.run, "~")
	edition, ok := parseNumber(text, 30)
	ok = ok && q.edition == 0
	q.edition += int(edition)
	return ok || !q.timeline
}

// playlistName returns the file of a media playlist. That of a single run changes whenever the run goes on after an end.
func playlistName(finished bool, continuations int) string {
	name := "media"
	if finished {
		name = "vod"
	}
	if continuations > 0 {
		name += "-" + strconv.Itoa(continuations)
	}
	return name + ".m3u8"
}

func (q *request) parseFile() (ok bool) {
	switch name, isPlaylist := strings.CutSuffix(q.file, ".m3u8"); {
	case q.file == "index.m3u8":
		q.kind = multivariantFile
	case isPlaylist:
		name, number, _ := strings.Cut(name, "-")
		continuations, _ := parseNumber(number, 30)
		q.kind, q.finished, q.edition = mediaPlaylistFile, name == "vod", int(continuations)
		return q.file == playlistName(q.finished, q.edition)
	case strings.HasPrefix(q.file, "init-") && strings.HasSuffix(q.file, ".mp4"):
		q.kind = initFile
	default:
		q.media, q.part, ok = playlist.ParseFile(q.file)
		if q.kind = partFile; q.part < 0 {
			q.kind = segmentFile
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

// directives are the parameters of a request for a media playlist (RFC 8216bis, section 6.2.5).
type directives struct {
	blocking bool
	sequence uint64
	part     int // -1 = the whole segment
	skip     bool
}

// parseDirectives reads a query. It ignores parameters that it does not know.
func parseDirectives(query string) (d directives, ok bool) {
	d.part, ok = -1, true
	for pair := range strings.SplitSeq(query, "&") {
		key, value, _ := strings.Cut(pair, "=")
		value, _ = url.QueryUnescape(value) // "" after an error, which is no valid value
		valid := true
		switch key {
		case "_HLS_msn":
			d.blocking = true
			d.sequence, valid = parseNumber(value, 53)
		case "_HLS_part":
			var n uint64
			n, valid = parseNumber(value, 30)
			d.part = int(n)
		case "_HLS_skip":
			d.skip = value == "YES" || value == "v2"
		}
		ok = ok && valid
	}
	return d, ok && (d.blocking || d.part < 0)
}
