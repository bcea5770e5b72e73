package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/ownership"
	"github.com/moqmesh/moqmesh/control/store"
)

func TestOperatorIsToldOfExposedStreams(t *testing.T) {
	t.Parallel()
	i := start(t, fleetSettings(t))
	scope, key := i.account()
	id := i.stream(key, `{"namespace":"show/backstage"}`)
	i.stream(key, `{"namespace":"show","public":true}`)
	if nested := i.scopeFile(heartbeat.Beat{Node: "east-edge1", Seq: 1}).Scopes[scope].Nested; !slices.Equal(nested, []string{"show/backstage"}) {
		t.Errorf("nested: %q", nested)
	}
	expect := func(culprit string) {
		t.Helper()
		told := strings.Join(read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200)).Access, " ")
		marked := read[Stream](i.call("GET", "/v1/streams/"+id, testOperator, "").want(200)).Exposed
		if exposed := culprit != ""; marked != exposed || strings.Contains(told, scope+"/show/backstage") != exposed || !strings.Contains(told, culprit) {
			t.Errorf("with %q outdated: marked %t, told %q", culprit, marked, told)
		}
	}
	const beat = `{"node":"east-edge1","seq":%d,"relay_ok":true,"scope_rev":1,"relay_boundaries":%t}`
	i.call("POST", "/v1/fleet/heartbeat", testMeter, fmt.Sprintf(beat, 2, false)).want(200)
	expect("east-edge1")
	eventually(t, "a warning", func() bool { return strings.Contains(i.log.String(), "above them: "+scope+"/show/backstage") })
	i.call("POST", "/v1/fleet/heartbeat", testMeter, fmt.Sprintf(beat, 3, true)).want(200)
	expect("")
	i.call("GET", "/v1/fleet/recordings", testMeter, "").want(200)
	expect("archive")
}

func TestFirstTokenWaitsForTheBoundary(t *testing.T) {
	t.Parallel()
	i := start(t, settings(t))
	_, key := i.account()
	i.stream(key, `{"namespace":"show/backstage"}`)
	above := read[Stream](i.call("POST", "/v1/streams", key, `{"namespace":"show","public":true}`).want(201))
	v, err := i.s.store.Stream(t.Context(), above.ID)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(above.Created))
		if _, err := i.s.sign(newPublisher(v, 0), v); err != nil || time.Since(above.Created) != ownership.Settle {
			t.Errorf("a token after %v, want %v: %v", time.Since(above.Created), ownership.Settle, err)
		}
	})
}

func TestRewindIsNoNameForAStream(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	for name, status := range map[string]int{"cam/.rewind": 400, ".rewind": 400, "cam/.rewind/a.hang": 400, "cam.rewind": 201} {
		i.call("POST", "/v1/streams", key, `{"namespace":"`+name+`"}`).want(status)
	}
	if err := i.s.store.AddStream(t.Context(), store.Stream{ID: "st_old", Scope: scope, Namespace: "cam/.rewind", Created: now()}); err != nil {
		t.Fatal(err)
	}
	i.call("POST", "/v1/tokens/publisher", key, `{"stream":"st_old"}`).want(409)
	i.call("POST", "/v1/tokens/viewer", key, `{"stream":"st_old"}`).want(409)
}
