package ops

import (
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
)

// TestMutexProfile: locks are recorded during a request, and not afterwards.
func TestMutexProfile(t *testing.T) {
	before, w := runtime.SetMutexProfileFraction(-1), httptest.NewRecorder()
	new(mutexProfile).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/debug/pprof/mutex?debug=1", nil))
	if !strings.Contains(w.Body.String(), "sampling period=1\n") {
		t.Errorf("the profile is %q", w.Body)
	}
	if after := runtime.SetMutexProfileFraction(-1); after != before {
		t.Errorf("the fraction was %d, and is %d", before, after)
	}
}
