package control

import (
	"strings"
	"testing"
)

// TestRefusedCredentials: a heartbeat with an outdated key is logged once, without the key.
func TestRefusedCredentials(t *testing.T) {
	i := start(t, fleetSettings(t))
	for range 3 {
		i.call("POST", "/v1/fleet/heartbeat", "rotated-out-0123456789", `{"node":"east-edge1","seq":1,"relay_ok":true}`).want(401)
	}
	log := i.log.String()
	if strings.Count(log, "credential refused") != 1 || !strings.Contains(log, "meter_key_file") || !strings.Contains(log, "127.0.0.1") || strings.Contains(log, "rotated-out") {
		t.Errorf("log:\n%s", log)
	}
}

// TestRefusedAgent: an agent with an unknown node id is logged, so that the operator finds the mistake.
func TestRefusedAgent(t *testing.T) {
	i := start(t, fleetSettings(t))
	for range 3 {
		if a := i.call("POST", "/v1/fleet/heartbeat", testMeter, `{"node":"west-edge9","seq":1,"relay_ok":true}`).want(400); !strings.Contains(a.body, "west-edge9") {
			t.Fatal(a.body)
		}
	}
	if got := i.log.Count(`agent refused" reason="node \"west-edge9\" is not in the fleet file"`); got != 1 {
		t.Errorf("the log tells %d times of an agent that no relay has", got)
	}
}
