package recorded

import (
	"slices"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/transcoded"
)

// offerAudio returns the variants for the player of a request. Audio such as AC-3 is listed as it is if the player decodes it, and
// otherwise as AAC if that was recorded, or else left out and reported. private says that other players get other variants at the
// same URL.
func (r *Recording) offerAudio(all []playlist.Variant, q message.Request, hasAAC bool) (offered []playlist.Variant, private bool) {
	if !hasAAC && !slices.ContainsFunc(all, func(v playlist.Variant) bool { return v.Video }) {
		return all, false
	}
	offered = slices.Clone(all)
	for i, v := range all {
		switch {
		case !transcoded.Required(v.Codec):
		case q.Player.Decodes(v.Codec):
			offered[i].Decodable, private = true, !q.Player.AsksForSource
		case hasAAC:
			offered = append(offered, aacVariant(v))
		default:
			r.Host.Counts.AudioLeftOut.Add(1)
			r.Warn("recorded audio", "audio left out of a recording's playlist: the player may not decode it", "run", r.ID,
				"codec", transcoded.CodecName(v.Codec), "cure", "send AAC, transcode the stream while it is recorded, or add ?"+message.SourceAudio+" for players that do")
		}
	}
	return offered, private
}
