package moqlite_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// newRelay returns a side with the extensions of our relays, whose cache knows the time.
func newRelay(t *testing.T, id uint64) *side {
	s := newSide(id)
	s.conf.Setup.Metrics, s.conf.Setup.Objects = true, true
	s.origin.Cache().Advance(time.Now())
	go func() {
		for now := range timing.Ticks(t.Context(), time.Second) {
			s.origin.Cache().Advance(now)
		}
	}()
	return s
}

// A stream is made public. Two minutes later, two relays in a row learn of its broadcast, which has a quiet data track.
func TestLateRelayKnowsWhatWasSentSince(t *testing.T) {
	for name, tc := range map[string]struct {
		newShow    bool // it begins after the change
		sendsAgain bool // a group follows the change
		plainLink  bool // the relay in the middle has none of our extensions
		reconnects bool // the publisher comes to that relay itself
		want       []string
	}{
		"a private group":                     {},
		"a private group over a plain link":   {plainLink: true},
		"a private group from the publisher":  {reconnects: true},
		"a public group":                      {sendsAgain: true, want: []string{"second"}},
		"the only group of a show in public":  {newShow: true, want: []string{"first"}},
		"a show in public from the publisher": {newShow: true, reconnects: true, want: []string{"first"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := &mesh{publisher: newSide(1), relay: newRelay(t, 3)}
				opening := time.Now().Add(10 * time.Second)
				if tc.newShow {
					time.Sleep(20 * time.Second)
				}
				join(t, lite.V06, m.publisher, m.relay)
				m.b = moq.NewBroadcast(m.publisher.origin.Cache(), nil)
				m.publisher.origin.Publish(camera, m.b)
				w := m.create(t)
				write(t, w, 0, "first")
				m.relay.subscribe(t, moq.SubscribeOptions{}) // as an archive does
				time.Sleep(20 * time.Second)
				if tc.sendsAgain {
					write(t, w, 1, "second")
				}
				time.Sleep(2 * time.Minute)

				middle, edge, source := newRelay(t, 4), newRelay(t, 5), m.relay
				if tc.plainLink {
					middle = newSide(4)
				}
				if tc.reconnects {
					source = m.publisher
				}
				join(t, lite.V06, source, middle)
				join(t, lite.V06, edge, middle)
				anonymous := edge.subscribe(t, moq.SubscribeOptions{Since: opening})
				if got := groups(t, anonymous); !slices.Equal(got, tc.want) {
					t.Errorf("an anonymous viewer gets %q, want %q", got, tc.want)
				}
				if withheld := anonymous.Track().Withholds(0, opening); withheld == tc.newShow {
					t.Errorf("a fetch of the first group is refused: %t", withheld)
				}
				if got := groups(t, edge.subscribe(t, moq.SubscribeOptions{})); len(got) != 1 {
					t.Errorf("a viewer with a ticket gets %q, want the newest group", got)
				}
				time.Sleep(5 * time.Second)
				write(t, w, 2, "next")
				if got := groups(t, anonymous); !slices.Equal(got, []string{"next"}) {
					t.Errorf("then the anonymous viewer gets %q, want the next group", got)
				}
			})
		})
	}
}
