package cmaf

import "testing"

func TestTurnedSegment(t *testing.T) {
	const minusOne = 0xffff_0000
	init := Init{ID: 1, Video: true, Timescale: 1000, Entry: VideoEntry("vp09", 64, 36, nil)}
	parsed, err := ParseInit(init.TurnedSegment(Matrix{0, one, 0, minusOne, 0, 0, 720 * one, 0, 1 << 30}))
	if err != nil {
		t.Fatal(err)
	}
	want := Placement{Matrix: Matrix{0, one, 0, minusOne, 0, 0, 0, 0, 1 << 30}, Width: 64 * one, Height: 36 * one}
	if got := parsed.Header().Placement; got != want {
		t.Errorf("the track is placed as %+v, want %+v", got, want)
	}
}
