package ietf

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
)

func TestTimestampsOfATrackWithoutATimescale(t *testing.T) {
	const arrival = 77
	for name, objects := range map[string][]struct{ timestamp, timescale, want uint64 }{
		"none, or of an unknown unit":     {{0, 0, arrival}, {3000, 0, arrival}},
		"microseconds since 1970":         {{1.8e15, 0, 1.8e12}, {0, 0, 1.8e12}},
		"a timescale in the first object": {{9000, 90000, 100}, {18000, 0, 200}},
	} {
		var track timestamps
		for _, o := range objects {
			at := properties.Time{Timescale: o.timescale}
			at.Timestamp.V, at.Timestamp.OK = o.timestamp, o.timestamp > 0
			if got := track.milliseconds(at, time.UnixMilli(arrival)); got != o.want {
				t.Errorf("%s: got %d for %+v", name, got, o)
			}
		}
	}
}
