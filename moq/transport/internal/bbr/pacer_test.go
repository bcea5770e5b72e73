package bbr

import (
	"testing"
	"time"
)

// TestPacerAllowsWhenItSaid: a connection that wakes at the time that the pacer has named can send. Otherwise it would spin until
// the clock moves on, which a simulated clock never does.
func TestPacerAllowsWhenItSaid(t *testing.T) {
	for _, rate := range []float64{3e3, 6e4, 7.5e5, 1.2e6, 2.4e6, 1e7, 1.25e8} {
		for budget := range 1200 {
			p := pacer{packet: 1200, rate: rate, budget: float64(budget), last: time.Second}
			if at := p.next(); !p.allows(at) {
				t.Fatalf("%+v names %v, and then has %v of %v bytes", p, at, p.tokens(at), p.batch())
			}
		}
	}
}
