package fetchrange

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
)

// fillingArchive also fetches a single group into the cache, which the test then writes.
type fillingArchive struct {
	*archive
	group chan *moq.GroupWriter
}

func (a fillingArchive) Fetch(_ moq.TrackKey, g *moq.GroupWriter, _ uint64, _ uint8) func() {
	a.group <- g
	return func() {}
}

// loseGroupInAnObject fetches group 0 through the cache, which drops it with cause after some bytes of its first object.
func loseGroupInAnObject(t *testing.T, a *archive, first ingress.ObjectHeader, sent int, cause error) (*viewer, error) {
	source := fillingArchive{a, make(chan *moq.GroupWriter, 1)}
	b := moq.NewBroadcast(moq.NewCache(0), source)
	live, err := b.Hold(moq.TrackKey{})
	if err != nil {
		t.Fatal(err)
	}
	defer live.Drop()
	v := &viewer{resume: make(chan struct{}), result: make(chan error)}
	close(v.resume)
	f := Fetch{Request: Request{To: Location{0, Last}}, Sink: v, Timeout: time.Minute}
	go func() { v.result <- f.Serve(t.Context(), b, moq.TrackKey{}) }()
	g := <-source.group
	if err := g.BeginObject(0, first.Size, first.Object); err != nil {
		t.Fatal(err)
	}
	if _, err := g.Write(make([]byte, sent)); err != nil {
		t.Fatal(err)
	}
	g.Flush()
	synctest.Wait()
	if len(v.objects) != 1 || v.bytes != sent {
		t.Fatalf("the viewer has %d bytes of %v, want %d of one object", v.bytes, v.objects, sent)
	}
	g.Abort(cause)
	return v, <-v.result
}

func TestGroupLeavesTheCacheInTheMiddleOfAnObject(t *testing.T) {
	const size = 3 * pieceBytes
	for _, cause := range []error{moq.ErrGroupTooLarge, moq.ErrExpired} {
		for _, sent := range []int{0, 1, pieceBytes, size - 1} {
			synctest.Test(t, func(t *testing.T) {
				v, err := loseGroupInAnObject(t, &archive{t: t, objects: 2, size: size}, ingress.ObjectHeader{Size: size}, sent, cause)
				if err != nil || !slices.Equal(v.objects, []Location{{0, 0}, {0, 1}}) || v.bytes != 2*size {
					t.Errorf("%v after %d bytes: the fetch ends with %v, after %d bytes in %v", cause, sent, err, v.bytes, v.objects)
				}
			})
		}
	}
}

func TestBegunObjectIsNotContinuedWithAnother(t *testing.T) {
	for name, first := range map[string]ingress.ObjectHeader{
		"of another size": {Size: 2 * pieceBytes},
		"that is missing": {Size: pieceBytes, Object: moq.Object{ID: 2}},
	} {
		synctest.Test(t, func(t *testing.T) {
			v, err := loseGroupInAnObject(t, &archive{t: t, objects: 2, size: pieceBytes}, first, 1, moq.ErrExpired)
			if !errors.Is(err, ErrUnknown) || v.bytes != 1 {
				t.Errorf("an object %s: the fetch ends with %v after %d bytes", name, err, v.bytes)
			}
		})
	}
}
