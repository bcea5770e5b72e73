package fleet

import "testing"

func TestNearOriginWithoutSpareLinks(t *testing.T) {
	file := load(t, "near.json")
	file.NoSpareLinks = true
	if got := NewState(begin, file).OriginsNear("west").All; len(got) != 2 || got[0].ID != "west" || got[1].ID != "east" {
		t.Errorf("origins %v, want west and home", got)
	}
}

func TestJoinedOriginTakesNoPublishers(t *testing.T) {
	file := load(t, "near.json").With([]Joined{{ID: "guest", Region: "north", URL: "https://guest.example/"}})
	if got := NewState(begin, file).OriginsNear("north"); got.One.ID != "east" || got.Ignored == "" {
		t.Errorf("%+v, want home and a reason", got)
	}
}
