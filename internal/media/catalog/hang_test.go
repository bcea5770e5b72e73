package catalog

import (
	"slices"
	"strings"
	"testing"
)

func TestSelectableRenditions(t *testing.T) {
	for _, tt := range []struct {
		name, root, audio string
		want              string // ID/track of each
		tooNew            bool
	}{
		{name: "track", audio: `"a":{"version":4,"track":"a.2"},"b":{}`, want: "a/a.2 b/b"},
		{name: "disabled", audio: `"a":{"enabled":false},"b":{"enabled":true}`, want: "b/b"},
		{name: "disabled in a replay", root: `"replay":{},`, audio: `"a":{"enabled":false}`, want: "a/a"},
		{name: "later entry", audio: `"a":{"version":6},"b":{"version":5}`, want: "b/b", tooNew: true},
		{name: "later catalog", root: `"version":6,`, audio: `"a":{}`, tooNew: true},
		{name: "finished", audio: `"a":{"version":5,"start":0,"end":9000},"b":{}`, want: "b/b"},
		{name: "all finished", audio: `"a":{"end":1000},"b":{"end":8990},"c":{"end":432000,"timescale":48000}`, want: "b/b c/c"},
		{name: "preferred", audio: `"a":{"autoselect":false,"preference":9},"b":{"preference":-1},"c":{},"d":{"preference":1}`, want: "d/d c/c b/b a/a"},
	} {
		d := Documents{Hang: []byte(`{` + tt.root + `"audio":{"renditions":{` + tt.audio + `}}}`)}
		var got []string
		for _, r := range d.Renditions() {
			got = append(got, r.Key+"/"+r.Name)
		}
		if strings.Join(got, " ") != tt.want || (d.TooNew() != nil) != tt.tooNew {
			t.Errorf("%s: %q and %v, want %q", tt.name, got, d.TooNew(), tt.want)
		}
	}
}

// An archive records by Entries and References. Both go by the names of tracks, and MSF's entry joins hang's by that name.
func TestEntriesHaveTheNamesOfTracks(t *testing.T) {
	d := Documents{
		Hang: []byte(`{"video":{"renditions":{"v":{"track":"v.2","enabled":false,"displayAspectWidth":2,"displayAspectHeight":1},
			"far":{"broadcast":"x","track":"v.3"},"later":{"version":6,"track":"v.4"}}}}`),
		MSF: []byte(`{"tracks":[{"name":"v.2","width":64}]}`),
	}
	if all := d.Entries(); len(all) != 1 || all[0].Name != "v.2" || all[0].Kind != Video || all[0].MSF == nil || d.DisplayAspect("v") != 2 {
		t.Errorf("Entries() = %+v, want the video v.2 from both catalogs", all)
	}
	if got := d.References(); !slices.Equal(got, []string{"v.2"}) {
		t.Errorf("References() = %q, want v.2", got)
	}
	if far := d.External(); len(far) != 1 || far[0].Name != "v.3" {
		t.Errorf("External() = %+v, want v.3", far)
	}
}

func TestLanguageInBothSpellings(t *testing.T) {
	for _, entry := range []string{`{"lang":"de"}`, `{"language":"de"}`} {
		if got := (Entry{Hang: []byte(entry)}).Rendition().Language; got != "de" {
			t.Errorf("%s has the language %q", entry, got)
		}
	}
}
