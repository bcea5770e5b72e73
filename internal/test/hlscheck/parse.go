// Package hlscheck follows HLS playlists over time, and reports what breaks the rules of RFC 8216bis and of Apple's authoring
// specification. Players forgive most of that. It shares no code with the server.
package hlscheck

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Part is a partial segment. Durations are in seconds.
type Part struct {
	URI              string
	Duration         float64
	Independent, Gap bool
}

// Segment is a segment. The last of a playlist has no URI if only its parts are listed.
type Segment struct {
	Sequence, Discontinuity int
	URI, Map                string
	Duration                float64
	Date                    time.Time
	Gap                     bool
	Parts                   []Part
}

// Playlist is a media playlist.
type Playlist struct {
	Version, Skipped   int
	Target, PartTarget float64
	Control, Type      string
	Segments           []Segment
	DateRanges         []DateRange // a tag each
	Hint               string
	Reports            map[string]map[string]string // attributes by URI
	Ended              bool
	hinted             Segment // the tags that apply to the hint
}

var attribute = regexp.MustCompile(`([A-Z0-9-]+)=("[^"]*"|[^,]*)`)

// Attributes reads an attribute list.
func Attributes(list string) map[string]string {
	all := make(map[string]string)
	for _, m := range attribute.FindAllStringSubmatch(list, -1) {
		all[m[1]] = strings.Trim(m[2], `"`)
	}
	return all
}

// Parse reads a media playlist. It refuses tags that it does not know.
func Parse(text string) (*Playlist, error) {
	rest, ok := strings.CutPrefix(text, "#EXTM3U\n")
	if !ok || !strings.Contains(text, "#EXT-X-DISCONTINUITY-SEQUENCE:") {
		return nil, errors.New("no EXTM3U, or no EXT-X-DISCONTINUITY-SEQUENCE")
	}
	p := &Playlist{Reports: make(map[string]map[string]string)}
	var errs []error
	number := func(s string) float64 {
		f, err := strconv.ParseFloat(s, 64)
		errs = append(errs, err)
		return f
	}
	var s Segment
	for line := range strings.Lines(rest) {
		line = strings.TrimSuffix(line, "\n")
		tag, value, _ := strings.Cut(line, ":")
		switch tag {
		case "#EXT-X-VERSION":
			p.Version = int(number(value))
		case "#EXT-X-TARGETDURATION":
			p.Target = number(value)
		case "#EXT-X-SERVER-CONTROL":
			p.Control = value
		case "#EXT-X-PART-INF":
			p.PartTarget = number(Attributes(value)["PART-TARGET"])
		case "#EXT-X-PLAYLIST-TYPE":
			p.Type = value
		case "#EXT-X-MEDIA-SEQUENCE":
			s.Sequence = int(number(value))
		case "#EXT-X-DISCONTINUITY-SEQUENCE":
			s.Discontinuity = int(number(value))
		case "#EXT-X-SKIP":
			p.Skipped = int(number(Attributes(value)["SKIPPED-SEGMENTS"]))
			s.Sequence += p.Skipped
		case "#EXT-X-DISCONTINUITY":
			s.Discontinuity++
		case "#EXT-X-MAP":
			s.Map = Attributes(value)["URI"]
		case "#EXT-X-PROGRAM-DATE-TIME":
			var err error
			s.Date, err = time.Parse(time.RFC3339, value)
			errs = append(errs, err)
		case "#EXT-X-PART":
			a := Attributes(value)
			s.Parts = append(s.Parts, Part{a["URI"], number(a["DURATION"]), a["INDEPENDENT"] == "YES", a["GAP"] == "YES"})
		case "#EXT-X-GAP":
			s.Gap = true
		case "#EXTINF":
			s.Duration = number(strings.TrimSuffix(value, ","))
		case "#EXT-X-PRELOAD-HINT":
			p.Hint, p.hinted = Attributes(value)["URI"], s
		case "#EXT-X-RENDITION-REPORT":
			a := Attributes(value)
			p.Reports[a["URI"]] = a
		case "#EXT-X-DATERANGE":
			r, err := parseDateRange(value)
			p.DateRanges, errs = append(p.DateRanges, r), append(errs, err)
		case "#EXT-X-ENDLIST":
			p.Ended = true
		default:
			if line == "" || line[0] == '#' || s.Duration == 0 {
				return nil, fmt.Errorf("unexpected line %q", line)
			}
			s.URI = line
			p.Segments = append(p.Segments, s)
			s = Segment{Sequence: s.Sequence + 1, Discontinuity: s.Discontinuity, Map: s.Map}
		}
	}
	if s.Parts != nil {
		p.Segments = append(p.Segments, s)
	}
	if len(p.Segments) == 0 {
		errs = append(errs, errors.New("no segment"))
	}
	return p, errors.Join(errs...)
}

// Length is the duration of a segment, or of its parts while it is open.
func (s Segment) Length() (seconds float64) {
	if s.URI != "" {
		return s.Duration
	}
	for _, p := range s.Parts {
		seconds += p.Duration
	}
	return seconds
}

// Length is the duration of what is listed.
func (p *Playlist) Length() (seconds float64) {
	for _, s := range p.Segments {
		seconds += s.Length()
	}
	return seconds
}

// Next returns the sequence number and the index of the part that comes next.
func (p *Playlist) Next() (sequence, part int) {
	last := p.Segments[len(p.Segments)-1]
	if last.URI == "" {
		return last.Sequence, len(last.Parts)
	}
	return last.Sequence + 1, 0
}

// Reload returns the query of the blocking request for the next version.
func (p *Playlist) Reload() string {
	sequence, part := p.Next()
	if p.PartTarget == 0 {
		return fmt.Sprintf("?_HLS_msn=%d", sequence)
	}
	return fmt.Sprintf("?_HLS_msn=%d&_HLS_part=%d", sequence, part)
}

// Renditions returns the URIs of the media playlists in a multivariant playlist, and checks the attributes that Apple requires.
// It leaves out the fallback pathway, and names each playlist once.
func Renditions(text string) (uris []string, err error) {
	fallback := false // the last variant is in another pathway
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		tag, value, _ := strings.Cut(line, ":")
		a := Attributes(value)
		switch {
		case tag == "#EXT-X-MEDIA" && a["TYPE"] != "CLOSED-CAPTIONS" && a["GROUP-ID"] != "fallback":
			uris = append(uris, a["URI"])
		case tag == "#EXT-X-STREAM-INF":
			fallback = a["PATHWAY-ID"] != ""
			peak, _ := strconv.Atoi(a["BANDWIDTH"])
			average, _ := strconv.Atoi(a["AVERAGE-BANDWIDTH"])
			video := !strings.HasPrefix(a["CODECS"], "mp4a") && !strings.HasPrefix(a["CODECS"], "opus")
			if average <= 0 || peak < average || a["CODECS"] == "" || video && (a["RESOLUTION"] == "" || a["FRAME-RATE"] == "") {
				err = fmt.Errorf("attributes are missing or wrong: %s", line)
			}
		case !strings.HasPrefix(line, "#") && !fallback && !slices.Contains(uris, line):
			uris = append(uris, line)
		}
	}
	if uris == nil {
		err = errors.New("no rendition")
	}
	return uris, err
}
