package cluster_test

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestDrainsGoWrong: relays are stopped in the worst moment. While a leaving relay is the only way it serves, and the
// viewers lose nothing that comes within the time for which groups are kept.
func TestDrainsGoWrong(t *testing.T) {
	testtool.Slow(t)
	const notice = 8 * time.Second // between GOAWAY and the end of the process
	diamond := []string{"b-a", "d-b", "c-a", "d-c:5"}
	tests := map[string]struct {
		links []string
		leave []string // at once
		cut   []string // just after
		heal  bool     // before they stop
		// dark is how long the viewer may have nothing: the time in which there is no way, and that to find one again
		dark time.Duration
	}{
		"the other way is cut":              {diamond, []string{"b"}, []string{"c-a"}, true, 500 * time.Millisecond},
		"the way to the leaving one is cut": {diamond, []string{"b"}, []string{"d-b"}, false, idle},
		"both ways leave":                   {diamond, []string{"b", "c"}, nil, false, 4 * time.Second},
		"the only way leaves":               {[]string{"b-a", "d-b"}, []string{"b"}, nil, false, 4 * time.Second},
		"the only way dials nobody":         {[]string{"a-b", "d-b"}, []string{"b"}, nil, false, 4 * time.Second},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			if tt.cut == nil {
				testtool.Slow(t)
			}
			inBubble(t, func(t *testing.T) {
				m := simmesh.New(t, latency, tt.links...)
				p := m.Publish("a", cam)
				got := m.Subscribe("d", cam)
				time.Sleep(5 * time.Second)
				via(t, got, "b")
				for _, r := range tt.leave {
					m.Relay(r).Drain(nil)
				}
				time.Sleep(latency / 2)
				m.Cut(tt.cut...)
				time.Sleep(notice)
				if tt.heal {
					m.Heal()
					time.Sleep(idle)
				}
				for _, r := range tt.leave {
					m.Relay(r).Stop()
				}
				time.Sleep(time.Second)
				for _, r := range tt.leave {
					m.Relay(r).Restart(0)
				}
				m.Heal()
				time.Sleep(20 * time.Second)
				within(t, got, p, tt.dark)
				sent := p.Pause()
				time.Sleep(2 * time.Second)
				if tally := got.Tally(p); tally.Last+1 != sent || len(tally.Missing) > 0 {
					t.Errorf("the viewer got %+v of %d groups, want all", tally, sent)
				}
			})
		})
	}
}
