package demo

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
)

// The page changes the price within its range; another site's page cannot.
func TestPageSetsThePrice(t *testing.T) {
	ocean, saved := [2]string{"eu", "us"}, 3
	tariff := &Tariff{Adjustable: ocean, Prices: Prices{ocean: saved}, Save: func(p Prices) error {
		if p[ocean] == 13 {
			return errors.New("the disk is full")
		}
		saved = p[ocean]
		return nil
	}}
	h, err := Page{Mesh: &Mesh{Tariff: tariff}}.Handler()
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		site, cents  string
		status, want int
	}{
		{"cross-site", "9", http.StatusForbidden, 3},
		{"same-origin", "0", http.StatusBadRequest, 3},
		{"same-origin", "16", http.StatusBadRequest, 3},
		{"same-origin", "NaN", http.StatusBadRequest, 3},
		{"same-origin", "13", http.StatusInternalServerError, 3},
		{"same-origin", "15", http.StatusNoContent, 15},
	} {
		req, res := httptest.NewRequest("POST", "/price/"+tc.cents, nil), httptest.NewRecorder()
		req.Header.Set("Sec-Fetch-Site", tc.site)
		h.ServeHTTP(res, req)
		var shown meshState
		tariff.addPrices(&shown)
		if res.Code != tc.status || saved != tc.want || shown.Price.Cents != tc.want {
			t.Errorf("%+v: status %d, saved %d, shown %d", tc, res.Code, saved, shown.Price.Cents)
		}
	}
}
