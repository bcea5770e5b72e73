package mediacmd

import "testing"

func TestCutName(t *testing.T) {
	for link, want := range map[string][2]string{
		"http://r/b.hang":                 {"http://r/", "b.hang"},
		"https://r/room/b%20c.hang?jwt=t": {"https://r/room/?jwt=t", "b c.hang"},
		"https://r/#room/film?jwt=t":      {"https://r/?jwt=t", "room/film"},
		"https://r/?jwt=t#film.hang":      {"https://r/?jwt=t", "film.hang"},
		"https://r/room":                  {"https://r/room", ""},
		"https://r.hang":                  {"https://r.hang", ""},
		"unix:///run/a.hang":              {"unix:///run/a.hang", ""},
	} {
		if relay, name := CutName(link); [2]string{relay, name} != want {
			t.Errorf("%s: %q and %q, want %q", link, relay, name, want)
		}
	}
}
