package presentation

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
)

// Many viewers of one segment cause one load. The cache keeps within its capacity, and keeps no failure.
func TestCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, x := NewCache(250), &Rendition{Of: &Base{Ctx: t.Context()}}
		var loads atomic.Int32
		get := func(sequence uint64, fail error) error {
			_, err := c.get(t.Context(), cacheKey{rendition: x, sequence: sequence}, 1, time.Minute, func() ([]parts.Part, error) {
				loads.Add(1)
				time.Sleep(time.Second)
				return []parts.Part{{Data: make([]byte, 100)}}, fail
			})
			return err
		}
		var viewers sync.WaitGroup
		for range 2 * maxLoads {
			viewers.Go(func() {
				if err := get(1, nil); err != nil {
					t.Error(err)
				}
			})
		}
		viewers.Wait()
		for _, step := range []struct {
			sequence uint64
			fail     error
			loads    int32
		}{{1, nil, 1}, {2, nil, 2}, {1, nil, 2}, {3, nil, 3}, {1, nil, 3}, {2, nil, 4}, {4, message.ErrLate, 5}, {4, nil, 6}} {
			if err := get(step.sequence, step.fail); !errors.Is(err, step.fail) || loads.Load() != step.loads || c.Size() > 250 {
				t.Fatalf("%+v: %v, %d loads, %d bytes", step, err, loads.Load(), c.Size())
			}
		}
		if c.Expire(time.Now().Add(2 * time.Minute)); c.Size() != 0 {
			t.Errorf("%d bytes after their time", c.Size())
		}
	})
}
