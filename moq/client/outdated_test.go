package client_test

import (
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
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

// A reader of live media on a line with half the bitrate stays near the live edge, and fetches little.
func TestLiveReaderOnANarrowLine(t *testing.T) {
	const every, size, total, age = 100 * time.Millisecond, 10_000, 200, time.Second
	for _, frames := range []int{1, 20} {
		t.Run(fmt.Sprint(frames, " frames in a group"), func(t *testing.T) {
			inSite(t, protocol.Finished, func(t *testing.T, s *site) {
				url := s.relays[0].url
				p, err := client.Publish(s.ctx, url, "live", s.options(client.Options{}))
				if err != nil {
					t.Fatal(err)
				}
				track, began := p.Track("v"), time.Now()
				opts := s.options(client.Options{MaxAge: age})
				narrow, dial := s.net.Host("10.0.2.1:1", simlink.Line{}), opts.DialConfig()
				dial.Listen = func(string) (net.PacketConn, error) { return narrow, nil }
				opts.Relays = nil
				var got, delays atomic.Int64
				s.clients.Go(func() {
					for f, err := range client.Subscribe(s.ctx, url, "live", "v", opts.Over(dial)) {
						if err == nil {
							got.Add(1)
							delays.Add(int64(time.Since(began) - time.Duration(f.Timestamp)*time.Microsecond))
						}
					}
				})
				time.Sleep(time.Second)
				narrow.Set(simlink.Line{Rate: size * 10 / 2, Queue: size})
				for range total / frames {
					g, err := track.Group()
					if err != nil {
						t.Fatal(err)
					}
					for range frames {
						if _, err := g.Write(make([]byte, size)); err != nil {
							t.Fatal(err)
						}
						time.Sleep(every)
					}
					if err := g.Close(); err != nil {
						t.Fatal(err)
					}
				}
				mean := time.Duration(delays.Load() / max(got.Load(), 1))
				fetches := s.relays[0].up.Load().counters.Egress.Fetches.Load()
				if got.Load() < total/5 || mean > age*3/2 || fetches > total/4 {
					t.Errorf("%d of %d frames, %v late on average, %d fetches", got.Load(), total, mean, fetches)
				}
			})
		})
	}
}
