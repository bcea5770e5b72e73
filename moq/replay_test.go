package moq_test

import (
	"errors"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testreplay"
	"github.com/moqmesh/moqmesh/moq"
)

// In a full cache replays take an eighth from the oldest live groups, and no more.
func TestReplaysYieldInTheCache(t *testing.T) {
	const size = 10_000
	o := moq.NewOrigin(1, moq.NewCache(100*size))
	w, err := moq.NewBroadcast(o.Cache(), nil).Create("v", moq.TrackInfo{MaxAge: time.Hour, Timescale: 1000})
	for n := uint64(0); n < 200 && err == nil; n++ {
		err = w.WriteGroup(n, moq.Frame{Timestamp: n, Payload: make([]byte, size)})
	}
	if err != nil {
		t.Fatal(err)
	}
	before := len(w.Track().Sequences(0, 200))
	r := &testreplay.Recording{Newest: 1000, Size: size / 2}
	r.Publish(o)
	b, _, _ := o.Find(testreplay.Path, moq.Reader{})
	track, err := b.Hold(testreplay.Key)
	if err != nil {
		t.Fatal(err)
	}
	defer track.Drop()
	for n := range uint64(500) {
		f, err := track.Fetch(t.Context(), n, 0, 0)
		if err == nil {
			err = r.Check(t.Context(), &f.GroupReader)
			f.Close()
		}
		if err != nil {
			t.Fatalf("group %d: %v", n, err)
		}
	}
	if after := len(w.Track().Sequences(0, 200)); after < before*7/8-1 || o.Cache().Stats().Used > 100*size {
		t.Errorf("%d of %d live groups are left: %+v", after, before, o.Cache().Stats())
	}
}

// The publisher of a broadcast serves the paths below it, but not its replays.
func TestNoParentServesAReplay(t *testing.T) {
	o := moq.NewOrigin(1, moq.NewCache(0))
	for _, path := range []string{"", "cam", "other/.rewind"} {
		o.Publish(path, moq.NewBroadcast(o.Cache(), nil))
	}
	for path, served := range map[string]bool{"cam/hd": true, "cam/x.rewind/r": true, "other/.rewind/r.hang": true, "cam/.rewind/r.hang": false, ".rewind": false} {
		if _, _, err := o.Find(path, moq.Reader{}); errors.Is(err, moq.ErrUnroutable) == served {
			t.Errorf("%s: %v", path, err)
		}
	}
}
