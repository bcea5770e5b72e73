package liveness

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

const ms = time.Millisecond

// link feeds a detector.
type link struct {
	Detector
	now time.Time
}

// until returns how many equal samples it takes to reach a verdict; -1 if 20 minutes do not.
func (l *link) until(want route.Health, s Sample) time.Duration {
	for took := Interval; took < 20*time.Minute; took += Interval {
		l.now = l.now.Add(Interval)
		if l.Take(l.now, s) == want {
			return took
		}
	}
	return -1
}

func TestSilence(t *testing.T) {
	for rtt, want := range map[time.Duration]time.Duration{0: 250 * ms, 40 * ms: 300 * ms, 300 * ms: 550 * ms} {
		var l link
		if got := l.until(route.Down, Sample{RTT: rtt}); got != want {
			t.Errorf("round trip %v: down after %v, want %v", rtt, got, want)
		}
	}
}

func TestDeafPeer(t *testing.T) {
	var l link
	if got := l.until(route.Down, Sample{Heard: true, Deaf: true, RTT: 40 * ms}); got != 450*ms {
		t.Errorf("down after %v, want 450ms", got)
	}
}

func TestReturnIsDamped(t *testing.T) {
	var l link
	for _, want := range []time.Duration{2 * time.Second, 8 * time.Second, 32 * time.Second, time.Minute, time.Minute} {
		l.until(route.Down, Sample{})
		if got := l.until(route.Healthy, Sample{Heard: true}); got != want {
			t.Errorf("trusted after %v, want %v", got, want)
		}
	}
	l.now = l.now.Add(forgetAfter)
	l.until(route.Down, Sample{})
	if got := l.until(route.Healthy, Sample{Heard: true}); got != 2*time.Second {
		t.Errorf("trusted after %v when earlier faults are long ago, want 2s", got)
	}
}

func TestOwnStallIsNoFault(t *testing.T) {
	var l link
	if got := l.Take(l.now.Add(time.Minute), Sample{}); got != route.Healthy {
		t.Errorf("%v after one long interval", got)
	}
}

// A round trip that has grown makes the link suspect, until it has become the normal one.
func TestDelay(t *testing.T) {
	var l link
	l.Take(l.now, Sample{Heard: true, RTT: 40 * ms})
	if got := l.until(route.Suspect, Sample{Heard: true, RTT: 290 * ms}); got != -1 {
		t.Errorf("suspect after %v at the limit", got)
	}
	l.Take(l.now, Sample{Heard: true, RTT: 40 * ms})
	slow := Sample{Heard: true, RTT: 840 * ms}
	if got := l.until(route.Suspect, slow); got != 250*ms {
		t.Errorf("suspect after %v, want 250ms", got)
	}
	if got := l.until(route.Healthy, slow); got < baselineEvery || got > 2*baselineEvery+calmShortest {
		t.Errorf("trusted after %v, want 5 to 10 minutes", got)
	}
}

// A full link that carries several broadcasts gets time to shed some of them.
func TestSharedLinkMayShed(t *testing.T) {
	for want, s := range map[time.Duration]Sample{
		sheddingTime:  {Heard: true, Shared: true, RTT: 840 * ms},
		overshootTime: {Heard: true, Shared: true, RTT: 40 * ms, Overdue: true, Missed: 5, Bytes: 60},
	} {
		var l link
		l.Take(l.now, Sample{Heard: true, RTT: 40 * ms})
		if got := l.until(route.Suspect, s); got != want || !l.Strained(s) {
			t.Errorf("%+v: suspect after %v, want %v and strain", s, got, want)
		}
	}
}

func TestStrainOfFlowControl(t *testing.T) {
	const bytesPerRoundTrip = 8000
	for window, want := range map[uint64]bool{0: false, 10_000: true, 100_000: false} {
		var d Detector
		s := Sample{Heard: true, RTT: 2 * Interval, Bytes: bytesPerRoundTrip / 2, Window: window}
		for range 2 * time.Second / Interval {
			d.Take(time.Time{}, s)
		}
		if got := d.Strained(s); got != want {
			t.Errorf("with a window of %d bytes: strained is %v, want %v", window, got, want)
		}
	}
}

func TestChokedLink(t *testing.T) {
	for name, c := range map[string]struct {
		sample Sample
		want   route.Health
	}{
		"only probes arrive":       {Sample{Heard: true, Overdue: true, Missed: 1, Bytes: 60}, route.Suspect},
		"the publisher pauses":     {Sample{Heard: true, Overdue: true, Bytes: 60}, route.Healthy},
		"other broadcasts flow":    {Sample{Heard: true, Overdue: true, Missed: 5, Bytes: 30_000}, route.Healthy},
		"small frames are on time": {Sample{Heard: true, Missed: 1, Bytes: 400}, route.Healthy},
	} {
		var d Detector
		for range time.Second / Interval {
			d.Take(time.Time{}, c.sample)
		}
		if d.Health() != c.want {
			t.Errorf("%s: %v, want %v", name, d.Health(), c.want)
		}
	}
}
