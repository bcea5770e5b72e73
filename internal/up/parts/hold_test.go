package parts

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func TestRequestsOutlastARestart(t *testing.T) {
	const stopAt = time.Second
	for _, tt := range []struct {
		name, method     string
		sentAt, outage   time.Duration
		planned          bool
		wantStatus       int
		wantAnswerWithin time.Duration
	}{
		{"blocked when the part stops", "GET", 0, time.Second, true, 200, 2 * time.Second},
		{"sent meanwhile", "POST", 1500 * time.Millisecond, time.Second, true, 200, 2 * time.Second},
		{"a change is never sent twice", "POST", 0, time.Second, true, 503, stopAt},
		{"a crash", "GET", 0, time.Second, false, 503, stopAt},
		{"the part does not return", "GET", 2 * time.Second, time.Hour, true, 503, 2*time.Second + maxHold},
	} {
		synctest.Test(t, func(t *testing.T) {
			var holds Holds
			start := time.Now()
			stopping := make(chan struct{})
			handler := holds.Guard("hls", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				if <-stopping; time.Since(start) < stopAt+tt.outage {
					w.Header().Set("Retry-After", "1")
					http.Error(w, "down", http.StatusServiceUnavailable)
					return
				}
				_, _ = io.WriteString(w, "playlist")
			}))
			time.AfterFunc(stopAt, func() {
				if tt.planned {
					time.AfterFunc(tt.outage, holds.Begin("hls"))
				}
				close(stopping)
			})
			time.Sleep(tt.sentAt)
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, httptest.NewRequest(tt.method, "/", nil))
			if w.Code != tt.wantStatus || time.Since(start) != tt.wantAnswerWithin {
				t.Errorf("%s: %d after %v, want %d after %v", tt.name, w.Code, time.Since(start), tt.wantStatus, tt.wantAnswerWithin)
			}
			if w.Code == 200 && (w.Body.String() != "playlist" || w.Header().Get("Retry-After") != "") {
				t.Errorf("%s: the answer has traces of the first attempt: %v %q", tt.name, w.Header(), w.Body)
			}
		})
	}
}
