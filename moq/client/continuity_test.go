package client

import (
	"reflect"
	"testing"
)

// The last frame was the first of group 5. Then something is reported, and the next frame comes or the track ends.
func TestContinuity(t *testing.T) {
	for name, tt := range map[string]struct {
		complete   bool
		reported   []Gap
		next       uint64
		want, rest *Gap
	}{
		"nothing is missing":    {complete: true, next: 6},
		"between subscriptions": {complete: true, next: 9, want: &Gap{First: 6, Last: 8, Reason: GapMissing}},
		"delivered before":      {complete: true, reported: []Gap{{5, 5, 0, GapExpired}}, next: 6},
		"unused numbers":        {complete: true, reported: []Gap{{6, 99, 0, GapUnused}}, next: 100},
		"the rest of a group": {
			reported: []Gap{{5, 5, 1, GapReset}}, next: 6,
			want: &Gap{5, 5, 1, GapReset}, rest: &Gap{5, 5, 1, GapReset},
		},
		"a loss beside unused numbers": {
			complete: true, reported: []Gap{{6, 6, 0, GapExpired}, {7, 9, 0, GapUnused}}, next: 10,
			want: &Gap{6, 9, 0, GapExpired}, rest: &Gap{6, 9, 0, GapExpired},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var c continuity
			want := &Gap{0, 4, 0, GapBeforeStart}
			if got := c.pass(Frame{Group: 5}, false, false); !reflect.DeepEqual(got, want) {
				t.Errorf("the first frame has the gap %+v, want %+v", got, want)
			}
			if tt.complete {
				c.ended(5)
			}
			for _, gap := range tt.reported {
				c.report(gap, false)
			}
			if got := c.rest(); !reflect.DeepEqual(got, tt.rest) {
				t.Errorf("the track would end with the gap %+v, want %+v", got, tt.rest)
			}
			if got := c.pass(Frame{Group: tt.next}, false, false); !reflect.DeepEqual(got, tt.want) {
				t.Errorf("the next frame has the gap %+v, want %+v", got, tt.want)
			}
		})
	}
}
