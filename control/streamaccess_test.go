package control

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

var hlsServer = apitypes.ServiceReport{Kind: apitypes.HLSService, URLs: []string{"https://hls.example/"}}

func TestWhoGetsHLS(t *testing.T) {
	testtool.Slow(t)
	for _, c := range []struct {
		withSeats bool
		fields    string
		gets      bool
	}{
		{true, `"seats":1`, true},
		{true, `"seats":1,"hls_access":"unless_limited"`, false},
		{true, `"public":true,"hls_access":"never"`, false},
		{false, `"seats":1`, false},
		{false, `"one_viewer_per_seat":true`, false},
		{false, `"seats":1,"hls_access":"always"`, true},
		{false, `"seats":null`, true},
	} {
		t.Run(fmt.Sprint(c.withSeats, c.fields), func(t *testing.T) {
			t.Parallel()
			cfg := settings(t)
			if c.withSeats {
				cfg.HLSWithSeats = true
			}
			i := start(t, cfg)
			_, key := i.account()
			i.reportService("hls", hlsServer)
			made := read[Stream](i.call("POST", "/v1/streams", key, `{"namespace":"cam",`+c.fields+`}`).want(201))
			if (made.HLS != "") != c.gets {
				t.Errorf("address %q", made.HLS)
			}
			rules := i.reportService("hls", hlsServer).Public
			if id := i.issue("viewer", key, made.ID, "").TokenID; rules.NoHLS[made.ID] == c.gets || tokenid.LacksHLS(id) == c.gets || len(rules.Streams) > 0 {
				t.Errorf("rules %+v, token %s", rules, id)
			}
		})
	}
}

func TestLaterLimitsSwitchHLSOff(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	id := i.stream(key, `{"namespace":"cam"}`)
	for _, step := range []struct {
		path, key, body string
		refused         bool
	}{
		{"/v1/streams/" + id, key, `{"seats":5}`, true},
		{"/v1/streams/" + id, key, `{"seats":null}`, false},
		{"/v1/accounts/" + scope, testOperator, `{"one_viewer_per_seat":true}`, true},
		{"/v1/streams/" + id, key, `{"hls_access":"always"}`, false},
	} {
		i.call("PATCH", step.path, step.key, step.body).want(200)
		rules := i.reportService("hls", hlsServer).Public
		if address := read[Stream](i.call("GET", "/v1/streams/"+id, key, "")).HLS; rules.NoHLS[id] != step.refused || (address == "") != step.refused {
			t.Errorf("after %s: rules %+v, address %q", step.body, rules, address)
		}
	}
}

func TestNamesThatCannotWork(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.transcodingAccount()
	deep := func(segments int, letter string) string { return strings.Repeat(letter+"/", segments-1) + letter }
	for _, c := range []struct {
		name, setting string
		works         bool
	}{
		{".hidden", "record", false}, {"show/.cam", "record", false}, {"show.cam", "record", true},
		{deep(31, "a"), "record", false}, {deep(30, "b"), "record", false}, {deep(29, "c"), "record", true},
		{deep(31, "d"), "transcode", false}, {deep(30, "e"), "transcode", true},
	} {
		created, changed := 400, 400
		if c.works {
			created, changed = 201, 200
		}
		i.call("POST", "/v1/streams", key, fmt.Sprintf(`{"namespace":%q,%q:true}`, c.name, c.setting)).want(created)
		plain := i.stream(key, fmt.Sprintf(`{"namespace":%q}`, c.name+"2"))
		i.call("PATCH", "/v1/streams/"+plain, key, fmt.Sprintf(`{%q:true}`, c.setting)).want(changed)
	}
}

func TestLimitsOnSendingReachRelaysAndIngests(t *testing.T) {
	i := start(t, fleetSettings(t))
	scope, _ := i.account()
	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_broadcasts":2,"max_publish_bps":9000}`).want(200)
	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_broadcasts":3}`).want(200)
	atRelay := i.scopeFile(heartbeat.Beat{Node: "east-origin", Seq: 1}).Scopes[scope]
	atIngest := i.reportService("ingest", apitypes.ServiceReport{Kind: apitypes.IngestService}).Sending.Accounts[scope]
	if *atRelay.MaxBroadcasts != 3 || *atRelay.MaxPublishBPS != 9000 || *atIngest.Broadcasts != 3 || *atIngest.BPS != 9000 {
		t.Errorf("a relay is told %+v, an ingest %+v", atRelay, atIngest)
	}
	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_broadcasts":null,"max_publish_bps":null}`).want(200)
	if rules := i.reportService("ingest", apitypes.ServiceReport{Kind: apitypes.IngestService}).Sending; rules == nil || len(rules.Accounts) > 0 {
		t.Errorf("without limits an ingest is told %+v", rules)
	}
}

func TestNewAccountsNeedPermissionToTranscode(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	const stream = `{"namespace":"cam","transcode":true}`
	i.call("POST", "/v1/streams", key, stream).want(409)
	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_transcoded_streams":1}`).want(200)
	i.stream(key, stream)
	_, permitted := i.transcodingAccount()
	i.stream(permitted, stream)
}

// transcodingAccount creates an account that may transcode.
func (i *instance) transcodingAccount() (scope, key string) {
	made := read[struct{ Scope, Key string }](i.call("POST", "/v1/accounts", testOperator, `{"max_transcoded_streams":null}`).want(201))
	return made.Scope, made.Key
}
