package playlist

import (
	"cmp"
	"slices"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/transcoded"
)

// Transcoded returns the variant of a rendition that a transcoder makes of another. It has no segments to measure until somebody
// plays it, so its peak is estimated: a quarter above the encoder's bitrate, for its buffer and the container.
func Transcoded(name string, r catalog.Rendition, original hlsindex.Rendition) Variant {
	v := Variant{Rendition: original, Average: max(r.Bitrate, 1), Transcoded: name}
	v.Peak, v.Codec, v.Width, v.Height, v.Channels = v.Average+v.Average/4, r.Codec, r.Width, r.Height, r.Channels
	if v.Video { // audio keeps the original's, for its language
		v.Init = r.Init
	}
	return v
}

// folder is the variant's name in URLs.
func (v Variant) folder() string { return cmp.Or(v.Transcoded, v.HLS.Name) }

// arrange orders variants. Players start with the first, so transcoded video, which may not be running, follows its original.
// AAC replaces its original: CODECS names all audio of a group, and a player that lacks Opus would refuse every variant.
// For the same reason, video goes without audio such as AC-3 while there is no AAC of it, unless the player decodes it.
func arrange(all []Variant) []Variant {
	kept := slices.DeleteFunc(slices.Clone(all), func(v Variant) bool {
		return !v.Video && v.Transcoded == "" && slices.ContainsFunc(all, func(o Variant) bool { return o.Transcoded != "" && o.HLS.Name == v.HLS.Name })
	})
	if slices.ContainsFunc(kept, func(v Variant) bool { return v.Video }) {
		kept = slices.DeleteFunc(kept, func(v Variant) bool { return transcoded.Required(v.Codec) && !v.Decodable })
	}
	slices.SortFunc(kept, func(a, b Variant) int {
		originalFirst := min(len(a.Transcoded), 1) - min(len(b.Transcoded), 1)
		return cmp.Or(Compare(a.Rendition, b.Rendition), originalFirst, cmp.Compare(b.Peak, a.Peak), cmp.Compare(a.Transcoded, b.Transcoded))
	})
	return kept
}
