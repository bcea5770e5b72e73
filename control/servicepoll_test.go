package control

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

func (i *instance) pollAs(id string, p apitypes.ServicePoll) apitypes.ServiceState {
	i.t.Helper()
	body, _ := json.Marshal(p)
	return read[apitypes.ServiceState](i.call("POST", apitypes.PollPath+"?service="+id, testMeter, string(body)).want(200))
}

// partsOf names the parts that an answer has.
func partsOf(s apitypes.ServiceState) string {
	var parts []string
	for name, has := range map[string]bool{
		"scopes": s.ScopeFile != nil, "limits": s.Limits != nil, "streams": s.Recording != nil || s.Public != nil || s.Transcode != nil,
	} {
		if has {
			parts = append(parts, name)
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, " ")
}

func TestHLSServersLearnOfEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startStepped(t, fleetSettings(t))
		several := func(id, kind string) bool {
			return i.pollAs(id, apitypes.ServicePoll{Report: apitypes.ServiceReport{Kind: kind}}).SeveralHLS
		}
		if several("one", "hls") || several("archive", "archive") || several("one", "hls") {
			t.Error("one server counts as several")
		}
		if !several("two", "hls") || !several("one", "hls") {
			t.Error("two servers are not told of each other")
		}
		time.Sleep(services.DownAfter)
		if several("one", "hls") {
			t.Error("a server that is down still counts")
		}
	})
}

func TestPollAnswersWhatHasChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startStepped(t, fleetSettings(t))
		scope, key := i.account()
		cam := i.stream(key, `{"namespace":"cam","public":true,"record":true}`)
		kinds, revs := []string{"ingest", "archive", "hls", "transcode"}, make(map[string]string)
		expect := func(after string, want ...string) (states []apitypes.ServiceState) {
			t.Helper()
			for n, kind := range kinds {
				state := i.pollAs(kind, apitypes.ServicePoll{
					Rev: revs[kind], Report: apitypes.ServiceReport{Kind: kind}, WantsScopeFile: kind == "archive" || kind == "hls",
				})
				if got := partsOf(state); got != want[n] || state.Rev == "" {
					t.Errorf("after %s, %s gets %q at revision %q, want %q", after, kind, got, state.Rev, want[n])
				}
				revs[kind], states = state.Rev, append(states, state)
			}
			return states
		}
		first := expect("the start", "limits", "limits scopes streams", "limits scopes streams", "limits streams")
		if r := first[1].Recording; !r.Owners.Streams[scope+"/cam"].Record || r.Now.IsZero() || first[2].Public.Streams[scope+"/cam"] != cam {
			t.Errorf("the archive gets %+v, the HLS server %+v", r, first[2].Public)
		}
		expect("nothing", "", "", "", "")

		i.call("DELETE", "/v1/tokens/"+i.tokenID("publisher", key, `{"stream":"`+cam+`"}`), key, "").want(204)
		expect("a kick", "", "scopes", "scopes", "")

		i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"max_broadcasts":2,"max_recording_bytes":1000000000}`).want(200)
		limited := expect("new limits", "limits", "limits scopes streams", "scopes", "")
		if *limited[0].Limits.Sending[scope].Broadcasts != 2 || *limited[1].Recording.Accounts[scope].MaxBytes != 1e9 {
			t.Errorf("the ingest gets %+v, the archive %+v", limited[0].Limits, limited[1].Recording)
		}

		// An archive learns by the revision that it has something to delete.
		i.reportEnded("one", "rc_a", scope+"/cam", now())
		i.call("DELETE", "/v1/recordings/rc_a", key, "").want(202)
		if err := i.s.docs.Refresh(t.Context()); err != nil {
			t.Fatal(err)
		}
		expect("a deletion", "", "streams", "streams", "streams")

		revs["ingest"] = "of a later release"
		expect("an unknown revision", "limits", "", "", "")
	})
}

func TestPollOfAServiceThatIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMembers(t, fleetSettings(t))
		hls := apitypes.ServicePoll{Report: apitypes.ServiceReport{Kind: "hls"}, WantsScopeFile: true, HasAccounts: true}
		if got := m.pollAs("one", hls); got.Rev != "" || partsOf(got) != "" || !strings.Contains(got.Warning, "restore the store") {
			t.Errorf("an empty store answers %+v", got)
		}
		m.account()
		if got := m.pollAs("one", apitypes.ServicePoll{Report: anArchive}); got.Recording == nil || !strings.Contains(got.Warning, "change member.id") {
			t.Errorf("with the id of another service: %+v", got)
		}
		if got := m.pollAs("", apitypes.ServicePoll{Report: anArchive}); got.Recording == nil || len(m.fleetOverview().Services) != 1 {
			t.Errorf("without an id: %+v", got)
		}
		for range 7 {
			m.call("POST", apitypes.PollPath+"?service=one", "the-old-key", `{}`).want(401)
			m.wait(2)
		}
		m.expectActive("one #0: its key is refused")
	})
}

func (i *instance) uploadInventory(archive, id, broadcast string) {
	i.t.Helper()
	run := apitypes.ReportedRun{RunSummary: apitypes.RunSummary{ID: id, Broadcast: broadcast, Last: now(), Bytes: 6e6}, Started: now()}
	report := apitypes.ArchiveReport{Epoch: "x", Now: now(), Runs: []apitypes.ReportedRun{run}}
	body, _ := json.Marshal(apitypes.ServiceUpload{Inventory: &apitypes.Inventory{Archive: archive, Report: report}})
	if got := read[apitypes.UploadReceipt](i.call("POST", apitypes.UploadPath, testMeter, string(body)).want(200)); got.Inventory.Seq == 0 {
		i.t.Errorf("the receipt: %+v", got.Inventory)
	}
}

func TestUploadBooksUsage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startStepped(t, fleetSettings(t))
		scope, key := i.account()
		time.Sleep(time.Hour)
		ended, _ := json.Marshal(viewing(scope, "a", now(), 1000))
		body := fmt.Sprintf(`{"sessions":[%s],"later":1}`, ended)
		i.call("POST", apitypes.UploadPath, testMeter, body).want(400)
		i.call("POST", apitypes.UploadPath+"?service=hls", testMeter, `{"sessions":[{}]}`).want(400)
		i.call("POST", apitypes.UploadPath+"?service=hls", testMeter, `{"open_sessions":7}`).want(400)
		for range 2 {
			i.call("POST", apitypes.UploadPath+"?service=hls", testMeter, body).want(200)
		}
		time.Sleep(time.Minute)
		if u := read[UsageDocumentBody](i.call("GET", "/v1/usage", key, "").want(200)).Usage; len(u) != 1 || u[0].SentBytes != 1000 {
			t.Errorf("usage: %+v", u)
		}
	})
}

func TestOneRegistryOfServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := fleetSettings(t)
		const desk = "ok_the-key-of-the-help-desk"
		cfg.OperatorKeyFile = write(t, "operators", testOperator+"\n"+desk+" desk operate\n")
		i := startStepped(t, cfg)
		scope, _ := i.account()
		expect := func(want ...string) {
			t.Helper()
			var got []string
			for _, s := range read[struct{ Services []fleet.ListedService }](i.call("GET", "/v1/fleet/services", desk, "").want(200)).Services {
				line := s.ID + " " + string(s.Status)
				if s.Inventory != nil {
					line += fmt.Sprintf(" %s:%d", s.Inventory.ID, s.Inventory.Runs)
				}
				got = append(got, line)
			}
			if !slices.Equal(got, want) {
				t.Errorf("services %q, want %q", got, want)
			}
		}
		for id, archive := range map[string]string{"a": "A", "b": "B", "b-renamed": "B", "c": "C"} {
			i.pollAs(id, apitypes.ServicePoll{Report: apitypes.ServiceReport{Kind: "archive", Archive: archive}})
		}
		i.pollAs("in", apitypes.ServicePoll{Report: anIngest})
		for _, archive := range []string{"A", "B", "C", "D"} {
			i.uploadInventory(archive, "rc_"+archive, scope+"/cam")
		}
		expect("D unknown D:1", "a up A:1", "b up B:1", "b-renamed up B:1", "c up C:1", "in up")

		i.call("DELETE", "/v1/fleet/services/a?recordings=true", desk, "").want(403)
		i.call("DELETE", "/v1/fleet/services/a", desk, "").want(204)
		i.call("DELETE", "/v1/fleet/services/b?recordings=true", testOperator, "").want(204)
		i.call("DELETE", "/v1/fleet/services/in?recordings=true", testOperator, "").want(204)
		i.call("DELETE", "/v1/archives/C", testOperator, "").want(204)
		expect("A unknown A:1", "D unknown D:1")

		before := i.pollAs("", apitypes.ServicePoll{Report: anArchive}).Recording.Owners.Rev
		i.call("DELETE", "/v1/fleet/services/A?recordings=true", testOperator, "").want(204)
		i.call("DELETE", "/v1/fleet/services/A?recordings=true", testOperator, "").want(404)
		expect("D unknown D:1")
		if err := i.s.docs.Refresh(t.Context()); err != nil || i.pollAs("", apitypes.ServicePoll{Report: anArchive}).Recording.Owners.Rev == before {
			t.Errorf("an archive that still runs would not notice: %v", err)
		}
	})
}
