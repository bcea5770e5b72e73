package client_test

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// A burst passes the track's maximum age while a reader with a longer one is busy. The reader skips it at once, and
// does not ask for one message after the other.
func TestMessagesThatExpireForTheTrack(t *testing.T) {
	inSite(t, protocol.Finished, func(t *testing.T, s *site) {
		m, url := &messageRun{site: s}, s.relays[0].url
		a := m.publish(url, "alice", 1, 1, s.options(client.Options{MaxAge: fleeting}))
		m.write(a, 1, 0)
		const burst, last = 100, 102
		var freed time.Time
		opts := s.options(client.Options{MaxAge: lasting})
		for f, err := range client.Subscribe(within(t, time.Minute), url, "alice", "0", opts) {
			switch {
			case err != nil:
				t.Fatal(err)
			case f.Group == 0:
				m.write(a, burst, 0)
				time.Sleep(time.Second)
			case f.Group == 1: // the others wait in the reader
				m.write(a, 1, 0)
				time.Sleep(2 * fleeting)
				m.write(a, 1, 0)
				time.Sleep(time.Second)
				freed = time.Now()
			case f.Group == last:
				if late := time.Since(freed); late != 0 {
					t.Errorf("the last message is %v late", late)
				}
				return
			}
		}
		t.Error("the track has ended")
	})
}
