package simmesh

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/internal/test/simlink"
)

// longestRecovery bounds how long a connection suffers from a fault that is over. QUIC's retransmissions back off for
// as long as the fault lasts, until the idle timeout ends the connection.
const longestRecovery = 14 * time.Second

// faultyLine is a line with the faults that are in effect.
type faultyLine struct {
	delay     time.Duration
	apply     func(simlink.Line)
	faults    []*simscript.Step
	recovered time.Duration // when past faults have no more effect
}

func (f *faultyLine) clean(now time.Duration) bool { return len(f.faults) == 0 && now >= f.recovered }

// line combines the faults.
func (f *faultyLine) line() simlink.Line {
	line := simlink.Line{Delay: f.delay}
	for _, s := range f.faults {
		switch {
		case s.Verb == "narrow" || s.Has("rate"):
			line.Rate = s.Int("rate", 16_000) / 8
			line.Queue = max(line.Rate/5, 2500) // 200 ms, but more than one packet
		case s.Verb == "delay" || s.Verb == "busy":
			line.Delay += time.Duration(s.Int("ms", 400)) * time.Millisecond
		case s.Verb == "loss":
			line.Loss = max(line.Loss, float64(s.Int("percent", 20))/100)
		case s.Verb == "mtu":
			line.MTU = s.Int("bytes", 1300)
		case s.Verb == "deaf":
			line.Deaf = true
		case s.Verb == "mute":
			line.Mute = true
		default:
			line.Loss = 1
		}
	}
	return line
}

// impair adds a fault to lines, until repair is called.
func (j *judge) impair(s simscript.Step, lines ...*faultyLine) (repair func()) {
	began := j.now()
	j.lastFault = began
	for _, f := range lines {
		f.faults = append(f.faults, &s)
		f.apply(f.line())
	}
	return func() {
		now := j.now()
		j.lastRepair = now
		for _, f := range lines {
			f.faults = slices.DeleteFunc(f.faults, func(other *simscript.Step) bool { return other == &s })
			f.recovered = max(f.recovered, now+min(now-began+time.Second, longestRecovery))
			f.apply(f.line())
		}
	}
}
