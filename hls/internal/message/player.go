package message

import (
	"slices"
	"strings"
)

// SourceAudio in the query of a recording's index.m3u8 asks for all its audio, in whatever codec.
const SourceAudio = "audio=source"

// Player is what a request tells about the audio that its player decodes.
//
// One playlist cannot leave the choice to all players, even with right CODECS and variants without audio beside the others.
// Shaka Player 5.3 discards those variants before it looks at codecs, and then has none that it can play. Chromium's own player
// ignores codecs that it does not know, such as MP2 and G.711, and fails at their first segment.
type Player struct {
	AsksForSource bool
	product       string // the first in User-Agent
}

// ParsePlayer reads the query and the User-Agent header of a request.
func ParsePlayer(query, userAgent string) Player {
	product, _, _ := strings.Cut(userAgent, "/")
	return Player{AsksForSource: slices.Contains(strings.Split(query, "&"), SourceAudio), product: product}
}

// Decodes reports whether the player is known to decode audio that browsers lack. The codec is named as in catalogs.
func (p Player) Decodes(codec string) bool {
	switch {
	case p.AsksForSource, p.product == "Lavf", p.product == "libmpv", p.product == "VLC": // Lavf is ffmpeg, which the others use
		return true
	case p.product == "AppleCoreMedia": // the HLS authoring specification has these two
		return codec == "ac-3" || codec == "ec-3"
	}
	return false
}
