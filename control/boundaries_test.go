package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/ownership"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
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
		if _, err := i.s.tokens.signer.sign(newPublisher(v, rights.NewLifetime(now(), time.Hour, time.Time{})), v); err != nil || time.Since(above.Created) != ownership.Settle {
			t.Errorf("a token after %v, want %v: %v", time.Since(above.Created), ownership.Settle, err)
		}
	})
}

func TestRewindIsNoNameForAStream(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	for name, status := range map[string]int{"cam/.rewind": 400, ".rewind": 400, "cam/.rewind/a.hang": 400, "cam/.events.hang": 400, "cam/.thumbnail.hang": 400, "cam.rewind": 201} {
		i.call("POST", "/v1/streams", key, `{"namespace":"`+name+`"}`).want(status)
	}
	if err := i.s.store.AddStream(t.Context(), store.Stream{ID: "st_old", Scope: scope, Namespace: "cam/.rewind", Created: now()}); err != nil {
		t.Fatal(err)
	}
	i.call("POST", "/v1/tokens/publisher", key, `{"stream":"st_old"}`).want(409)
	i.call("POST", "/v1/tokens/viewer", key, `{"stream":"st_old"}`).want(409)
}

// A relay whose agent lags still has the deleted stream's publisher, whom the successor's viewers would get at every relay.
func TestSuccessorWaitsForALaggingRelay(t *testing.T) {
	testtool.Slow(t)
	t.Parallel()
	i := start(t, fleetSettings(t))
	_, key := i.account()
	tokenFor := func(id string, status int) {
		t.Helper()
		i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+id+`"}`).want(status)
	}
	report := func(seq, rev int) {
		const beat = `{"node":"east-edge1","seq":%d,"relay_ok":true,"scope_rev":%d,"relay_boundaries":true}`
		i.call("POST", "/v1/fleet/heartbeat", testMeter, fmt.Sprintf(beat, seq, rev)).want(200)
	}
	report(1, 1)
	private, unused := i.stream(key, `{"namespace":"show"}`), i.stream(key, `{"namespace":"unused"}`)
	tokenFor(private, 200)
	for _, id := range []string{private, unused} {
		i.call("DELETE", "/v1/streams/"+id, key, "").want(204)
	}
	successor, below := i.stream(key, `{"namespace":"show","public":true}`), i.stream(key, `{"namespace":"show/cam"}`)
	tokenFor(i.stream(key, `{"namespace":"unused"}`), 200)
	i.call("POST", "/v1/play/"+successor+"/admit", "", "").want(503)
	tokenFor(successor, 503)
	tokenFor(below, 503)
	if told := read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200)).Access; !strings.Contains(fmt.Sprint(told), "east-edge1") {
		t.Errorf("the operator is told %q", told)
	}
	report(2, int(i.s.docs.Snapshot().Revisions.Scope))
	tokenFor(successor, 200)
	tokenFor(below, 200)
}
