package catalog

import (
	"fmt"
	"slices"
	"testing"
)

func TestDataTracks(t *testing.T) {
	want := []DataTrack{{"bids", ""}, {"events", "x"}}
	tracks := []Object{want[0].MSF(nil), want[1].MSF([]string{"v"}), {"name": Encode("other")}}
	msf := Encode(map[string]any{"tracks": tracks})
	hang := Encode(map[string]any{DataField: HangData(want)})
	odd := `{"video":{"renditions":{"v":{}}},"dataTracks":{"v":{},"catalog":{},"":{},"n":1,"bids":{"eventType":1}}}`
	for _, d := range []Documents{{Hang: hang}, {MSF: msf}, {hang, msf}, {[]byte(odd), msf}} {
		if got := d.DataTracks(); !slices.Equal(got, want) {
			t.Errorf("%s and %s list %v, want %v", d.Hang, d.MSF, got, want)
		}
	}
	var many []DataTrack
	for i := range 2 * MaxDataTracks {
		many = append(many, DataTrack{Name: fmt.Sprint(i)})
	}
	hang = Encode(map[string]any{DataField: HangData(many)})
	if got := (Documents{Hang: hang}).DataTracks(); len(got) != MaxDataTracks {
		t.Errorf("%d data tracks are read, want %d", len(got), MaxDataTracks)
	}
}
