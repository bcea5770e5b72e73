package peering

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/moq"
)

func TestCapacityIsLogged(t *testing.T) {
	for change, want := range map[moq.CapacityChange]string{
		{Capacity: 500, Full: true}: `level=WARN msg="link is full; broadcasts that do not fit take other routes if they can" capacity_bps=500`,
		{}:                          `level=INFO msg="link is no longer full"`,
		{Futile: true}:              `level=WARN msg="broadcasts lag, but moving some off the link has not helped`,
	} {
		var log testlog.Log
		p := Peer{Log: log.Logger()}
		p.reportCapacity(change)
		if !strings.Contains(log.String(), want) {
			t.Errorf("%+v is logged as %q, want %q", change, log.String(), want)
		}
	}
}
