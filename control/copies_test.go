package control

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func (i *instance) copies(query string) apitypes.Copies {
	i.t.Helper()
	return read[apitypes.Copies](i.call("GET", "/v1/fleet/copies"+query, testOperator, "").want(200))
}

func TestCopies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startStepped(t, fleetSettings(t))
		_, key := i.account()
		cam := i.stream(key, `{"namespace":"cam"}`)
		token := func(kind string) string { return i.tokenID(kind, key, `{"stream":"`+cam+`"}`) }
		sessions := map[string][]string{"west-origin": {token("publisher")}, "east-edge1": {token("viewer"), token("viewer"), "old"}, "east-origin": {token("viewer")}}
		i.pass(time.Minute, sessions)
		if v := i.copies("?stream=" + cam); v.Copies != 2 || v.Fewest != 1 || v.Viewers != 3 || fmt.Sprint(v.Regions, v.Streams[0].Viewers) != "map[east:{2 [{3 1}]}] map[east-edge1:2 east-origin:1]" {
			t.Errorf("%+v", v)
		}
		i.open(testOperator, "/streams").reads("Copies of all streams: 2.", "watched: 1.")
		i.open(testOperator, "/streams?id="+cam).reads("Copies: 2,", "Viewers at east-edge1", ": 2.")
		i.call("GET", "/v1/fleet/copies?stream=cam", testOperator, "").want(400)

		delete(sessions, "east-origin")
		i.call("POST", "/v1/fleet/heartbeat", testMeter, `{"node":"east-origin","seq":1000,"relay_ok":false}`).want(200)
		i.pass(time.Minute, sessions)
		if v := i.copies("?stream=st_none"); v.Copies != 1 || v.Streams[0].Copies != 0 {
			t.Errorf("with a lost relay: %+v", v)
		}
	})
}

func TestCopiesOfManyStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i, tokens := startStepped(t, fleetSettings(t)), make([]string, 5*params.MaxPage)
		for n := range tokens {
			tokens[n] = fmt.Sprintf("%016d.viewer", n)
		}
		i.listSessions("east-edge1", 1, tokens...)
		seen, after := make(map[string]bool), ""
		for range 5 {
			v := i.copies("?after=" + after)
			if after = v.Next; len(v.Streams) != params.MaxPage || v.Copies != len(tokens) {
				t.Fatalf("a page has %d streams, and counts %d copies", len(v.Streams), v.Copies)
			}
			for _, s := range v.Streams {
				seen[s.Stream] = true
			}
		}
		if len(seen) != len(tokens) || after != "" {
			t.Errorf("%d streams, then %q", len(seen), after)
		}
	})
}
