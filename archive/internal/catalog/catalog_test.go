package catalog

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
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
		got = append(got, name+":"+tracks[name].Kind+":"+string(Rendition(name, tracks[name]).Init))
	}
	if want := []string{"events::", "hd:video:init", "hd.hls::", "sound:audio:", "subtitles::", "timeline.z::"}; !slices.Equal(got, want) || Run(c) != "r1" {
		t.Errorf("run %q, tracks %q, want %q", Run(c), got, want)
	}
	if id := Run(store.Catalogs{Hang: []byte(`{"run":"../x"}`)}); id != "" {
		t.Errorf("the run is %q", id)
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
		doc, err := catalog.Apply(catalog.HangTrack, nil, 0, first, catalog.MaxSize)
		if err != nil {
			return
		}
		if patched, err := catalog.Apply(catalog.HangTrack, doc, 1, patch, catalog.MaxSize); err == nil {
			doc = patched
		}
		r := Replay{Run: "run", Ended: true, Catalogs: store.Catalogs{Hang: doc, MSF: doc}, Tracks: make(map[string]Track)}
		for name, format := range Tracks(r.Catalogs) {
			r.Tracks[name] = Track{Format: format}
			Rendition(name, format)
		}
		if !json.Valid(r.Hang()) || !json.Valid(r.MSF()) {
			t.Errorf("the replay has %s and %s", r.Hang(), r.MSF())
		}
	})
}
