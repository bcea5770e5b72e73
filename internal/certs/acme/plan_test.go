package acme

import (
	"crypto/tls"
	"crypto/x509"
	"testing"
	"time"
)

var noon = time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)

const day = 24 * time.Hour

// valid is a certificate that is valid from a time on.
func valid(from time.Time, life time.Duration) *tls.Certificate {
	return &tls.Certificate{Leaf: &x509.Certificate{NotBefore: from, NotAfter: from.Add(life)}}
}

func TestRenewal(t *testing.T) {
	var h held
	if !h.due(noon) {
		t.Error("nothing is asked for a name without a certificate")
	}
	h.has(valid(noon, 90*day), noon)
	if h.due(noon.Add(60*day-time.Second)) || !h.due(noon.Add(60*day)) {
		t.Errorf("90 days are renewed at %v, want after 60", h.renew)
	}
	h.suggested(noon.Add(10*day), noon.Add(11*day), noon.Add(day))
	if h.due(noon.Add(11*day-time.Second)) || !h.due(noon.Add(11*day)) {
		t.Errorf("renewed at %v, want when the authority suggests", h.renew)
	}
	h.suggested(noon.Add(10*day), noon.Add(12*day), noon.Add(2*day))
	if !h.renew.Equal(noon.Add(11 * day)) {
		t.Error("another time is drawn from the same window")
	}
	h.suggested(noon.Add(100*day), noon.Add(101*day), noon.Add(3*day))
	if !h.renew.Equal(noon.Add(81 * day)) {
		t.Errorf("renewed at %v, want before it expires whatever the authority suggests", h.renew)
	}
}

// By a clock that is a year ahead, each new certificate has expired. It is not replaced all the time.
func TestClockIsOff(t *testing.T) {
	var h held
	asked := 0
	for now := noon.Add(365 * day); now.Before(noon.Add(372 * day)); now = now.Add(time.Minute) {
		if h.due(now) {
			asked++
			h.has(valid(noon, 90*day), now)
		}
	}
	if asked > 4 {
		t.Errorf("%d certificates in a week, want 4 at most", asked)
	}
}

// The limits hold while the authority keeps saying no, and when the program is started again each minute.
func TestRefusalsAreFew(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		var times []time.Time
		h := &held{}
		for now := noon; now.Before(noon.Add(day)); now = now.Add(time.Minute) {
			if restarts {
				h = &held{}
				h.refusedBefore(times)
			}
			if h.due(now) {
				times = append(times, now)
				h.fail(now, true)
			}
		}
		for i, at := range times {
			if i >= mostRefused && at.Sub(times[i-mostRefused]) < time.Hour {
				t.Errorf("restarts %v: more than %d attempts in an hour: %v", restarts, mostRefused, times)
				break
			}
		}
		if len(times) < 4 {
			t.Errorf("restarts %v: only %d attempts in a day", restarts, len(times))
		}
	}
}

func TestUnreachableIsTriedSoon(t *testing.T) {
	h, now := &held{}, noon
	for range 20 {
		now = now.Add(h.fail(now, false))
	}
	if first := new(held).fail(noon, false); first != time.Second || now.Sub(noon) > 3*time.Hour || now.Sub(noon) < 90*time.Minute {
		t.Errorf("first after %v, 20 attempts in %v, want a second and about two hours", first, now.Sub(noon))
	}
}
