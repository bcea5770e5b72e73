package timeline

import (
	"slices"
	"testing"
	"time"
)

// Two runs take turns, each for a second.
func TestEarlierSpansAreInPages(t *testing.T) {
	all := Timeline{ID: "t", Newest: "b"}
	for n := range 250 {
		run := []string{"a", "b"}[n%2]
		all.Spans = append(all.Spans, Span{Number: n, Run: run, Source: run, Position: time.Duration(n) * time.Second})
	}
	doc, err := all.Encode("a")
	if err != nil {
		t.Fatal(err)
	}
	got, err := Parse(doc)
	if err != nil || len(got.Spans) != MaxSpans || !slices.Equal(got.Pages, []Page{{0, 0}, {1, 100 * time.Second}}) || len(got.Editions("a")) != 125 {
		t.Fatalf("%d spans, %d of its run, the pages %v: %v", len(got.Spans), len(got.Editions("a")), got.Pages, err)
	}
	for seconds, want := range map[time.Duration]int{0: 0, 99: 0, 100: 1, 149: 1, 150: -1} {
		page, ok := got.PageAt(seconds * time.Second)
		if named, valid := ParsePage(page.Track()); ok != (want >= 0) || ok && (!valid || named.Number != want) {
			t.Errorf("second %d is in %+v, %t", seconds, page, ok)
		}
	}
	for _, track := range []string{"7", Track, Track + ".-1", Track + ".01"} {
		if _, ok := ParsePage(track); ok {
			t.Errorf("%q is taken for a page", track)
		}
	}
}
