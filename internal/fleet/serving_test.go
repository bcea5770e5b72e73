package fleet

import (
	"strings"
	"testing"
)

// Two origins alone have no spare link, and need none: the one that is left is the whole fleet.
func TestOneOfTwoOriginsServes(t *testing.T) {
	for lost, left := range map[string]string{"a": "b", "b": "a"} {
		s := &script{t: t}
		for _, line := range []string{"fleet twins.json", "start", "run 1m", "kill " + lost, "report " + left + " links=0", "run 2m"} {
			words := strings.Fields(line)
			s.run(words[0], words[1:])
		}
		viewers, publishers := s.sim.state.Serves(s.sim.now)
		if source := s.sim.state.Source().ID; !viewers || !publishers || source != left {
			t.Errorf("without %s: viewers %v, publishers %v at %s; alerts:\n%s", lost, viewers, publishers, source, &s.out)
		}
	}
}
