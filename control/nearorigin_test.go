package control

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

var nearOrigins = strings.Replace(twoRegions, "{", `{"near_origins":true,`, 1)

// sendsTo checks the regions of a publisher's origins, and the reason why the one that it named is not the first.
func (a answer) sendsTo(regions, ignored string) {
	a.t.Helper()
	got := read[apitypes.PublisherAnswerBody](a.want(200))
	var ids []string
	for _, url := range got.URLs {
		ids = append(ids, strings.Split(url, ".")[1])
	}
	if strings.Join(ids, " ") != regions || got.URL != got.URLs[0] || got.RegionIgnored != ignored {
		a.t.Errorf("url %s, urls %v, ignored %q; want %s, %q", got.URL, got.URLs, got.RegionIgnored, regions, ignored)
	}
}

func TestRegionOfPublishers(t *testing.T) {
	cfg := fleetSettings(t)
	cfg.FleetFile = write(t, "fleet.json", nearOrigins)
	i := start(t, cfg)
	_, key := i.account()
	v := read[Stream](i.call("POST", "/v1/streams", key, `{"namespace":"cam","region":"west","with_key":true}`).want(201))
	token := func(region string) answer {
		return i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+v.ID+`","region":"`+region+`"}`)
	}
	change := func(body string) answer { return i.call("PATCH", "/v1/streams/"+v.ID, key, body) }
	const unknown = `region "mars" is not in the fleet file, which has east, west`

	change(`{"public":true}`).want(200)
	change(`{"region":"mars"}`).want(400)
	if a := i.call("POST", "/v1/streams", key, `{"namespace":"b","region":"mars"}`).want(400); !strings.Contains(a.body, "which has east, west") {
		t.Errorf("an unknown region: %s", a.body)
	}
	i.call("POST", "/v1/tokens/ingest", v.Key, "").sendsTo("west east", "")
	token("").sendsTo("west east", "")
	token("east").sendsTo("east west", "")
	token("mars").sendsTo("east west", unknown)
	i.call("POST", "/v1/fleet/west-origin/cordon", testOperator, "").want(204)
	token("").sendsTo("east", `the origin of region "west" is down or cordoned`)
	i.call("POST", "/v1/fleet/west-origin/cordon", testOperator, `{"on":false}`).want(204)

	for _, c := range []struct{ file, regions, why string }{
		{twoRegions, "east west", "near_origins is off in the fleet file"},
		{strings.ReplaceAll(nearOrigins, "west", "north"), "east north", `region "west" is not in the fleet file, which has east, north`},
	} {
		i.stop()
		cfg.FleetFile = write(t, "fleet.json", c.file)
		i = start(t, cfg)
		token("").sendsTo(c.regions, c.why)
		if got := read[Stream](change(`{"region":"west"}`).want(200)); got.Region != "west" || got.RegionIgnored != c.why {
			t.Errorf("%+v, want %s", got, c.why)
		}
		i.open(testOperator, "/streams?id="+v.ID).reads("Its region west has no effect")
	}
	change(`{"region":""}`).want(200)
	token("").sendsTo("east north", "")
}

func TestRegionWithoutAFleet(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	i.call("POST", "/v1/streams", key, `{"namespace":"cam","region":"west"}`).want(400)
	body := `{"region":"west","stream":"` + i.stream(key, `{"namespace":"cam"}`) + `"}`
	if a := i.call("POST", "/v1/tokens/publisher", key, body).want(200); !strings.Contains(a.body, "has no fleet file") {
		t.Error(a.body)
	}
}

func TestEncodersGetTheIngestOfTheirRegion(t *testing.T) {
	for file, want := range map[string]string{nearOrigins: "rtmp://west.example/", twoRegions: "rtmp://in.example:1935/"} {
		cfg := fleetSettings(t)
		cfg.FleetFile = write(t, "fleet.json", file)
		i := start(t, cfg)
		scope, key := i.account()
		i.reportService("in", anIngest)
		i.reportService("west", apitypes.ServiceReport{Kind: "ingest", Region: "west", URLs: []string{"rtmp://west.example"}})
		if offered := strings.Contains(i.open(testOperator, "/streams").body, "<option>west<"); offered != (file == nearOrigins) {
			t.Errorf("the form offers regions: %t", offered)
		}
		i.submit(testOperator, "same-origin", "add-stream", "namespace=cam&region=west&scope="+scope).reads(want, "srt://in.example")
		v := read[struct{ Streams []Stream }](i.call("GET", "/v1/streams", key, "")).Streams[0]
		if made := i.call("POST", "/v1/streams/"+v.ID+"/keys", key, "{}").body; !strings.HasPrefix(v.Ingest.RTMP, want) || !strings.Contains(made, want) {
			t.Errorf("listed %+v, a new key %s; want %s", v.Ingest, made, want)
		}
	}
}

func TestHomeLearnsTheCapacityFromANearOrigin(t *testing.T) {
	for file, want := range map[string]string{nearOrigins: "[{7 5000000}]", twoRegions: "[]"} {
		cfg := fleetSettings(t)
		cfg.FleetFile = write(t, "fleet.json", strings.Replace(file, "{", `{"link_capacities":{"east":{"west":"5Mbit"}},`, 1))
		i := start(t, cfg)
		i.beat(heartbeat.Beat{Node: "west-origin", Seq: 1, RelayID: "7"})
		if got := fmt.Sprint(i.s.tracker.Inbound("https://origin.east.example/")); got != want {
			t.Errorf("inbound %s, want %s", got, want)
		}
	}
}
