package control

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/token"
)

// TestAgentsFollowTheStore: an API with the wrong store may have given agents newer revisions than those of the right
// store. They still get the documents of the right one.
func TestAgentsFollowTheStore(t *testing.T) {
	right := fleetSettings(t)
	i := start(t, right)
	scope, key := i.account()
	i.stream(key, `{"namespace":"demo/cam"}`)
	i.stop()

	wrong := fleetSettings(t)
	i = start(t, wrong)
	_, key = i.account()
	i.stream(key, `{"namespace":"other/cam"}`)
	other := i.beat(heartbeat.Beat{Node: "east-edge1", Seq: 1})
	i.stop()

	i = start(t, right)
	seq, got := uint64(1), heartbeat.Reply{}
	eventually(t, "the agent gets both files of the right store", func() bool {
		seq++
		r := i.beat(heartbeat.Beat{Node: "east-edge1", Seq: seq, ScopeRev: other.Scope.Rev, RoutesRev: other.Routes.Rev})
		if r.Scope != nil && r.Routes != nil {
			got = r
		}
		return got.Scope != nil
	})
	if f, err := token.ParseScopeFile(got.Scope.Content); err != nil || !f.Open(scope, "any") {
		t.Errorf("the scope file %s lacks %s, %v", got.Scope.Content, scope, err)
	}
	if r := i.beat(heartbeat.Beat{Node: "east-edge1", Seq: seq + 1, ScopeRev: got.Scope.Rev, RoutesRev: got.Routes.Rev}); r.Scope != nil || r.Routes != nil {
		t.Error("an agent that has both is given them again")
	}
}

// TestTokensNameTheirBroadcast: lists contain the path of the broadcast, since operators do not know stream ids.
func TestTokensNameTheirBroadcast(t *testing.T) {
	i := start(t, fleetSettings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/<cam>","public":true}`)
	i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200)
	list := read[struct{ Tokens []Token }](i.call("GET", "/v1/tokens", testOperator, "").want(200)).Tokens
	if len(list) != 1 || list[0].Namespace != "demo/<cam>" {
		t.Errorf("listed %+v", list)
	}
	if got := i.operatorPage(); !strings.Contains(got, "demo/&lt;cam&gt;") {
		t.Errorf("the page: %s", got)
	}
}
