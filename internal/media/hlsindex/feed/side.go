package feed

import (
	"context"
	"sync"

	"github.com/moqmesh/moqmesh/moq"
)

// followSide follows the announcement of a side path until ctx ends. It calls read at once, and again whenever the path
// has another publisher or none. The source is zero if there is none. The context of read ends when its source is
// outdated.
func followSide(ctx context.Context, origin *moq.Origin, path string, read func(context.Context, Source)) {
	w := origin.Watch(path, moq.Reader{Hidden: true})
	defer w.Close()
	for ctx.Err() == nil {
		s := Source{Broadcast: findSide(origin, path)}
		current, stop := context.WithCancel(ctx)
		var reading sync.WaitGroup
		reading.Go(func() { read(current, s) })
		var err error
		for err == nil && findSide(origin, path) == s.Broadcast {
			_, err = w.Wait(ctx)
		}
		stop()
		if reading.Wait(); err != nil {
			return
		}
	}
}

// findSide returns the broadcast that is announced at a side path, or nil.
func findSide(origin *moq.Origin, path string) *moq.Broadcast {
	b, suffix, err := origin.Find(path, moq.Reader{Hidden: true})
	if err != nil || suffix != "" { // with a suffix, the publisher of a parent would answer
		return nil
	}
	return b
}
