package store

import "testing"

func TestTrackStaysNumberedByTime(t *testing.T) {
	dir, timed := t.TempDir(), info
	timed.NumberedByTime = true
	s, _ := open(t, dir, Options{})
	must[*Writer](t)(must[*Run](t)(s.Begin("cam", "run")).Record("video", timed))
	check(t, s.Close())
	s, _ = open(t, dir, Options{})
	if got := must[*Run](t)(s.Begin("cam", "run")).Track("video").Info; got != timed {
		t.Errorf("after a restart the track has %+v", got)
	}
}
