package ingest

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
)

// TestExchange: a stream key becomes a place. The control API is asked again while it may be restarting, and not after a clear
// answer.
func TestExchange(t *testing.T) {
	const good = `{"url":"https://relay.example/acc_1","broadcast":"demo/cam","token":"jwt","expires_at":1800000000}`
	for name, tc := range map[string]struct {
		answers []int // status by call; the last one stays
		body    string
		want    error
		calls   int32
	}{
		"a key":                 {[]int{200}, good, nil, 1},
		"an API that restarts":  {[]int{503, 429, 200}, good, nil, 3},
		"an unknown key":        {[]int{401}, "", errKey, 1},
		"a suspended account":   {[]int{403}, `{"detail":"the account is suspended"}`, forbiddenError("the account is suspended"), 1},
		"another kind of API":   {[]int{404}, "", errAPI, 1},
		"an answer of no use":   {[]int{200}, "<html>", errAPI, 1},
		"a redirect":            {[]int{307}, "", errAPI, 1},
		"a wrong fingerprint":   {[]int{200}, `{"url":"https://relay.example/","broadcast":"a","relay_cert_sha256":"12"}`, errAPI, 1},
		"an answer without URL": {[]int{200}, `{"broadcast":"a"}`, errAPI, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var calls atomic.Int32
			api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				n := int(calls.Add(1))
				if body, _ := io.ReadAll(r.Body); r.Method != "POST" || r.URL.Path != "/api/v1/tokens/ingest" || r.Header.Get("Authorization") != "Bearer sk_1" || string(body) != "{}" {
					t.Errorf("%s %s with %q", r.Method, r.URL, body)
				}
				w.Header().Set("Location", "/elsewhere")
				w.WriteHeader(tc.answers[min(n, len(tc.answers))-1])
				io.WriteString(w, tc.body)
			}))
			defer api.Close()
			s, err := New(t.Context(), Config{API: api.URL + "/api/"}, new(testlog.Log).Logger())
			if err != nil {
				t.Fatal(err)
			}
			p, err := s.exchange(t.Context(), "sk_1")
			if !errors.Is(err, tc.want) || calls.Load() != tc.calls {
				t.Errorf("%v after %d calls, want %v after %d", err, calls.Load(), tc.want, tc.calls)
			}
			if address, _ := p.address(p.relay); tc.want == nil && (address != "https://relay.example/acc_1/demo/cam?jwt=jwt" || p.expires.Unix() != 1_800_000_000) {
				t.Errorf("%s until %v", address, p.expires)
			}
		})
	}
}

// TestRenewal: a token is replaced while there is time to try again, and never in a tight loop.
func TestRenewal(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	for left, want := range map[time.Duration]time.Duration{24 * time.Hour: 24*time.Hour - 10*time.Minute, time.Minute: 48 * time.Second, -time.Hour: time.Second} {
		if got := renewal(now, now.Add(left)); got != want {
			t.Errorf("%v before it expires: in %v, want %v", left, got, want)
		}
	}
}
