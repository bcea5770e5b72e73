package media

import "github.com/moqmesh/moqmesh/internal/media/cmaf"

// mp4Sample is a sample with its track.
type mp4Sample struct {
	track *mp4Track
	entry *sampleEntry
	Sample
}

// parseFragment returns the samples that a moof at an offset has for tracks. Their payloads alias data. With an
// error, they are those before it.
func parseFragment(moof []byte, offset int64, data *cmaf.MediaData, tracks []*mp4Track) (samples []mp4Sample, err error) {
	states := make([]*cmaf.Track, len(tracks))
	for i, t := range tracks {
		t.fragments.ID = t.id
		states[i] = &t.fragments
	}
	err = cmaf.ParseFragment(moof, offset, data, states, func(track int, description uint32, s cmaf.Sample) {
		t := tracks[track]
		samples = append(samples, mp4Sample{t, t.entry(description), Sample{DTS: s.DTS, PTS: s.PTS, Duration: s.Duration, Key: s.Key, Payload: s.Payload}})
	})
	return samples, err
}
