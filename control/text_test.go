package control

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
)

// TestTextThatNoStoreKeeps: zero bytes and invalid UTF-8 are rejected or replaced, and both databases accept everything
// else.
func TestTextThatNoStoreKeeps(t *testing.T) {
	for _, store := range []string{"sqlite", "postgres"} {
		t.Run(store, func(t *testing.T) {
			cfg := settings(t)
			if store == "postgres" {
				cfg.Store = testpostgres.Start(t).Database()
			}
			i := start(t, cfg)
			_, account := i.account()
			stream := i.stream(account, `{"namespace":"demo/cam","public":true,"seats":1}`)
			for _, tc := range []struct {
				method, path, key, body string
				status                  int
			}{
				{"POST", "/v1/accounts", testOperator, `{"name":"a\u0000b"}`, 201},
				{"POST", "/v1/streams", account, `{"namespace":"a\u0000b"}`, 201},
				{"POST", "/v1/streams", account, "\ufeff{\"namespace\":\"saved/by/an/editor\"}\r\n", 201},
				{"POST", "/v1/tokens/viewer", account, `{"stream":"` + stream + `","subject":"a\u0000b"}`, 200},
				{"POST", "/v1/play/" + stream + "/admit", "", `{"ticket":"\u0000"}`, 202},
				{"POST", "/v1/play/%00/admit", "", "", 400},
				{"POST", "/v1/play/%ff/admit", "", "", 400},
				{"GET", "/v1/streams?after=%00", account, "", 400},
				{"GET", "/v1/streams?after=%ff", account, "", 400},
				{"GET", "/v1/streams", "ak_\xff_x", "", 401},
				{"POST", "/v1/usage", testMeter, `{"node":"n\u0000","records":[{"id":"1","at":"2026-12-01T00:00:00Z","scope":"\u0000\\u0000"}]}`, 200},
			} {
				if a := i.call(tc.method, tc.path, tc.key, tc.body); a.status != tc.status {
					t.Errorf("%s %q %s: %d %s, want %d", tc.method, tc.path, tc.body, a.status, a.body, tc.status)
				}
			}
			log := i.log.String()
			if refused := strings.Count(log, `msg="credential refused"`); strings.Count(log, "level=WARN") != 1 || refused != 1 {
				t.Errorf("callers write more into the log than that one was refused:\n%s", log)
			}
		})
	}
}

// TestUsageAddsUp: no value reported by a relay makes the sums overflow.
func TestUsageAddsUp(t *testing.T) {
	i := start(t, settings(t))
	i.call("POST", "/v1/usage", testMeter, `{"records":[{"id":"1","scope":"tn_a","at":"2026-12-01T00:00:00Z","sent_bytes":18446744073709551615},
		{"id":"2","scope":"tn_a","at":"2026-12-01T00:00:00Z","sent_bytes":18446744073709551615}]}`).want(200)
	i.call("GET", "/v1/usage?scope=tn_a&from=2026-01-01T00:00:00Z&to=2027-01-01T00:00:00Z", testOperator, "").want(200)
}

func TestWithoutZeros(t *testing.T) {
	for doc, want := range map[string]string{
		`"a"`: `"a"`, `"\u0000"`: `"\ufffd"`, `"\\u0000"`: `"\\u0000"`, `"\\\u0000\u0000"`: `"\\\ufffd\ufffd"`, `"\u0000`: `"\ufffd`, `\`: `\`,
	} {
		if got := string(withoutZeros([]byte(doc))); got != want {
			t.Errorf("withoutZeros(%s) = %s, want %s", doc, got, want)
		}
	}
}
