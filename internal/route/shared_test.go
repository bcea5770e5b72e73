package route_test

import (
	"testing"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/internal/route"
)

func FuzzPublication(f *testing.F) {
	f.Add("room/.publication.a.1f", "audio")
	f.Add(".publication.a.1f.", "")
	f.Add("room/.publication.0a.1", "\xff/.")
	f.Fuzz(func(t *testing.T, path, track string) {
		if p, ok := route.ParsePublication(path); ok && p.Path() != path {
			t.Errorf("ParsePublication(%q) = %+v, whose path is %q", path, p, p.Path())
		}
		want := route.Publication{Namespace: "a/b", Relay: 7, Serial: 1 << 60, OneTrack: true, Track: track}
		if got, ok := route.ParsePublication(want.Path()); !ok || got != want || !utf8.ValidString(want.Path()) {
			t.Errorf("ParsePublication(%q) = %+v, want %+v", want.Path(), got, want)
		}
	})
}
