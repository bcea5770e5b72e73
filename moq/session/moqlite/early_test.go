package moqlite_test

import (
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/moqlite"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// A client can subscribe through Source before its goroutine has called Run.
func TestSubscribeBeforeRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		publisher, viewer := newSide(1), newSide(2)
		track := publisher.local(t, "v")
		near, far := newFakeConns()
		publisher.run(t, far, lite.V06, true)
		conf := viewer.conf
		conf.Version = lite.V06
		s, err := moqlite.Handshake(t.Context(), near, conf)
		if err != nil {
			t.Fatal(err)
		}
		sub, err := moq.NewBroadcast(moq.NewCache(0), s.Source(camera)).Subscribe(moq.TrackKey{Name: "v"}, moq.SubscribeOptions{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer sub.Close()
		synctest.Wait()
		go func() { _ = s.Run(t.Context(), viewer.access) }() // it ends with the test
		synctest.Wait()
		if d, _ := track.Demand(); d.Subscribers != 1 {
			t.Errorf("the publisher has %d subscribers, want 1", d.Subscribers)
		}
	})
}
