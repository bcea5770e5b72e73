package bench

import (
	"os"
	"testing"
)

// TestManyBroadcasts: each broadcast is delivered once, and both relays are measured.
func TestManyBroadcasts(t *testing.T) {
	t.Parallel()
	cfg := fanoutConfig(urlOf("https", serve(t)))
	cfg.Load.Broadcasts, cfg.IngestPID = 12, os.Getpid()
	r, err := Fanout(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if r.Expected != 240 || r.Delivered != 240 || r.Groups != (Groups{Expected: 48, Whole: 48}) {
		t.Errorf("%d of %d frames, groups %+v; want all of 240 and 48", r.Delivered, r.Expected, r.Groups)
	}
	if r.Relay.Threads < 2*r.Self.Threads {
		t.Errorf("%d threads in two relays of %d each", r.Relay.Threads, r.Self.Threads)
	}
	if cfg.Load.Broadcasts = 13; cfg.Check() == nil {
		t.Error("13 broadcasts are shared among 4 viewers")
	}
}
