package client

import (
	"testing"
	"time"
)

// beats runs a pulse on a session whose frames come every so often, 0 = never, and whose relay answers or not. It
// returns the number of probes, and when the relay was first called silent; 0 = never.
func beats(p *pulse, length, every time.Duration, answers bool) (probes int, silentAt time.Duration) {
	v := p.last
	v.subscribed, v.rtt = true, 40*time.Millisecond
	for at := beat; at <= length; at += beat {
		if every > 0 && at%every == 0 {
			v.payload++
			v.packets++
		}
		probe, silent := p.beat(v)
		if probe {
			probes++
		}
		if probe && answers {
			v.packets++
		}
		if silent && silentAt == 0 {
			silentAt = at
		}
	}
	return probes, silentAt
}

func TestPulse(t *testing.T) {
	var p pulse
	if probes, _ := beats(&p, time.Minute, beat, true); probes > 0 {
		t.Errorf("%d probes while frames flow", probes)
	}
	if probes, silent := beats(&p, time.Minute, 0, true); probes > 16 || silent > 0 {
		t.Errorf("the publisher pauses for a minute: %d probes, silent after %v", probes, silent)
	}
	if probes, _ := beats(&p, time.Minute, time.Second, true); probes > 0 {
		t.Errorf("%d probes for a track with a frame each second", probes)
	}
	beats(&p, time.Second, beat, true)
	if _, silent := beats(&p, time.Minute, 0, false); silent == 0 || silent > 750*time.Millisecond {
		t.Errorf("a dead relay is silent after %v", silent)
	}
	if probe, silent := p.beat(vitals{subscribed: true, payload: p.last.payload, packets: p.last.packets + 1}); probe || silent {
		t.Error("a relay that answers late stays silent")
	}
	for range 1000 {
		if probe, _ := p.beat(vitals{}); probe {
			t.Fatal("a session without a subscription is probed")
		}
	}
}
