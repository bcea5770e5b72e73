package services

import (
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Serve reports whether one of the services of a kind is known to work, or the fleet has none. If a region has some, only
// those count; "" = all do.
func (all States) Serve(kind, region string) bool {
	ofKind := slices.DeleteFunc(slices.Clone(all), func(s State) bool { return s.Kind != kind })
	if region != "" && slices.ContainsFunc(ofKind, func(s State) bool { return s.Region == region }) {
		ofKind = slices.DeleteFunc(ofKind, func(s State) bool { return s.Region != region })
	}
	works := func(s State) bool { return (s.Status == fleet.Up || s.Presumed) && !s.Outage() }
	return len(ofKind) == 0 || slices.ContainsFunc(ofKind, works)
}

// Untranscoded follows the live streams that should be transcoded while no transcoder can take them. The zero value has none.
type Untranscoded struct {
	since map[string]time.Time // by path
}

// CanTranscode reports whether a transcoder has room, or may be about to say so.
func (all States) CanTranscode() bool {
	return slices.ContainsFunc(all, func(s State) bool { return s.Kind == apitypes.TranscodeService && s.Status != fleet.Down && !s.Full })
}

// Review takes the paths of the live streams that should be transcoded. It returns those that have had no transcoder for
// [DownAfter], sorted.
func (u *Untranscoded) Review(now time.Time, all States, live []string) (overdue []string) {
	served := make(map[string]bool)
	for _, s := range all {
		if s.Kind == apitypes.TranscodeService && s.Status != fleet.Down {
			if !s.Full || s.Encoding == nil { // an older one does not say which streams it has
				live = nil
			}
			for _, path := range s.Encoding {
				served[path] = true
			}
		}
	}
	since := make(map[string]time.Time)
	for _, path := range live {
		if served[path] {
			continue
		}
		since[path] = now
		if earlier, known := u.since[path]; known {
			since[path] = earlier
		}
	}
	u.since = since
	return slices.DeleteFunc(slices.Sorted(maps.Keys(since)), func(path string) bool { return now.Sub(since[path]) < DownAfter })
}
