package media

import "github.com/moqmesh/moqmesh/internal/media/cmaf"

// marshalFragment encodes consecutive samples as a moof and an mdat.
func marshalFragment(sequence uint32, id int, samples []Sample) []byte {
	plain := make([]cmaf.Sample, 0, 8) // on the stack; most fragments have one
	for _, s := range samples {
		plain = append(plain, cmaf.Sample{DTS: s.DTS, PTS: s.PTS, Duration: s.Duration, Key: s.Key, Payload: s.Payload})
	}
	return cmaf.AppendCompactFragment(nil, sequence, uint32(id), plain)
}
