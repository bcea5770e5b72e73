package ingest

import (
	"bytes"
	"encoding/base64"
	"regexp"
	"slices"

	"github.com/bluenviron/gortsplib/v5/pkg/description"
	"github.com/bluenviron/gortsplib/v5/pkg/sdpunmarshaler"
)

// mediaExtras is what a description says of a track, and the library does not pass on.
type mediaExtras struct {
	parameters [][]byte
	language   string
}

var (
	// spropSets are the parameter sets of H.264 (RFC 6184, section 8.1) and H.265 (RFC 7798, section 7.1).
	spropSets = regexp.MustCompile(`(?i)sprop-(?:parameter-sets|vps|sps|pps)=([^;\r\n]*)`)
	langLine  = regexp.MustCompile(`\na=lang:(\S+)`)
)

// repairDescription takes out of a description (RFC 8866) what the library cannot read, since one such track would spoil all. That
// includes parameter sets: it keeps one of each kind, and fails on an empty one. extras has an entry for each track that is left.
func repairDescription(body []byte) (repaired []byte, extras []mediaExtras, unreadable int) {
	const mark = "\nm="
	sections := bytes.Split(body, []byte(mark))
	kept, language := sections[:1:1], ""
	if m := langLine.FindSubmatch(sections[0]); m != nil {
		language = string(m[1])
	}
	for _, section := range sections[1:] {
		x := mediaExtras{language: language}
		if m := langLine.FindSubmatch(section); m != nil {
			x.language = string(m[1])
		}
		for _, m := range spropSets.FindAllSubmatch(section, -1) {
			for text := range bytes.SplitSeq(m[1], []byte(",")) {
				if unit, err := base64.RawStdEncoding.AppendDecode(nil, bytes.Trim(text, "= ")); err == nil { // or the stream has to bring it
					x.parameters = append(x.parameters, unit)
				}
			}
		}
		section = spropSets.ReplaceAll(section, []byte("x-taken=1"))
		alone, err := sdpunmarshaler.Unmarshal(slices.Concat([]byte("v=0\r\ns=-\r\nt=0 0\r"+mark), section, []byte("\n")))
		if err != nil || new(description.Session).Unmarshal2(alone) != nil {
			unreadable++
			continue
		}
		kept, extras = append(kept, section), append(extras, x)
	}
	return append(bytes.Join(kept, []byte(mark)), '\n'), extras, unreadable
}
