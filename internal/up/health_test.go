package up

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestFrontAnswersForAnAPIThatDoesNot(t *testing.T) {
	t.Parallel()
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Query().Get("region") {
		case "hangs":
			<-r.Context().Done()
		case "fails":
			http.Error(w, "no ingest works", http.StatusServiceUnavailable)
		default:
			_, _ = io.WriteString(w, "ok")
		}
	}))
	var outage string
	expect := func(region string, status int, body string) {
		t.Helper()
		w := httptest.NewRecorder()
		healthHandler(api.Listener.Addr().String(), region, outage).ServeHTTP(w, httptest.NewRequest("GET", healthPath, nil))
		if w.Code != status || w.Body.String() != body {
			t.Errorf("%s: %d %q, want %d %q", region, w.Code, w.Body, status, body)
		}
	}
	expect("works", 200, "ok")
	outage = stillStarting
	expect("works", 503, stillStarting)
	expect("fails", 503, "no ingest works\n")
	expect("hangs", 503, apiSilent)
	api.Close()
	expect("works", 503, apiSilent)
}
