package simscript

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

func mustParse(t *testing.T, text string) Script {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestParse(t *testing.T) {
	s := mustParse(t, "# one; two\nlink  a-b ms=5 cost=0;; set tracks=chat\n1.50 cut a-b for=0.25 # three")
	if got, want := s.String(), "link a-b cost=0 ms=5; set tracks=chat; 1.5 cut a-b for=0.25"; got != want {
		t.Errorf("parsed %q, want %q", got, want)
	}
	if cost, lasts := s[0].Int("cost", 1), s[2].Duration("for", 0); cost != 0 || lasts != 250*time.Millisecond {
		t.Errorf("cost %d and duration %v, want 0 and 250ms", cost, lasts)
	}
	if got, want := s.Tracks(), []string{Video, Catalog, Chat}; !slices.Equal(got, want) {
		t.Errorf("tracks %v, want %v", got, want)
	}
}

func TestParseRejects(t *testing.T) {
	for _, step := range []string{
		"5", "cut a-b", "1 link c-d", "1 snip a-b", "1 cut a-c", "1 cut a", "1 kill x", "1 view", "1 dump a",
		"1 cut a-b fro=1", "1 cut a-b for=-1", "1 write subtitles", "link a-a", "link b-a",
		"set gap=", "set fps=0", "set quick=yes", "set proto=smtp", "set tracks=v", "1 killapi", "link c-a ondemand=1",
	} {
		if _, err := Parse("link a-b; link b-c;" + step); err == nil {
			t.Errorf("%q is accepted", step)
		}
	}
}

func TestRandomIsRepeatableAndHasAllFaults(t *testing.T) {
	unused := maps.Clone(verbs)
	for seed := range uint64(200) {
		s := Random(seed)
		if again := mustParse(t, Random(seed).String()); again.String() != s.String() {
			t.Fatalf("seed %d gives %v, then %v", seed, s, again)
		}
		for _, step := range slices.Concat(s, mustParse(t, RandomLoad(seed).String()), mustParse(t, RandomTrees(seed).String()), RandomFleet(seed)) {
			delete(unused, step.Verb)
		}
	}
	got, want := slices.Sorted(maps.Keys(unused)), []string{"audit", "dump", "expect", "idle", "write"}
	if !slices.Equal(got, want) {
		t.Errorf("unused verbs are %v, want %v", got, want)
	}
}

func TestShrink(t *testing.T) {
	s := mustParse(t, "set api=1; link a-b cost=5 ms=2; link b-c; 0 pub a; 1 view c; 3 cut a-b for=2; 4 kill c")
	got := Shrink(s, func(s Script) bool {
		text := mustParse(t, s.String()).String()
		return strings.Contains(text, "cut") && strings.Contains(text, "cost=5")
	})
	if want := "link a-b cost=5; 3 cut a-b for=2"; got.String() != want {
		t.Errorf("shrunk to %q, want %q", got, want)
	}
}

// Without trees there are no links on demand, and so no relays that have only those.
func TestShrinkKeepsScriptsValid(t *testing.T) {
	s := mustParse(t, "set trees=1; link a-b ondemand=1; 1 view b")
	got := Shrink(s, func(s Script) bool { return strings.Contains(mustParse(t, s.String()).String(), "view") })
	if len(got.Steps("link")) != 1 {
		t.Errorf("shrunk to %q, want a link for the viewer's relay", got)
	}
}
