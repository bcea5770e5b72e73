package parts

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func TestAskAgain(t *testing.T) {
	for name, tc := range map[string]struct {
		url            string
		begins         time.Duration // the response; the front leaves after a second
		status         int
		location, body string
	}{
		"waiting":      {"/hls/a/media.m3u8?_HLS_msn=7", time.Minute, http.StatusTemporaryRedirect, "./media.m3u8?_HLS_msn=7", ""},
		"begun":        {"/hls/a/7.m4s", 0, http.StatusOK, "", "whole"},
		"another path": {"/v1/streams", time.Minute, http.StatusOK, "", "whole"},
	} {
		synctest.Test(t, func(t *testing.T) {
			leaving, leave := context.WithTimeout(t.Context(), time.Second)
			defer leave()
			slow := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				select {
				case <-r.Context().Done():
					refuse(w, r, "down")
					return
				case <-time.After(tc.begins):
				}
				w.WriteHeader(http.StatusOK)
				time.Sleep(time.Minute)
				if r.Context().Err() == nil {
					_, _ = io.WriteString(w, "whole")
				}
			})
			w := httptest.NewRecorder()
			AskAgain(leaving, "/hls/", slow).ServeHTTP(w, httptest.NewRequest(http.MethodGet, tc.url, nil))
			if got := w.Header().Get("Location"); w.Code != tc.status || got != tc.location || w.Body.String() != tc.body {
				t.Errorf("%s: status %d, location %q, body %q", name, w.Code, got, w.Body)
			}
			if closes := w.Header().Get("Connection") == "close"; closes != (tc.location != "") {
				t.Errorf("%s: the connection is closed: %v", name, closes)
			}
		})
	}
}
