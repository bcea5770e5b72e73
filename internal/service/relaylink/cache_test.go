package relaylink

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/moq"
)

func TestLossAtTheCeilingIsReported(t *testing.T) {
	var log testlog.Log
	l, err := New(t.Context(), Config{URLs: []string{"https://relay.example/"}}, Options{CacheCeiling: 100_000, Log: log.Logger()})
	if err != nil {
		t.Fatal(err)
	}
	b := moq.NewBroadcast(l.Origin.Cache(), nil)
	l.Origin.Publish("tn_x/cam", b)
	w, err := b.Create("video", moq.DefaultTrackInfo)
	if err == nil {
		err = w.WriteGroup(0, moq.Frame{Payload: make([]byte, 200_000)})
	}
	if err != nil || l.Dropped() != 1 || log.Count("scope=tn_x ") != 1 {
		t.Errorf("%d groups dropped, error %v, log:\n%s", l.Dropped(), err, log.String())
	}
}
