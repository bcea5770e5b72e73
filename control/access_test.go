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

// TestLimitIsAnswered: a client over its limit is told when to retry. Health checks are not limited.
func TestLimitIsAnswered(t *testing.T) {
	cfg := settings(t)
	cfg.CallsPerAddress = 0.1
	i := start(t, cfg)
	i.call("GET", "/v1/status", "", "").want(404)
	if a := i.call("GET", "/v1/status", "", "").want(429); a.header.Get("Retry-After") == "" {
		t.Error("429 without Retry-After")
	}
	i.call("GET", "/status", "", "").want(429)
	i.call("GET", "/health", "", "").want(200)
	i.call("GET", "/v1/accounts", testOperator, "").want(200)
}
