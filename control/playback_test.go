package control

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func TestPlayback(t *testing.T) {
	for _, selection := range []string{"region", "measured"} {
		t.Run(selection, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg, edge := measuredSettings(t), "ber1"
				if selection == "region" {
					cfg.FleetFile, edge = write(t, "fleet.json", pricedFleet), "eu-edge"
				}
				i := startStepped(t, cfg)
				_, key := i.account()
				of := `{"stream":"` + i.stream(key, `{"namespace":"cam"}`) + `"}`
				seat := func() Descriptor { return read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, of).want(200)) }
				report := func(d Descriptor, body string) answer {
					return i.call("POST", "/v1/measurements", d.Token, strings.ReplaceAll(body, "EDGE", edge))
				}
				ann, absent := seat(), seat()
				for _, d := range []Descriptor{ann, absent} {
					report(d, `{"timings":[{"id":"EDGE","rtt_ms":9,"first_frame_ms":304}]}`).want(204)
					i.listSessions(edge, 1, ann.TokenID)
					report(d, `{"timings":[],"period":{"id":"EDGE","watched_ms":60000,"stalls":2,"stalled_ms":3000}}`).want(204)
				}
				report(ann, `{"timings":[],"period":{"id":"nowhere","watched_ms":1,"stalls":0,"stalled_ms":0}}`).want(204)
				report(ann, `{"timings":[],"period":{"id":"EDGE","watched_ms":1,"stalls":-1,"stalled_ms":0}}`).want(400)
				all := read[apitypes.Playback](i.call("GET", "/v1/playback", testOperator, "").want(200)).Regions
				if v := all[0]; v.FirstFrames != 1 || *v.FirstFrameMedianMs != 304 || v.WatchedS != 60 || *v.StallsPerHour != 120 || *v.StalledShare != 0.05 || v.Ignored != 1 {
					t.Errorf("%+v", v)
				}
				i.open(testOperator, "/players").reads("304 ms 304 ms 1 1", "– – 0 0", "120 5.0 % 1 min 1")
				if v := all[1]; v.FirstFrames != 0 || v.StallsPerHour != nil {
					t.Errorf("another region: %+v", v)
				}
			})
		})
	}
}
