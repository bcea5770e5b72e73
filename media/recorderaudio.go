package media

import (
	"cmp"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// maxSilence is the longest hole in the audio of a recording that is filled.
const maxSilence = 10 * time.Minute

// writeAudio writes samples, and silence in the holes before them: many players lay the audio of a file end to end.
func (r *Recorder) writeAudio(t *recorded, samples []Sample) (err error) {
	const perFragment = 1024
	to := t.slot
	if to.filled != t.Track {
		init, err := cmaf.ParseInit(t.Init)
		if err != nil {
			return err
		}
		to.filled = t.Track
		to.filler.Use(init, to.first.Timescale, maxSilence)
		to.filler.Begin(0)
	}
	var out []Sample
	add := func(s cmaf.Sample) {
		if n := len(out); n == perFragment || n > 0 && out[n-1].DTS+int64(out[n-1].Duration) != s.DTS {
			err, out = cmp.Or(err, r.writeFragment(to, out)), out[:0]
		}
		out = append(out, Sample{DTS: s.DTS, PTS: s.PTS, Duration: s.Duration, Key: true, Payload: s.Payload})
	}
	for _, s := range samples {
		fill, ok := to.filler.Fill(s.DTS)
		if ok = ok && to.first.Time(s.DTS-samples[0].DTS) <= maxSilence; ok { // which bounds what one frame can cause
			for silent := range fill {
				add(silent)
			}
		} else {
			r.warn(Warning{WarnTimestamp, fmt.Sprintf("track %q: a hole cannot be filled with silence", t.name), "use a player that follows the timestamps of audio"})
		}
		add(to.filler.Place(cmaf.Sample{DTS: s.DTS, Duration: s.Duration, Payload: s.Payload}))
	}
	return cmp.Or(err, r.writeFragment(to, out))
}
