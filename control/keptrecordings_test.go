package control

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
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
