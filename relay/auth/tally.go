package auth

import (
	"errors"
	"sync/atomic"
)

// Tally counts what the service at auth.url was asked, and why leases ended. Make it with NewTally.
type Tally struct {
	calls map[[2]string]*atomic.Uint64
	ends  map[LeaseEnd]*atomic.Uint64
}

// NewTally starts all counts at zero.
func NewTally() *Tally {
	t := &Tally{calls: make(map[[2]string]*atomic.Uint64), ends: make(map[LeaseEnd]*atomic.Uint64)}
	for _, event := range []string{eventConnect, eventRevalidate, eventEnd} {
		for _, result := range []string{"granted", "refused", "invalid", "unavailable"} {
			if event != eventEnd || result == "granted" || result == "unavailable" {
				t.calls[[2]string{event, result}] = new(atomic.Uint64)
			}
		}
	}
	for _, why := range LeaseEnds {
		t.ends[why] = new(atomic.Uint64)
	}
	return t
}

func (t *Tally) called(event string, err error) {
	result := "unavailable"
	switch {
	case err == nil:
		result = "granted"
	case event == eventEnd:
	case errors.Is(err, errRefused):
		result = "refused"
	case errors.Is(err, errInvalid):
		result = "invalid"
	}
	t.calls[[2]string{event, result}].Add(1)
}

func (t *Tally) over(why LeaseEnd) { t.ends[why].Add(1) }

// EachCall calls f with the number of questions of each event that had each result.
func (t *Tally) EachCall(f func(event, result string, n uint64)) {
	for key, n := range t.calls {
		f(key[0], key[1], n.Load())
	}
}

// EachEnd calls f with the number of leases that ended for each reason.
func (t *Tally) EachEnd(f func(why string, n uint64)) {
	for why, n := range t.ends {
		f(string(why), n.Load())
	}
}
