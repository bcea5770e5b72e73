package fleet

import "testing"

func TestMembersAndTheFile(t *testing.T) {
	file := parseWithHub(t, `"prices_per_gb":{"currency":"EUR","viewers":8,"between_regions":2},`, "a")
	prices := NewStatedPrices(new(0.0), nil, nil)
	f := file.With([]Joined{
		{ID: "e", Region: "hub", URL: "https://e/", Prices: prices},
		{ID: "j", Region: "new", URL: "https://j/", Prices: prices},
	})
	if *f.ViewerPrice("hub") != 8 || *f.ViewerPrice("new") != 0 || *f.LinkPrice("j", "a") != 2 {
		t.Errorf("prices are %+v, want stated ones only for the new region's viewers", f.tariffs)
	}
	if f.IsTransit("hub") || !file.IsTransit("hub") {
		t.Errorf("transit with an edge: %v, and in the file: %v", f.IsTransit("hub"), file.IsTransit("hub"))
	}
}
