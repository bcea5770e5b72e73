package control

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/token"
)

// applicant returns the request of a new machine with a fresh ticket.
func (i *instance) applicant(region, host string) apitypes.JoinRequest {
	i.t.Helper()
	key, err := token.GenerateKey("ES256", token.MemberKeyPrefix+rand.Text(), nil)
	if err != nil {
		i.t.Fatal(err)
	}
	v := read[apitypes.Invitation](i.call("POST", "/v1/members/tickets", testOperator, `{"region":"`+region+`"}`).want(201))
	if left := time.Until(v.Expires); left > time.Hour || left < 50*time.Minute {
		i.t.Errorf("the ticket lasts %v", left)
	}
	return apitypes.JoinRequest{Ticket: v.Ticket, URL: "https://" + host + "/", Key: "mk_" + rand.Text(), PublicKey: string(key.JSON())}
}

func (i *instance) joinAs(r apitypes.JoinRequest) answer {
	body, _ := json.Marshal(r)
	return i.call("POST", "/v1/members", "", string(body))
}

func (i *instance) beatWith(key, node string) answer {
	return i.call("POST", "/v1/fleet/heartbeat", key, `{"node":"`+node+`","seq":1,"relay_ok":true,"relay_boundaries":true,"scope_rev":1}`)
}

func (i *instance) peersOf(url, nodeToken string) answer {
	return i.call("GET", "/v1/cluster/connect?node="+url, nodeToken, "", peers.VersionHeader, peers.Version)
}

func TestTicketWorksOnce(t *testing.T) {
	i := start(t, fleetSettings(t))
	first := i.applicant("south", "edge.south.example")
	for status, change := range map[int]func(*apitypes.JoinRequest){
		401: func(r *apitypes.JoinRequest) { r.Ticket += "a" },
		409: func(r *apitypes.JoinRequest) { r.URL = "https://EDGE1.west.example:443" },
		422: func(r *apitypes.JoinRequest) {
			r.PublicKey = strings.Replace(r.PublicKey, token.MemberKeyPrefix, "", 1)
		},
	} {
		wrong := first
		change(&wrong)
		i.joinAs(wrong).want(status)
	}
	joined := read[apitypes.Membership](i.joinAs(first).want(200))
	if again := read[apitypes.Membership](i.joinAs(first).want(200)); joined.ID != "edge" || again.ID != "edge" || again.NodeToken != joined.NodeToken {
		t.Errorf("joined as %+v, and after a lost answer as %+v", joined, again)
	}

	other := i.applicant("south", "edge.north.example")
	contested := other.Ticket
	other.Ticket = first.Ticket
	i.joinAs(other).want(401)
	other.Ticket = "jt_expired"
	if err := i.s.store.Members().Invite(t.Context(), time.Now().Add(-time.Hour), access.Hash(other.Ticket), "south", time.Now().Add(-time.Second)); err != nil {
		t.Fatal(err)
	}
	i.joinAs(other).want(401)

	var racing sync.WaitGroup
	for n := range 4 {
		r := i.applicant("south", fmt.Sprintf("edge.%d.example", n))
		r.Ticket = contested
		racing.Go(func() { i.joinAs(r) })
	}
	racing.Wait()
	if all := read[apitypes.MemberList](i.call("GET", "/v1/members", testOperator, "").want(200)).Members; len(all) != 2 || all[1].ID != "edge-2" {
		t.Errorf("after four machines have used one ticket: %+v", all)
	}
}

func TestMemberKeyIsOnlyForItsRelay(t *testing.T) {
	i := start(t, fleetSettings(t))
	r := i.applicant("south", "a.example")
	m := read[apitypes.Membership](i.joinAs(r).want(200))
	i.beatWith(r.Key, "a").want(200)
	i.beatWith(r.Key, "east-origin").want(403)
	for _, path := range []string{"/v1/usage", "/v1/usage/running"} {
		i.call("POST", path, r.Key, `{"node":"a","records":[]}`).want(200)
		i.call("POST", path, r.Key, `{"node":"east-origin","records":[]}`).want(403)
	}
	for _, call := range []string{"POST /v1/archives/x/report", "GET /v1/fleet/recordings", "POST /v1/members/tickets", "DELETE /v1/members/a", "GET /v1/streams"} {
		method, path, _ := strings.Cut(call, " ")
		i.call(method, path, r.Key, "").want(401)
	}
	i.peersOf(m.URL, m.NodeToken).want(200)
	i.peersOf(westEdge, m.NodeToken).want(401)
}

func TestJoinAndRemove(t *testing.T) {
	i := start(t, fleetSettings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"cam"}`)
	a, b := i.applicant("south", "a.example"), i.applicant("south", "b.example")
	origin, edge := read[apitypes.Membership](i.joinAs(a).want(200)), read[apitypes.Membership](i.joinAs(b).want(200))
	i.beatAll(1)
	i.beatWith(a.Key, "a").want(200)
	i.beatWith(b.Key, "b").want(200)
	if got := i.offered(key, stream); !slices.Contains(got, "a") || !slices.Contains(got, "b") {
		t.Errorf("viewers are offered %v", got)
	}
	if got := i.peersOf(edge.URL, edge.NodeToken).body; !strings.Contains(got, a.URL) {
		t.Errorf("the second member of a region pulls from %s", got)
	}
	// Whoever dials a member sends it broadcasts without asking for its key.
	dialled := i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+stream+`"}`).want(200).body
	for _, url := range []string{westEdge, "https://edge1.east.example", "https://origin.west.example"} {
		dialled += i.peersOf(url, NodeToken(testMeter, url)).want(200).body
	}
	if strings.Contains(dialled, a.URL) {
		t.Errorf("publishers or relays of the file connect to a member: %s", dialled)
	}
	if doc := i.beat(heartbeat.Beat{Node: "west-edge1", Seq: 2, ScopeRev: 1}).Scope.Content; strings.Count(string(doc), token.MemberKeyPrefix) != 2 || strings.Contains(string(doc), `"d"`) {
		t.Errorf("want two public keys of members in %s", doc)
	}

	i.joinAs(i.applicant("east", "silent.example")).want(200)
	i.call("POST", "/v1/members/check-in", a.Key, `{"certificate":"CN=a"}`).want(200)
	v := read[apitypes.Removal](i.call("DELETE", "/v1/members/a", testOperator, "").want(200))
	if v.Certificate != "CN=a" || !slices.Equal(v.OlderRelays, []string{"west-edge1"}) || !slices.Contains(v.SilentRelays, "silent") {
		t.Errorf("the removal says %+v", v)
	}
	i.beatWith(a.Key, "a").want(410)
	i.call("POST", "/v1/members/check-in", a.Key, `{}`).want(410)
	i.joinAs(a).want(410)
	i.peersOf(origin.URL, origin.NodeToken).want(401)
	if got := i.peersOf(edge.URL, edge.NodeToken).want(200).body; strings.Contains(got, a.URL) || slices.Contains(i.offered(key, stream), "a") {
		t.Errorf("the removed relay is still offered, or among the peers %s", got)
	}
	if keys := i.scopeFile(heartbeat.Beat{Node: "east-origin", Seq: 2}).Members; len(keys) != 2 {
		t.Errorf("relays accept %d members, want 2", len(keys))
	}
	eventually(t, "new streams no longer wait for the removed relay", func() bool { return !slices.Contains(i.s.joins.enforcers.Behind(time.Now(), 2), "a") })
	i.call("DELETE", "/v1/members/a", testOperator, "").want(404)
	if got := i.call("DELETE", "/v1/members/west-edge1", testOperator, "").want(409).body; !strings.Contains(got, "certificate") {
		t.Errorf("removing a relay of the file: %s", got)
	}
	i.joinAs(i.applicant("south", "a.example")).want(200)
	i.beatWith(a.Key, "a").want(410)
}
