package playlist

import (
	"cmp"
	"slices"

	"github.com/moqmesh/moqmesh/internal/transcoded"
)

// Players read the multivariant playlist once. This file lists its variants a second time with the source's audio, for
// when no transcoder is left to make AAC, in such a way that no player selects those before.

// fallbackPathway names the variants and the audio group that players turn to when transcoded audio fails. hls.js 1.7
// changes the audio codec after a playlist error only by changing pathways (ContentSteeringController.onError), which
// needs no steering server. It stays on the default one until then.
const fallbackPathway = "fallback"

// withSourceAudio returns the listed variants with each transcoded audio rendition replaced by its original among all,
// if players decode that; ok = one was replaced. Groups must have the same members (section 4.4.6.1.1), so none is
// left out.
func withSourceAudio(listed, all []Variant) (fallback []Variant, ok bool) {
	fallback = slices.Clone(listed)
	for i, v := range listed {
		if v.Video || v.Transcoded == "" {
			continue
		}
		for _, original := range all {
			if original.Transcoded == "" && original.HLS.Name == v.HLS.Name && !transcoded.Required(original.Codec) {
				fallback[i], ok = original, true
			}
		}
	}
	return fallback, ok
}

// withFallback returns the primary streams, followed by their twins in the fallback pathway.
//
// Chromium's own player ignores pathways, and fails if the audio codec changes. It sorts all streams by BANDWIDTH and
// then by SCORE, and takes the last one that fits the line and the window, or else the very first
// (RenditionManager::SelectBestVariant). So twins declare the same BANDWIDTH, the primary one has the higher SCORE, and
// the lowest primary stream is repeated with the lowest SCORE of all. hls.js merges that with its first mention,
// and GStreamer drops all streams whose URI it has seen.
func withFallback(primary, fallback []stream) []stream {
	ascending := make([]int, len(primary))
	for i := range primary {
		bandwidth := max(primary[i].bandwidth, fallback[i].bandwidth)
		primary[i].bandwidth, fallback[i].bandwidth = bandwidth, bandwidth
		fallback[i].pathway = fallbackPathway
		ascending[i] = i
	}
	slices.SortStableFunc(ascending, func(a, b int) int { return cmp.Compare(primary[a].bandwidth, primary[b].bandwidth) })
	lowest := primary[ascending[0]]
	lowest.score = 1
	for rank, i := range ascending {
		fallback[i].score, primary[i].score = 2*rank+2, 2*rank+3
	}
	return slices.Concat(primary, fallback, []stream{lowest})
}
