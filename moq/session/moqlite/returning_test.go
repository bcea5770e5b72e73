package moqlite_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/moqlite"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// cancelWatcher reports when a request is given up, before the session acts on that.
type cancelWatcher struct {
	*fakeConn
	cancelled func()
}

func (c cancelWatcher) OpenStream(ctx context.Context) (core.Stream, error) {
	s, err := c.fakeConn.OpenStream(ctx)
	if err != nil {
		c.cancelled()
		return nil, err
	}
	return watchedStream{s, c.cancelled}, nil
}

type watchedStream struct {
	core.Stream
	cancelled func()
}

func (s watchedStream) Stop(code core.StreamCode) {
	s.cancelled()
	s.Stream.Stop(code)
}

// The request for a track's info is cancelled when its last reader leaves. One who comes at that moment must not end with it.
func TestReaderComesAsTheLastOneLeaves(t *testing.T) {
	for name, noCredit := range map[string]bool{"waiting for the answer": false, "waiting for a stream": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				publisher, viewer := newSide(1), newSide(2)
				publisher.local(t, "v")
				near, far := newFakeConns()
				var (
					b    *moq.Broadcast
					next *moq.Track
				)
				hold := func() *moq.Track {
					track, err := b.Hold(moq.TrackKey{Name: "v"})
					if err != nil {
						panic(err)
					}
					return track
				}
				conf := viewer.conf
				conf.Version = lite.V06
				s, err := moqlite.Handshake(t.Context(), cancelWatcher{near, sync.OnceFunc(func() { next = hold() })}, conf)
				if err != nil {
					t.Fatal(err)
				}
				go func() { _ = s.Run(t.Context(), viewer.access) }() // it ends with the test
				synctest.Wait()
				near.change(func() { near.noBidi = noCredit })
				b = moq.NewBroadcast(moq.NewCache(0), s.Source(camera))
				first := hold()
				synctest.Wait()
				first.Drop()
				synctest.Wait()
				defer next.Drop()
				near.change(func() { near.noBidi = false })
				publisher.run(t, far, lite.V06, true)
				if _, err := next.Info(t.Context()); err != nil {
					t.Error(err)
				}
			})
		})
	}
}
