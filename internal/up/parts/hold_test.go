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

func TestChecksOutlastTheRestartOfAnyPart(t *testing.T) {
	for _, tt := range []struct {
		name            string
		restart, outage time.Duration // both begin at once; restart 0 = there is none
		wantStatus      int
		wantAnswerAfter time.Duration
	}{
		{"nothing fails", time.Second, 0, 200, 0},
		{"the API hears late of the new process", time.Second, 2 * time.Second, 200, 2 * time.Second},
		{"a crash", 0, time.Second, 503, 0},
		{"the new process does not work", time.Second, time.Hour, 503, time.Second + reportTime},
		{"the part does not return", time.Hour, time.Hour, 503, maxHold},
	} {
		synctest.Test(t, func(t *testing.T) {
			var holds Holds
			holds.Guard("relay", nil) // a part that is never restarted
			start := time.Now()
			handler := holds.GuardCheck(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				if time.Since(start) < tt.outage {
					w.WriteHeader(http.StatusServiceUnavailable)
				}
				_, _ = io.WriteString(w, "answer")
			}))
			if tt.restart > 0 {
				time.AfterFunc(tt.restart, holds.Begin("hls"))
			}
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, httptest.NewRequest("GET", "/", nil))
			if w.Code != tt.wantStatus || w.Body.String() != "answer" || time.Since(start) != tt.wantAnswerAfter {
				t.Errorf("%s: %d %q after %v, want %d after %v", tt.name, w.Code, w.Body, time.Since(start), tt.wantStatus, tt.wantAnswerAfter)
			}
		})
	}
}
