package control

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/rights"
)

var (
	anIngest    = apitypes.ServiceReport{Kind: "ingest", Region: "east", URLs: []string{"rtmp://in.example:1935", "srt://in.example:8890", "https://in.example"}}
	anArchive   = apitypes.ServiceReport{Kind: "archive", Region: "east", URLs: []string{"https://live.example/archive/"}, Archive: "one"}
	anHLSServer = apitypes.ServiceReport{Kind: "hls", Region: "west", URLs: []string{"https://live.example/hls/"}}
)

func (i *instance) reportService(id string, r apitypes.ServiceReport) apitypes.ServiceOrders {
	i.t.Helper()
	body, err := json.Marshal(r)
	if err != nil {
		i.t.Fatal(err)
	}
	return read[apitypes.ServiceOrders](i.call("POST", "/v1/fleet/services/"+id+"/report", testMeter, string(body)).want(200))
}

func TestOneCallGivesKeyAndAddresses(t *testing.T) {
	cfg := fleetSettings(t)
	cfg.PublicURL, cfg.Account.StreamKeys = "https://live.example/", 1
	i := startStepped(t, cfg)
	scope, key := i.account()
	if body := i.call("POST", "/v1/streams", key, `{"namespace":"early"}`).want(201).body; strings.Contains(body, `"ingest"`) || strings.Contains(body, `"hls"`) {
		t.Errorf("without services: %s", body)
	}
	i.reportService("far", apitypes.ServiceReport{Kind: "ingest", Region: "west", URLs: []string{"rtmp://far.example", "rtmps://far.example/app/"}})
	i.reportService("in", anIngest)
	i.reportService("hls", anHLSServer)
	i.call("POST", "/v1/fleet/services/in/report", testMeter, `{"kind":"hls"}`).want(409)
	i.call("POST", "/v1/fleet/services/x/report", testMeter, `{"kind":"hls","urls":["https://user:secret@h/"]}`).want(400)
	i.call("POST", "/v1/fleet/services/x/report", key, `{"kind":"hls"}`).want(401)
	i.call("POST", "/v1/fleet/services/x/report", testMeter, `{"kind":"newer","unknown":1}`).want(200)

	v := read[Stream](i.call("POST", "/v1/streams", key, `{"namespace":"my cam?","public":true,"with_key":true}`).want(201))
	want := apitypes.IngestAddresses{
		RTMP: "rtmp://in.example:1935/live/" + v.Key, RTMPS: "rtmps://far.example/app/" + v.Key,
		SRT: "srt://in.example:8890?streamid=" + v.Key, WHIP: "https://in.example/whip/" + v.Key,
	}
	if v.Ingest != want || v.HLS != "https://live.example/hls/"+scope+"/my%20cam%3F/index.m3u8" || v.Watch != "https://live.example/watch/"+v.ID {
		t.Errorf("a new stream: %+v", v)
	}
	i.call("POST", "/v1/tokens/ingest", v.Key, "").want(200)
	if a := i.call("POST", "/v1/streams", key, `{"namespace":"third","with_key":true}`); a.status/100 != 4 {
		t.Errorf("beyond the limit on keys: %d %s", a.status, a.body)
	}
	if seen := i.call("GET", "/v1/streams", key, "").body + i.log.String(); strings.Contains(seen, "third") || strings.Contains(seen, v.Key) {
		t.Errorf("the refused stream or the key is in:\n%s", seen)
	}

	i.s.services.round(t.Context())
	i.stop()
	i = startStepped(t, cfg)
	for _, change := range []string{`{"seats":5,"hls_access":"always"}`, `{"seats":null,"turn_s":60}`, `{"turn_s":null,"public":false}`} {
		got := read[Stream](i.call("PATCH", "/v1/streams/"+v.ID, key, change).want(200))
		if !strings.Contains(got.HLS, "/hls/t/TOKEN/"+scope) || got.Ingest.RTMP != "rtmp://in.example:1935/live/STREAM_KEY" {
			t.Errorf("after a restart and %s: %+v", change, got)
		}
	}
	i.call("DELETE", "/v1/streams/"+v.ID+"/keys/"+v.KeyID, key, "").want(204)
}

func TestClipTakesNoSeat(t *testing.T) {
	const path = "/v1/recordings/rc_a/clip"
	i := startStepped(t, settings(t))
	scope, key := i.account()
	_, stranger := i.account()
	i.stream(key, `{"namespace":"cam","seats":0}`)
	i.reportRun(scope + "/cam")
	i.call("POST", path, key, "").want(503)
	i.reportService("archive", anArchive)
	i.call("POST", path, stranger, "").want(404)
	i.call("POST", path, testOperator, "").want(200)

	i.call("POST", path, key, `{"from":"1&run=r2"}`).want(400)
	clip := read[apitypes.Clip](i.call("POST", path, key, `{"follow":true}`).want(200))
	u, err := url.Parse(clip.URL)
	if err != nil || u.Path != "/archive/clip/"+scope+"/cam" || u.Query().Get("run") != "r1" || clip.HLS != "" {
		t.Fatalf("%+v, %v", clip, err)
	}
	claims, _, err := i.s.docs.Snapshot().Verify(time.Now(), u.Query().Get("jwt"))
	for name, want := range map[string]bool{"cam/.rewind/r1.hang": true, "cam/.rewind/r2.hang": false, "cam": false, "cam/hd/.rewind/r1.hang": false} {
		if got := rights.Allows(claims.Subscribe, name); got != want {
			t.Errorf("the token covers %s: %t, %v", name, got, err)
		}
	}
	i.call("POST", "/v1/tokens/refresh", u.Query().Get("jwt"), "").want(401)

	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"suspended":true}`).want(200)
	i.call("POST", path, testOperator, "").want(403)
	i.call("DELETE", "/v1/recordings/rc_a", testOperator, "").want(202)
	i.call("POST", path, testOperator, "").want(404)
}

func TestClipOfANameWithAWildcard(t *testing.T) {
	i := startStepped(t, settings(t))
	scope, key := i.account()
	i.reportService("archive", anArchive)
	i.reportRun(scope + "/*")
	i.call("POST", "/v1/recordings/rc_a/clip", key, "").want(409)
}
