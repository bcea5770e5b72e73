package control

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// TestHashesFollowTheRelays: browsers get the fingerprint of a certificate that a relay has generated later.
func TestHashesFollowTheRelays(t *testing.T) {
	first, east, west, origin := strings.Repeat("ab", 32), strings.Repeat("01", 32), strings.Repeat("02", 32), strings.Repeat("03", 32)
	for _, configured := range [][]string{{first}, nil} {
		cfg := fleetSettings(t)
		cfg.RelayCertSHA256 = configured
		i := start(t, cfg)
		i.beatAll(1)
		for node, sum := range map[string]string{"east-edge1": east, "west-edge1": west, "east-origin": origin, "west-origin": "no hash"} {
			i.beat(heartbeat.Beat{Node: node, Seq: 2, RelayCertSHA256: sum})
		}
		_, key := i.account()
		stream := i.stream(key, `{"namespace":"demo/cam","public":true}`)
		viewer, publisher := first+","+east+","+west, first+","+origin
		if configured == nil { // these certificates need no fingerprint
			viewer, publisher = "", ""
		}
		if got := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200)).RelayCertSHA256; got != viewer {
			t.Errorf("with %v configured a viewer is told %q, want %q", configured, got, viewer)
		}
		got := read[map[string]any](i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+stream+`"}`).want(200))["relay_cert_sha256"]
		if got == nil {
			got = ""
		}
		if got != publisher {
			t.Errorf("with %v configured a publisher is told %q, want %q", configured, got, publisher)
		}
	}
}
