package control

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func TestMemberChangesItsAddress(t *testing.T) {
	i := start(t, fleetSettings(t))
	a, b := i.applicant("south", "a.example"), i.applicant("south", "b.example")
	before, edge := read[apitypes.Membership](i.joinAs(a).want(200)), read[apitypes.Membership](i.joinAs(b).want(200))
	move := func(to string) answer { return i.call("POST", "/v1/members/check-in", a.Key, `{"url":"`+to+`"}`) }
	move(b.URL).want(409)
	move(westEdge).want(409)
	move("http://c.example/").want(422)
	after := read[apitypes.Membership](move("https://c.example/").want(200))
	if again := read[apitypes.Membership](move("https://c.example/").want(200)); after.ID != before.ID || after.URL != "https://c.example/" || again.NodeToken != after.NodeToken {
		t.Errorf("joined as %+v, moved as %+v, and after a lost answer as %+v", before, after, again)
	}
	i.peersOf(after.URL, after.NodeToken).want(200)
	i.peersOf(before.URL, before.NodeToken).want(401)
	i.beatAll(1)
	i.beatWith(a.Key, "a").want(200)
	if got := i.peersOf(edge.URL, edge.NodeToken).want(200).body; !strings.Contains(got, after.URL) || strings.Contains(got, before.URL) {
		t.Errorf("the second member of the region pulls from %s", got)
	}
}
