package control

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestDescriptorDocument: every call that gives a seat returns the relays: with id and region if there is a fleet file,
// otherwise with the URL only, and with a fingerprint if the relays have self-signed certificates.
func TestDescriptorDocument(t *testing.T) {
	hash := strings.Repeat("ab", 32)
	for name, tc := range map[string]struct {
		fleet bool
		cert  []string
		want  string // %s is the account's scope
	}{
		"fleet": {true, nil, `[{"url":"https://edge1.east.example/%s","region":"east","id":"east-edge1"},
			{"url":"https://edge1.west.example/%s","region":"west","id":"west-edge1"}]`},
		"relays alone": {false, []string{hash}, `[{"url":"https://relay.example/%s"},{"url":"https://other.example/below/%s"}]`},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := settings(t)
			if tc.fleet {
				cfg = fleetSettings(t)
			}
			cfg.RelayCertSHA256 = tc.cert
			i := start(t, cfg)
			if tc.fleet {
				i.beatAll(1)
			}
			scope, key := i.account()
			stream := i.stream(key, `{"namespace":"demo/cam","public":true}`)
			var want any
			if err := json.Unmarshal([]byte(strings.ReplaceAll(tc.want, "%s", scope)), &want); err != nil {
				t.Fatal(err)
			}
			seat := i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`"}`).want(200)
			for call, a := range map[string]answer{
				"viewer token": seat,
				"admit":        i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200),
				"refresh":      i.call("POST", "/v1/tokens/refresh", read[Descriptor](seat).Token, "").want(200),
			} {
				got := read[map[string]any](a)
				if diff := cmp.Diff(want, got["relays"]); diff != "" {
					t.Errorf("%s (-want +got):\n%s", call, diff)
				}
				if cert, present := got["relay_cert_sha256"]; present != (tc.cert != nil) || present && cert != hash {
					t.Errorf("%s: relay_cert_sha256 %v, %v", call, cert, present)
				}
			}
		})
	}
}
