package control

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// FuzzCall: no request causes an internal error.
func FuzzCall(f *testing.F) {
	i := start(f, settings(f))
	_, account := i.account()
	stream := i.stream(account, `{"namespace":"demo/cam","public":true}`)
	for _, call := range [][4]string{
		{"POST", "/v1/play/" + stream + "/admit", "; ,", ""},
		{"POST", "/v1/tokens/viewer", "*/*", `{"stream":"` + stream + `","ttl_s":60,"subject":"\u0000","address":"::1%x"}`},
		{"PATCH", "/v1/streams/" + stream, "", `{"seats":null,"turn_s":1e3}`},
		{"POST", "/v1/fleet/heartbeat", "", `{"node":"n","seq":1,"relay_ok":true,"live":{"added":["a"]},"send_mbps":1e308}`},
		{"POST", "/v1/usage", "", `{"node":"n","records":[{"id":"a","at":"0000-01-01T00:00:00Z","duration_s":1e308,"sent_bytes":18446744073709551615}]}`},
		{"GET", "/v1/usage?from=9999-12-31T23:59:59Z&to=x;&scope=%ff", "", ""},
		{"GET", "/v1/cluster/connect?node&node=https://x;&token", "", ""},
	} {
		f.Add(call[0], call[1], call[2], call[3])
	}
	f.Fuzz(func(t *testing.T, method, target, accept, body string) {
		for _, key := range []string{"", testOperator, testMeter, account} {
			r, err := http.NewRequest(method, "http://api"+target, strings.NewReader(body))
			if err != nil {
				return
			}
			r.Header.Set("Accept", accept)
			r.Header.Set("Authorization", "Bearer "+key)
			answer := httptest.NewRecorder()
			i.s.api.ServeHTTP(answer, r)
			if answer.Code >= 500 {
				t.Errorf("status %d: %s", answer.Code, answer.Body)
			}
		}
	})
}
