package control

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/apitypes"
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
