package fetchrange

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testheap"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
)

const (
	pieceBytes = 16 << 10
	liveGroup  = 100
)

// archive is a source whose groups all have the same number of objects of one size.
type archive struct {
	t             *testing.T
	objects, size uint64

	window         Window
	requests, open atomic.Int64
}

func (a *archive) Open(w *moq.TrackWriter) {
	w.SetProperties(moq.TrackProperties{Extended: true})
	if err := w.SetInfo(moq.DefaultTrackInfo); err != nil {
		a.t.Error(err)
	}
	g, err := w.Group(liveGroup)
	if err == nil {
		err = g.WriteFrame(moq.Frame{Payload: []byte("live")})
	}
	if err != nil {
		a.t.Error(err)
	}
}

func (a *archive) Fetch(_ moq.TrackKey, g *moq.GroupWriter, _ uint64, _ uint8) func() {
	g.Abort(moq.ErrNotFound)
	return func() {}
}

func (a *archive) Window() *Window { return &a.window }

func (a *archive) FetchRange(_ context.Context, _ moq.TrackKey, r Request, to Sink) error {
	a.requests.Add(1)
	a.open.Add(1)
	defer a.open.Add(-1)
	err := to.Accept(Answer{End: r.To})
	piece := make([]byte, pieceBytes)
	for n := r.From.Group*a.objects + r.From.ID; n/a.objects <= r.To.Group && err == nil; n++ {
		err = to.Begin(n/a.objects, ingress.ObjectHeader{Object: moq.Object{ID: n % a.objects}, Size: a.size})
		for left := a.size; left > 0 && err == nil; left -= pieceBytes {
			err = to.Write(piece)
		}
	}
	return err
}

// viewer is a sink that stalls after some bytes, until finish is called.
type viewer struct {
	stallAt int
	resume  chan struct{}
	result  chan error

	objects []Location
	bytes   int
}

func (v *viewer) Accept(Answer) error { return nil }
func (v *viewer) Flush() error        { return nil }

func (v *viewer) Begin(group uint64, h ingress.ObjectHeader) error {
	v.objects = append(v.objects, Location{group, h.ID})
	return nil
}

func (v *viewer) Write(p []byte) error {
	if v.bytes >= v.stallAt {
		<-v.resume
	}
	v.bytes += len(p)
	return nil
}

// stall fetches groups 0 and 1, and returns when nothing moves any more.
func stall(t *testing.T, b *moq.Broadcast, at int) *viewer {
	v := &viewer{stallAt: at, resume: make(chan struct{}), result: make(chan error)}
	f := Fetch{Request: Request{To: Location{1, Last}}, Sink: v, Timeout: time.Minute}
	go func() { v.result <- f.Serve(t.Context(), b, moq.TrackKey{}) }()
	synctest.Wait()
	return v
}

func (v *viewer) finish() error {
	close(v.resume)
	return <-v.result
}

func (a *archive) broadcast() *moq.Broadcast { return moq.NewBroadcast(moq.NewCache(0), a) }

func TestHeldRequestIsSuspendedAndResumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &archive{t: t, objects: 100, size: pieceBytes}
		v := stall(t, a.broadcast(), 0)
		synctest.Sleep(10*time.Second - time.Millisecond)
		if a.open.Load() != 1 || !a.window.held.Load() {
			t.Error("the request is not held back for 10 s")
		}
		synctest.Sleep(time.Millisecond)
		if a.open.Load() != 0 || a.window.held.Load() {
			t.Error("the request is still held back after 10 s")
		}
		if err := v.finish(); err != nil {
			t.Fatal(err)
		}
		var want []Location
		for n := range 2 * a.objects {
			want = append(want, Location{n / a.objects, n % a.objects})
		}
		if !slices.Equal(v.objects, want) || v.bytes != len(want)*pieceBytes {
			t.Errorf("the viewer gets %d bytes in %v, want each object once", v.bytes, v.objects)
		}
		if n := a.requests.Load(); n != 2 {
			t.Errorf("the source gets %d requests, want 2", n)
		}
	})
}

func TestQueuesOfASessionAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &archive{t: t, objects: 1, size: 24 << 20}
		b := a.broadcast()
		// The first is held back, two are suspended after an object, and there is no room for the object of the last.
		want := []error{nil, nil, nil, errFull}
		var viewers []*viewer
		for range want {
			viewers = append(viewers, stall(t, b, 0))
		}
		// The last viewer takes its first piece out of the queue before or after the bound is reached.
		if n := a.window.queued.Load(); n < 64<<20-2*pieceBytes || n > 64<<20+2*pieceBytes {
			t.Errorf("%d bytes are queued, want 64 MiB", n)
		}
		for i, v := range viewers {
			err := v.finish()
			if whole := v.bytes == 2*int(a.size); !errors.Is(err, want[i]) || whole != (err == nil) {
				t.Errorf("fetch %d ends with %v after %d bytes, want %v", i, err, v.bytes, want[i])
			}
		}
		if n := a.window.queued.Load(); n != 0 {
			t.Errorf("%d bytes stay queued", n)
		}
	})
}

func heapBytes() int64 { return int64(testheap.Retained().HeapAlloc) }

// A group that is being collected for the cache does not count there yet.
func TestStalledViewersDoNotPinAGroupEach(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &archive{t: t, objects: 48, size: 256 << 10}
		b := a.broadcast()
		live, err := b.Hold(moq.TrackKey{})
		if err != nil {
			t.Fatal(err)
		}
		defer live.Drop()
		before := heapBytes()
		var viewers []*viewer
		for range 8 {
			viewers = append(viewers, stall(t, b, 11<<20))
		}
		if grown := heapBytes() - before; grown > 64<<20 {
			t.Errorf("8 stalled viewers hold %d MiB", grown>>20)
		}
		for i, v := range viewers {
			if err := v.finish(); err != nil || v.bytes != 24<<20 {
				t.Errorf("fetch %d ends with %v after %d bytes", i, err, v.bytes)
			}
		}
		if n := a.window.collected.Load(); n != 0 {
			t.Errorf("%d bytes stay counted", n)
		}
		if !live.Has(0) {
			t.Error("the first group is not cached")
		}
	})
}
