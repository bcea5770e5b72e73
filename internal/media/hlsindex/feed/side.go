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
	reader := moq.Reader{Hidden: true}
	w := origin.Watch(path, reader)
	defer w.Close()
	announced := func() *moq.Broadcast {
		b, suffix, err := origin.Find(path, reader)
		if err != nil || suffix != "" { // with a suffix, the publisher of a parent would answer
			return nil
		}
		return b
	}
	for ctx.Err() == nil {
		s := Source{Broadcast: announced()}
		current, stop := context.WithCancel(ctx)
		var reading sync.WaitGroup
		reading.Go(func() { read(current, s) })
		var err error
		for err == nil && announced() == s.Broadcast {
			_, err = w.Wait(ctx)
		}
		stop()
		if reading.Wait(); err != nil {
			return
		}
	}
}
