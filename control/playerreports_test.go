package control

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// cmcdReport returns a report that is made now.
func cmcdReport(sn int, keys string) string {
	return fmt.Sprintf(`e=t,sid="s",sn=%d,ts=%d,v=2,%s`, sn, time.Now().UnixMilli(), keys)
}

func TestWhoMayReport(t *testing.T) {
	cfg := settings(t)
	cfg.PublicURL = "https://api.example/"
	i := start(t, cfg)
	_, key := i.account()
	private, public := i.stream(key, `{"namespace":"a"}`), i.stream(key, `{"namespace":"b","public":true}`)
	seated := i.stream(key, `{"namespace":"c","public":true,"seats":5}`)
	issue := func(role, stream string) Descriptor {
		return read[Descriptor](i.call("POST", "/v1/tokens/"+role, key, `{"stream":"`+stream+`"}`).want(200))
	}
	viewer, kicked := issue("viewer", private), issue("viewer", private)
	i.call("DELETE", "/v1/tokens/"+kicked.TokenID, key, "").want(204)
	for name, c := range map[string]struct {
		path, token string
		want        int
	}{
		"a viewer":                        {reportsPath(private, ""), viewer.Token, 204},
		"the address in its descriptor":   {strings.TrimPrefix(viewer.Reports, "https://api.example"), "", 204},
		"anybody, of a public stream":     {reportsPath(public, ""), "", 204},
		"anybody, of a private stream":    {reportsPath(private, ""), "", 401},
		"anybody, of a stream with seats": {reportsPath(seated, ""), "", 401},
		"anybody, of no stream":           {reportsPath("st_x", ""), "", 401},
		"a viewer of another stream":      {reportsPath(public, viewer.Token), "", 401},
		"a publisher":                     {reportsPath(private, ""), issue("publisher", private).Token, 401},
		"a viewer who was kicked":         {reportsPath(private, kicked.Token), "", 410},
	} {
		if a := i.call("POST", c.path, c.token, cmcdReport(0, "sta=p")); a.status != c.want || a.header.Get("Access-Control-Allow-Origin") != "*" {
			t.Errorf("%s: %d %v, want %d", name, a.status, a.header, c.want)
		}
	}
	i.call("POST", reportsPath(public, ""), "", `{"sta":"p"}`).want(400)
	for stream, query := range map[string]string{private: "?jwt=TOKEN", public: ""} {
		if got := read[Stream](i.call("GET", "/v1/streams/"+stream, key, "")).Reports; got != "https://api.example/v1/play/"+stream+"/reports"+query {
			t.Errorf("the stream's address for reports is %s", got)
		}
	}
}

func TestReportsLeaveAnAddressItsOtherCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := settings(t)
		cfg.CallsPerAddress = 1
		i := startStepped(t, cfg)
		_, key := i.account()
		stream := i.stream(key, `{"namespace":"cam","public":true}`)
		for sn := range 10 {
			i.call("POST", reportsPath(stream, ""), "", cmcdReport(sn, "sta=p")).want(204)
		}
		i.call("POST", reportsPath(stream, ""), "", cmcdReport(10, "sta=p")).want(429)
		i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200)
		if metrics := i.scrape(); !strings.Contains(metrics, "calls_limited_total 1\n") {
			t.Errorf("the refusal is not counted:\n%s", metrics)
		}
	})
}

// A player that reports what it shows also sends what its Chooser has measured of arriving frames. Only the former counts.
func TestReportsCountOnceInTheirRegion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := measuredSettings(t)
		i := startStepped(t, cfg)
		_, key := i.account()
		stream := i.stream(key, `{"namespace":"cam"}`)
		d := read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`"}`).want(200))
		i.listSessions("ber1", 1, d.TokenID)
		start := fmt.Sprintf(`bsda=(0),e=ps,msd=304,sid="s",sn=0,sta=p,ts=%d,v=2`, time.Now().Add(-20*time.Second).UnixMilli())
		i.call("POST", d.Reports, "", start+"\n"+cmcdReport(1, "bsa=(1),bsda=(5000),sta=p")).want(204)
		i.call("POST", "/v1/measurements", d.Token, `{"timings":[{"id":"ber1","first_frame_ms":50}]}`).want(204)
		i.call("POST", "/v1/measurements", d.Token, `{"timings":[],"period":{"id":"ber1","watched_ms":20000,"stalls":0,"stalled_ms":0}}`).want(204)
		v := read[apitypes.Playback](i.call("GET", "/v1/playback", testOperator, "").want(200)).Regions[0]
		if v.FirstFrames != 1 || *v.FirstFrameMedianMs != 304 || v.WatchedS != 20 || *v.StalledShare != 0.25 || v.Ignored != 0 {
			t.Errorf("%+v", v)
		}
	})
}

// A player that has just begun to play has sent nothing that makes a sample. The time since then is saved when the API stops.
func TestWatchingIsSavedAtAStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startStepped(t, settings(t))
		_, key := i.account()
		stream := i.stream(key, `{"namespace":"cam"}`)
		d := read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`","subject":"ann"}`).want(200))
		i.call("POST", reportsPath(stream, d.Token), "", cmcdReport(0, "sta=p")).want(204)
		running, stop := context.WithTimeout(t.Context(), 5*time.Second)
		defer stop()
		if err := errors.Join(i.s.players.followPlayers(running), i.s.recorder.Flush(t.Context(), time.Now())); err != nil {
			t.Fatal(err)
		}
		answer := i.call("GET", "/v1/streams/"+stream+"/viewers/diagnosis?subject=ann", key, "").want(200)
		if v := read[apitypes.ViewerDiagnosis](answer).Viewer; v.WatchedS != 5 {
			t.Errorf("watched %v s, want 5", v.WatchedS)
		}
	})
}
