package catalog

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/archive/store"
)

const (
	hang = `{"run":"r1","video":{"renditions":{"hd":{"codec":"avc1","container":{"kind":"cmaf","init":"aW5pdA=="},"hls":{"track":"hd.hls"}},
		"borrowed":{"broadcast":"../other"}}},"text":{"renditions":{"subtitles":{}}},"archive":{"track":"timeline.z"}}`
	msf = `{"tracks":[{"name":"hd"},{"name":"sound","samplerate":48000,"packaging":"loc"},{"name":"events","role":"data"},7,{}]}`
)

func TestTracks(t *testing.T) {
	c := store.Catalogs{Hang: []byte(hang), MSF: []byte(msf)}
	tracks := Tracks(c)
	var got []string
	for _, name := range slices.Sorted(maps.Keys(tracks)) {
		got = append(got, name+":"+tracks[name].Kind+":"+string(Init(tracks[name])))
	}
	if want := []string{"events::", "hd:video:init", "hd.hls::", "sound:audio:", "subtitles::", "timeline.z::"}; !slices.Equal(got, want) || Run(c) != "r1" {
		t.Errorf("run %q, tracks %q, want %q", Run(c), got, want)
	}
	if id := Run(store.Catalogs{Hang: []byte(`{"run":"../x"}`)}); id != "" {
		t.Errorf("the run is %q", id)
	}
}

func TestApply(t *testing.T) {
	doc, err := Apply(nil, 0, []byte(`{ "a": {"b": 1, "c": 2}, "d": [1] }`))
	if err == nil {
		doc, err = Apply(doc, 1, []byte(`{"a":{"b":null,"e":{"f":null}},"d":"x"}`))
	}
	if want := `{"a":{"c":2,"e":{}},"d":"x"}`; string(doc) != want || err != nil {
		t.Errorf("got %s, %v; want %s", doc, err, want)
	}
	for _, frame := range []string{"", "null", "[]", "{", `{"a":"` + strings.Repeat("x", MaxSize) + `"}`} {
		if _, err := Apply(doc, 0, []byte(frame)); err == nil {
			t.Errorf("%.20q is taken for a catalog", frame)
		}
	}
}

func TestSameDecoder(t *testing.T) {
	format := func(rendition string) store.Format { return store.Format{Hang: []byte(rendition)} }
	if a := format(`{"codec":"a","bitrate":1}`); !SameDecoder(a, format(`{"bitrate":2,"codec":"a"}`)) || SameDecoder(a, format(`{"codec":"a","description":"00"}`)) {
		t.Error("want another decoder for another description, and not for another bitrate")
	}
}

func FuzzCatalogs(f *testing.F) {
	f.Add([]byte(hang), []byte(`{"video":null}`))
	f.Add([]byte(msf), []byte(`{"tracks":[null]}`))
	f.Fuzz(func(t *testing.T, first, patch []byte) {
		doc, err := Apply(nil, 0, first)
		if err != nil {
			return
		}
		if patched, err := Apply(doc, 1, patch); err == nil {
			doc = patched
		}
		r := Replay{Run: "run", Ended: true, Catalogs: store.Catalogs{Hang: doc, MSF: doc}, Tracks: make(map[string]Track)}
		for name, format := range Tracks(r.Catalogs) {
			r.Tracks[name] = Track{Format: format}
			Init(format)
		}
		if !json.Valid(r.Hang()) || !json.Valid(r.MSF()) {
			t.Errorf("the replay has %s and %s", r.Hang(), r.MSF())
		}
	})
}
