package control

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/rights"
)

func TestRecordingRules(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	id := i.stream(key, `{"namespace":"demo/cam","record":true}`)
	i.stream(key, `{"namespace":"demo/other"}`)
	rev := ""
	expect := func(want apitypes.RecordingRules) {
		t.Helper()
		got := read[apitypes.RecordingRules](i.call("GET", "/v1/fleet/recordings?rev="+rev, testMeter, "").want(200))
		if rev, got.Rev = got.Rev, ""; !cmp.Equal(got, want) {
			t.Errorf("rules (-got +want):\n%s", cmp.Diff(got, want))
		}
	}
	expect(apitypes.RecordingRules{Streams: []string{scope + "/demo/cam"}})
	expect(apitypes.RecordingRules{}) // nothing has changed

	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_recording_bytes":5000,"max_recording_age_s":3600}`).want(200)
	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_recording_bytes":null}`).want(200)
	limits := map[string]apitypes.Retention{scope: {MaxAgeS: new(int64(3600))}}
	expect(apitypes.RecordingRules{Streams: []string{scope + "/demo/cam"}, Accounts: limits})

	i.call("PATCH", "/v1/streams/"+id, key, `{"record":false}`).want(200)
	expect(apitypes.RecordingRules{Accounts: limits})

	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_recording_bytes":0}`).want(400)
	i.call("GET", "/v1/fleet/recordings", key, "").want(401)
}

func TestRightToRewind(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	id := i.stream(key, `{"namespace":"demo/cam","record":true}`)
	issue := func(path, key, body string) string {
		return read[Descriptor](i.call("POST", path, key, body).want(200)).Token
	}
	expect := func(what, jwt string, want bool) {
		t.Helper()
		claims, _, err := i.s.docs.Snapshot().Verify(time.Now(), jwt)
		if err != nil {
			t.Fatal(err)
		}
		for name, want := range map[string]bool{"demo/cam": want, "demo/cam/hd.hang": want, "demo/other": false} {
			if got := rights.Allows(claims.Subscribe, replay.Path(name, "run")); got != want {
				t.Errorf("%s may rewind %s: %v", what, name, got)
			}
		}
		if r, ok := i.s.docs.Snapshot().StreamOf(claims.Root, claims.Subscribe); !ok || r.Stream != id {
			t.Errorf("%s could not be renewed while the store is down", what)
		}
	}
	earlier := issue("/v1/tokens/viewer", key, `{"stream":"`+id+`"}`)
	single := issue("/v1/tokens/viewer", key, `{"stream":"`+id+`","rewind":true}`)
	expect("a token that asked for it", single, true)
	expect("its renewal", issue("/v1/tokens/refresh", single, ""), false)

	i.call("PATCH", "/v1/streams/"+id, key, `{"rewind":true}`).want(200)
	expect("a token from before the change", earlier, false)
	expect("its renewal", issue("/v1/tokens/refresh", earlier, ""), true)
	expect("a new token", issue("/v1/tokens/viewer", key, `{"stream":"`+id+`"}`), true)
}

func TestRulesOfAnEmptyStoreAreRefused(t *testing.T) {
	i := start(t, settings(t))
	own := read[apitypes.RecordingRules](i.call("GET", "/v1/fleet/recordings", testMeter, "").want(200))
	i.call("GET", "/v1/fleet/recordings?rev="+own.Rev, testMeter, "").want(200)
	i.call("GET", "/v1/fleet/recordings?rev=1798556400000.1798556400000", testMeter, "").want(503)
}

func TestDeletedAccountKeepsItsLimits(t *testing.T) {
	i := start(t, settings(t))
	scope, _ := i.account()
	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_recording_age_s":60}`).want(200)
	i.call("DELETE", "/v1/accounts/"+scope, testOperator, "").want(204)
	rules := read[apitypes.RecordingRules](i.call("GET", "/v1/fleet/recordings?rev=earlier", testMeter, "").want(200))
	if age := rules.Accounts[scope].MaxAgeS; age == nil || *age != 60 {
		t.Errorf("limits: %+v", rules.Accounts)
	}
}

// reportRun has the archive "one" report the live run "rc_a".
func (i *instance) reportRun(broadcast string) {
	report, _ := json.Marshal(apitypes.ArchiveReport{Epoch: "x", Now: now(), Runs: []apitypes.ReportedRun{
		{RunSummary: apitypes.RunSummary{ID: "rc_a", Broadcast: broadcast, Run: "r1", Live: true}, Started: now()},
	}})
	i.call("POST", "/v1/archives/one/report", testMeter, string(report)).want(200)
}

func TestAccountsListAndDeleteOnlyTheirOwn(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	_, other := i.account()
	id := i.stream(key, `{"namespace":"cam","seats":0}`)
	for _, want := range []bool{false, true} {
		if status := i.call("GET", "/v1/streams/"+id+"/status", key, "").want(200).body; strings.Contains(status, `"recording":true`) != want {
			t.Errorf("status %s, want recording: %t", status, want)
		}
		i.reportRun(scope + "/cam/\x00")
	}
	for caller, want := range map[string]int{key: 1, testOperator: 1, other: 0} {
		if page := read[apitypes.RecordingPage](i.call("GET", "/v1/recordings?scope="+scope, caller, "").want(200)); len(page.Recordings) != want {
			t.Errorf("%+v, want %d", page, want)
		}
	}
	i.call("GET", "/v1/recordings?stream="+id, other, "").want(404)
	i.call("DELETE", "/v1/recordings/"+scope, key, "").want(404)
	for _, path := range []string{"recordings/rc_a", "streams/" + id + "/recordings", "accounts/" + scope + "/recordings"} {
		i.call("DELETE", "/v1/"+path, other, "").want(404)
		ordered := read[apitypes.DeletedRecordings](i.call("DELETE", "/v1/"+path, key, "").want(202))
		if trail := i.call("GET", "/v1/changes", testOperator, "").body; ordered.Runs != 1 || !strings.Contains(trail, path+`"`) {
			t.Errorf("%s: %+v; the audit trail:\n%s", path, ordered, trail)
		}
	}
}
