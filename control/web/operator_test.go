package web

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

func TestSentenceHasOneStop(t *testing.T) {
	for text, want := range map[string]string{"it is full": "It is full.", "it is full.": "It is full.", "did you mean port?": "Did you mean port?"} {
		if got := sentence(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// fixedDesk has a fleet of the test's choice.
type fixedDesk struct {
	*fakeDesk
	fleet fleet.Overview
}

func (d fixedDesk) Fleet(time.Time) (fleet.Overview, map[string][]fleet.Sample, bool) {
	return d.fleet, nil, true
}

// An alert stays active for a while after its relay has recovered.
func TestActiveAlertOfARelayThatWorks(t *testing.T) {
	v := mesh()
	v.Regions[1].Nodes[1].Status = fleet.Down
	for _, node := range []string{"east-edge1", "west-edge1"} {
		v.Ongoing = append(v.Ongoing, fleet.Trouble{Alert: fleet.Alert{Type: fleet.RelayDown, Node: node, Reason: "no heartbeat", At: noon}})
	}
	holds(t, get(t, Operator("mesh", fixedDesk{&fakeDesk{}, v}), request("GET", "/operator", "")),
		"<b>east-edge1</b> was down: no heartbeat", "no longer so", "<b>west-edge1</b> is down: no heartbeat</span>")
}

// readerDesk is that of an operator who may only read.
type readerDesk struct{ *fakeDesk }

func (readerDesk) MayOperate(context.Context) bool             { return false }
func (d readerDesk) Protectable(id string) []Stream            { return d.Streams(id) }
func (readerDesk) Protect(context.Context, string, bool) error { return nil }

func TestReadersSeeNoActions(t *testing.T) {
	w := get(t, Operator("mesh", readerDesk{&fakeDesk{}}), request("GET", "/operator", ""))
	holds(t, w, "Protection of streams", "Active alerts")
	for _, text := range []string{`method="post"`, ">Action<", "“Disconnect”"} {
		if strings.Contains(w.Body.String(), text) {
			t.Errorf("the page has %s", text)
		}
	}
}

// Nobody may report the link to a dead relay.
func TestLinksOfADeadRelay(t *testing.T) {
	v := mesh()
	dead := &v.Regions[0].Nodes[1]
	dead.Status, dead.Reason = fleet.Down, string(fleet.Silent)
	page := get(t, Operator("mesh", fixedDesk{&fakeDesk{}, v}), request("GET", "/operator/map", "")).Body.String()
	_, leg, _ := strings.Cut(page, `id="relay-east-edge1"`)
	if _, leg, _ = strings.Cut(leg, "data-weight="); !strings.HasPrefix(leg, `"0"><span>no link`) {
		t.Errorf("its link is drawn as %.40s", leg)
	}
}

// odd is a name that earlier releases have stored.
const odd = "a\u202eb\x1bc\nd"

// oddDesk has it wherever a desk has names.
type oddDesk struct{ *fakeDesk }

func (oddDesk) Accounts(context.Context) map[string]string { return map[string]string{"tn_x": odd} }
func (oddDesk) Streams(string) []Stream {
	return []Stream{{ID: "st_a", Scope: "tn_x", Namespace: odd, Sessions: map[string]int{"east-edge1": 3}}}
}
func (d oddDesk) Protectable(id string) []Stream            { return d.Streams(id) }
func (oddDesk) Protect(context.Context, string, bool) error { return nil }
func (oddDesk) Tokens(context.Context, Search) ([]Token, bool, error) {
	return []Token{{ID: "t1", Scope: "tn_x", Stream: "st_a", Namespace: odd, Subject: odd}}, false, nil
}
func (oddDesk) Changes(context.Context, int) ([]Change, error) {
	return []Change{{Who: "tn_x", Target: "accounts/tn_x", Details: "a\u202eb\x1b"}}, nil
}
func (oddDesk) Fleet(time.Time) (fleet.Overview, map[string][]fleet.Sample, bool) {
	v := mesh()
	v.Alerts = []fleet.Alert{{Type: fleet.PublisherGone, Scope: "tn_x", Reason: "a\u202eb\x1b"}}
	return v, nil, true
}

func TestStoredNamesAreEscaped(t *testing.T) {
	for _, path := range []string{"/operator", "/operator/map?stream=st_a", "/operator/audit"} {
		w := get(t, Operator("mesh", oddDesk{&fakeDesk{}}), request("GET", path, ""))
		holds(t, w, `a\u202eb\x1bc\nd`)
		if page := w.Body.String(); strings.ContainsAny(page, "\u202e\x1b") || strings.Contains(page, "c\nd") {
			t.Errorf("%s shows a name as it is stored", path)
		}
	}
}

func TestServicesOnThePage(t *testing.T) {
	v := mesh()
	v.Services = []fleet.Service{
		{ID: "archive1", Kind: "archive", Status: fleet.Down, Reason: string(fleet.ServiceSilent)},
		{ID: "hls1", Kind: "hls", Status: fleet.Up, Warning: "<disk> is full"},
	}
	v.Unrecorded = []string{"<cam>"}
	for _, a := range []fleet.Alert{{Type: fleet.ServiceDown, Node: "archive1"}, {Type: fleet.ServiceDown, Node: "hls1"}, {Type: fleet.RecordingMissing}} {
		v.Ongoing = append(v.Ongoing, fleet.Trouble{Alert: a})
	}
	holds(t, get(t, Operator("mesh", fixedDesk{&fakeDesk{}, v}), request("GET", "/operator", "")),
		`role="status" data-state="degraded"`, `id="service-archive1"`, "<b>archive1</b> is down</span>", "<b>hls1</b> was down",
		"<b>Recording</b> is missing", "&lt;disk&gt; is full", "&lt;cam&gt;")
}

func TestShortagesOnThePage(t *testing.T) {
	v := mesh()
	for _, scope := range []string{"tn_a", ""} {
		a := fleet.Alert{Type: apitypes.ShortageBegan, Node: "hls1", Resource: "connections", Scope: scope, Reason: "it has run out of connections"}
		v.Ongoing = append(v.Ongoing, fleet.Trouble{Alert: a})
	}
	holds(t, get(t, Operator("mesh", fixedDesk{&fakeDesk{}, v}), request("GET", "/operator", "")),
		"<b>tn_a</b> uses the most at hls1 and is being cut back: it has run out of connections", "<b>hls1</b> has run out of connections")
}

// crowdedDesk has more tokens than fit a page.
type crowdedDesk struct{ *fakeDesk }

func (crowdedDesk) Tokens(context.Context, Search) ([]Token, bool, error) {
	return []Token{{ID: "t1"}, {ID: "t2", Nodes: []string{"east-edge1"}}}, true, nil
}

func TestConnectedTokensComeFirst(t *testing.T) {
	w := get(t, Operator("mesh", crowdedDesk{&fakeDesk{}}), request("GET", "/operator", ""))
	holds(t, w, "kick-t1", "kick-t2", "after=t2")
	if page := w.Body.String(); strings.Index(page, "kick-t1") < strings.Index(page, "kick-t2") {
		t.Error("an unused token comes before a connected one")
	}
}

// sevenTokensDesk has more tokens than the page shows at once.
type sevenTokensDesk struct{ *fakeDesk }

func (sevenTokensDesk) Tokens(context.Context, Search) ([]Token, bool, error) {
	return make([]Token, 7), false, nil
}

func TestFurtherTokensAreFolded(t *testing.T) {
	for query, want := range map[string][2]int{"": {5, 2}, "?of=tn_x": {7, 0}} {
		page := get(t, Operator("mesh", sevenTokensDesk{&fakeDesk{}}), request("GET", "/operator/relays"+query, "")).Body.String()
		shown, folded, _ := strings.Cut(page, `<details id="more-tokens"><summary>2 more<`)
		if got := [2]int{strings.Count(shown, `id="kick-`), strings.Count(folded, `id="kick-`)}; got != want {
			t.Errorf("%q shows and folds %v tokens, want %v", query, got, want)
		}
	}
}

func TestNameOfAServiceIsNotRepeated(t *testing.T) {
	v := fleet.Overview{Services: []fleet.Service{{ID: "hls", Kind: "hls"}, {ID: "hls2", Kind: "hls"}}}
	holds(t, get(t, Operator("mesh", fixedDesk{&fakeDesk{}, v}), request("GET", "/operator", "")), `>hls</th>`, `>hls2 <span class="dim">hls</span>`)
}
