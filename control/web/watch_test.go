package web

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestWatchPageAndScripts(t *testing.T) {
	mux := http.NewServeMux()
	HandleWatch(mux, "<Live>")
	for path, want := range map[string]string{
		"/watch/st_abc": `stream="st_abc"`, "/play/bundle/moq-player.js": "moq-player", "/play/bundle/speaker.js": "registerProcessor",
		"/watch/%22x": "", "/play/bundle/none.js": "", "/play/bundle/..%2Fhome.html": "",
	} {
		w := httptest.NewRecorder()
		mux.ServeHTTP(w, httptest.NewRequest("GET", path, nil))
		if body := w.Body.String(); (w.Code == 404) != (want == "") || !strings.Contains(body, want) || strings.Contains(body, "<Live>") {
			t.Errorf("GET %s = %d %.200s, want %q", path, w.Code, body, want)
		}
		if w.Code == 200 && strings.HasSuffix(path, ".js") && w.Header().Get("Access-Control-Allow-Origin") != "*" {
			t.Errorf("other origins cannot load %s", path)
		}
	}
}
