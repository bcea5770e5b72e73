package control

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

func TestRemovedRelayUploadsItsLastUsage(t *testing.T) {
	i := start(t, fleetSettings(t))
	scope, _ := i.account()
	a, old := i.applicant("south", "a.example"), i.applicant("south", "old.example")
	i.joinAs(a).want(200)
	i.joinAs(old).want(200)
	upload := func(key, node, id string, sent uint64) answer {
		body, _ := json.Marshal(usageReport{Node: node, Records: []sessionlog.Record{viewing(scope, id, now(), sent)}})
		return i.call("POST", "/v1/usage", key, string(body))
	}
	wantBilled := func(sent int64) {
		t.Helper()
		got := read[UsageDocumentBody](i.call("GET", "/v1/usage?by=region&scope="+scope, testOperator, "").want(200)).Parts
		if len(got) != 1 || got[0].SentBytes != sent || got[0].Region != "south" {
			t.Errorf("the bill has %+v, want %d bytes in the south", got, sent)
		}
	}
	const before = 2 * lastUsageBytes // what was counted before the removal takes nothing of the allowance
	i.upload("/v1/usage/running", "a", viewing(scope, "open", now(), before))
	if err := i.s.store.Members().Remove(t.Context(), now().Add(-lastUsageTime-time.Second), "old"); err != nil {
		t.Fatal(err)
	}
	if v := read[apitypes.Removal](i.call("DELETE", "/v1/members/a", testOperator, "").want(200)); !v.WasSilent {
		t.Errorf("the removal of a relay that has never reported says %+v", v)
	}

	upload(a.Key, "a", "open", before+1000).want(200)
	upload(a.Key, "a", "backlog", 500).want(200)
	i.call("POST", "/v1/usage/running", a.Key, `{"node":"a","records":[]}`).want(200)
	wantBilled(before + 1500)

	i.beatWith(a.Key, "a").want(410)
	upload(a.Key, "east-origin", "other", 1).want(403)
	upload(old.Key, "old", "late", 1).want(410)
	upload(a.Key, "a", "large", lastUsageBytes-1500).want(200)
	upload(a.Key, "a", "beyond", 1).want(200)
	wantBilled(before + lastUsageBytes)
	i.wantUsageLost("a")
}
