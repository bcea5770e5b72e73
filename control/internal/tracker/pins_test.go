package tracker

import (
	"crypto/sha256"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// TestPinsKnowWhatRelaysShow: checks from outside accept the certificates that agents report, and no others.
func TestPinsKnowWhatRelaysShow(t *testing.T) {
	first := strings.Repeat("ab", 32)
	p := Pins{Configured: []string{first}}
	p.Record(heartbeat.Beat{Node: "n", RelayCertSHA256: strings.Repeat("00", 32)})
	if !p.Knows([sha256.Size]byte{}) || p.Knows([sha256.Size]byte{1}) {
		t.Error("checks from outside do not take the certificates that relays show, or take any")
	}
	if got := p.Of(); got != first {
		t.Errorf("hashes for nobody: %s", got)
	}
}
