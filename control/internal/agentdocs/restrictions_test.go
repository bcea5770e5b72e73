package agentdocs

import (
	"fmt"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

func TestPublicRecordingsFailClosed(t *testing.T) {
	all := []store.Restriction{{Scope: "tn_modest", Stream: "st_a", Recordings: []string{"rc_b", "rc_a"}}, {Scope: "tn_long", Stream: "st_long"}}
	for n := range 40_000 {
		all[1].Recordings = append(all[1].Recordings, fmt.Sprintf("rc_%024d", n))
		all = append(all, store.Restriction{Scope: "tn_wide", Stream: fmt.Sprintf("st_%016d", n)})
	}
	lists, complete := publicRecordings(all)
	if got := lists["tn_modest"]; complete || len(got) != 1 || !slices.Equal(got["st_a"], []string{"rc_a", "rc_b"}) {
		t.Errorf("complete %t; the modest account has %v", complete, got)
	}
	if got := lists["tn_long"]["st_long"]; len(got) == 0 || !slices.Equal(got, all[1].Recordings[:len(got)]) || len(got) == 40_000 {
		t.Errorf("%d recordings are listed; want the newest", len(got))
	}
	if _, restricted := lists["tn_wide"][""]; !restricted {
		t.Error("the streams that were left out are not restricted")
	}
}
