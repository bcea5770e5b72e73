package server

import (
	"testing"
	"time"
)

func TestFailingDiskIsReported(t *testing.T) {
	var w diskWatch
	for _, c := range []struct {
		second int64
		errors uint64
		ready  bool
	}{{0, 0, true}, {2, 1, false}, {6, 1, false}, {8, 1, true}, {10, 2, false}} {
		if err := w.check(time.Unix(c.second, 0), c.errors); (err == nil) != c.ready {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
