package control

import (
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
)

func TestDeletionAsksAboutRecordings(t *testing.T) {
	for _, owner := range []string{"stream", "account"} {
		for _, choice := range []string{apitypes.KeepRecordings, apitypes.DeleteRecordings} {
			t.Run(owner+" "+choice, func(t *testing.T) {
				i := start(t, settings(t))
				scope, key := i.account()
				_, other := i.account()
				path := "/v1/streams/" + i.stream(key, `{"namespace":"cam","record":true}`)
				if owner == "account" {
					path = "/v1/accounts/" + scope
				}
				i.reportRun(scope + "/cam")
				kept := func(key string) []apitypes.Timeline {
					return read[apitypes.TimelinePage](i.call("GET", "/v1/timelines?kept=true", key, "").want(200)).Timelines
				}
				if refusal := i.call("DELETE", path, testOperator, "").want(409).body; !strings.Contains(refusal, "has_recordings") || len(kept(testOperator)) > 0 {
					t.Errorf("without a choice: %s, and %v are kept", refusal, kept(testOperator))
				}
				i.call("DELETE", path+"?recordings="+choice, testOperator, "").want(204)
				i.call("DELETE", path, testOperator, "").want(404)
				if all := kept(testOperator); len(all) != 1 || all[0].Deleting != (choice == apitypes.DeleteRecordings) {
					t.Errorf("kept: %+v", all)
				}
				if len(kept(other)) > 0 || owner == "stream" && len(kept(key)) != 1 {
					t.Error("an account does not get exactly its own")
				}
				if trail := i.call("GET", "/v1/changes", testOperator, "").want(200).body; strings.Count(trail, `"recordings":"`+choice) != 1 {
					t.Errorf("want the choice once in the audit trail: %s", trail)
				}
			})
		}
	}
}

func TestPagesListKeptRecordings(t *testing.T) {
	const own = "same-origin"
	i := start(t, settings(t))
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"cam","record":true}`)
	i.reportRun(scope + "/cam")
	i.open(testOperator, "/streams?id="+stream).reads("Keep its recordings", "Delete its recordings too")
	i.submit(testOperator, own, "remove-stream", "confirm=on&stream="+stream).want(409)
	i.submit(testOperator, own, "remove-stream", "confirm=on&recordings=keep&stream="+stream).reads("The stream is deleted, and its recordings are kept.")

	id := read[apitypes.TimelinePage](i.call("GET", "/v1/timelines?kept=true", key, "").want(200)).Timelines[0].ID
	for _, path := range []string{"/kept", "/kept?scope=" + scope, "/accounts?scope=" + scope} {
		i.open(testOperator, path).reads(scope+"/cam", id, "Play or download", "Delete permanently")
	}
	i.submit(testOperator, own, "remove-kept", "item="+id).reads("being deleted")
}

func TestOnlyAnOperatorsNewLinkOpensTheRecordingOfADeletedAccount(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"cam","record":true,"rewind":true}`)
	i.reportRun(scope + "/cam")
	i.reportService("archive", apitypes.ServiceReport{Kind: apitypes.ArchiveService, Archive: "one", URLs: []string{"https://archive.example/"}})
	link := func(by string) (jwt, id string) {
		clip := read[apitypes.Clip](i.call("POST", "/v1/recordings/rc_a/clip", by, `{"follow":true}`).want(200))
		address, _ := url.Parse(clip.URL)
		return address.Query().Get("jwt"), clip.TokenID
	}
	opens := func(jwt, run string) bool { // as an archive with the newest scope file decides
		file := filepath.Join(t.TempDir(), "scopes.json")
		if err := os.WriteFile(file, i.s.docs.Snapshot().ScopeFileContent(), 0o600); err != nil {
			t.Fatal(err)
		}
		gate, err := httpgate.New(t.Context(), httpgate.Auth{ScopeFile: file}, httpgate.SessionLog{}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		grant, err := gate.Recordings(t.Context(), jwt, scope+"/cam", run)
		return err == nil && gate.Holds(time.Now(), grant)
	}
	earlier := map[string]string{"a ticket": read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`","recordings":"all"}`).want(200)).Token}
	earlier["the account's link"], _ = link(key)
	earlier["an operator's link"], _ = link(testOperator)
	expectEarlier := func(want bool) {
		t.Helper()
		for what, jwt := range earlier {
			if opens(jwt, "r1") != want {
				t.Errorf("%s from before the deletion opens the recording: %t", what, !want)
			}
		}
	}
	expectEarlier(true)

	i.call("DELETE", "/v1/accounts/"+scope+"?recordings=keep", testOperator, "").want(204)
	jwt, id := link(testOperator)
	if !opens(jwt, "r1") || opens(jwt, "r2") {
		t.Error("the new link does not open exactly its recording")
	}
	expectEarlier(false)
	timeline := read[apitypes.TimelinePage](i.call("GET", "/v1/timelines?kept=true", testOperator, "").want(200)).Timelines[0].ID
	i.call("POST", "/v1/timelines/"+timeline+"/clip", testOperator, "").want(200)
	i.submit(testOperator, "same-origin", "recording", "item="+timeline).reads("Download as MP4")
	i.call("POST", "/v1/recordings/rc_a/clip", key, "").want(401)
	i.call("DELETE", "/v1/tokens/"+id, testOperator, "").want(204)
	if opens(jwt, "r1") {
		t.Error("the link works after it was withdrawn")
	}
}
