package control

import (
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Keys of operators with each role.
const (
	annasKey = "ok_anna0123456789abcdef"
	bertsKey = "ok_bert0123456789abcdef"
	carlsKey = "ok_carl0123456789abcdef"
)

func withOperators(t *testing.T, cfg conf.Control) conf.Control {
	cfg.OperatorKeyFile = write(t, "operators", "# ours\r\n"+testOperator+"\r\n"+annasKey+" anna read\r\n"+bertsKey+"\tbert  Operate # until May\r\n"+carlsKey+" carl administer\r\n")
	return cfg
}

// TestRefusedOperatorsFile: whoever withdraws a key learns that the file was not taken, and the key still works.
func TestRefusedOperatorsFile(t *testing.T) {
	cfg := withOperators(t, fleetSettings(t))
	i := start(t, cfg)
	shown := func(doc string) string {
		if err := os.WriteFile(cfg.OperatorKeyFile, []byte(doc), 0o600); err != nil {
			t.Fatal(err)
		}
		_ = i.s.operators.Reload(t.Context())
		return read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200)).KeysRefused
	}
	if got := shown(testOperator + "\n" + annasKey + " anna reed"); !strings.Contains(got, "line 2") || strings.Contains(got, annasKey) {
		t.Errorf("of a faulty file operators read %q, want its line and no key", got)
	}
	if got := shown(testOperator); got != "" {
		t.Errorf("of a good one %q", got)
	}
}

type operation struct {
	OperationID string
	Security    []map[string][]string
	Role        Role `json:"x-role"`
}

// forOperators returns the calls of the API document that operators may make, by method and path.
func (i *instance) forOperators() map[[2]string]operation {
	i.t.Helper()
	all := make(map[[2]string]operation)
	for path, calls := range read[struct {
		Paths map[string]map[string]operation
	}](i.call("GET", "/v1/openapi.json", "", "").want(200)).Paths {
		for method, op := range calls {
			for _, s := range op.Security {
				if s["operator"] != nil || s["owner"] != nil {
					all[[2]string{strings.ToUpper(method), path}] = op
				}
			}
		}
	}
	return all
}

// TestRoles: each call is refused without the role that the API document names.
func TestRoles(t *testing.T) {
	roles := []Role{Read, Operate, Administer}
	i := start(t, withOperators(t, fleetSettings(t)))
	calls := i.forOperators()
	if len(calls) < 25 {
		t.Fatalf("only %d calls for operators", len(calls))
	}
	fill := strings.NewReplacer("{scope}", "x", "{id}", "x", "{key}", "x", "{node}", "x", "{name}", "x")
	for call, op := range calls {
		if !slices.Contains(roles, op.Role) || (op.Role == Read) != (call[0] == "GET") {
			t.Errorf("%v takes the role %q", call, op.Role)
		}
		for n, key := range []string{annasKey, bertsKey, carlsKey} {
			a := i.call(call[0], fill.Replace(call[1]), key, `{"unknown":`)
			if refused := !roles[n].Includes(op.Role); a.status == 401 || (a.status == 403) != refused {
				t.Errorf("%v with the role %s: %d %s", call, roles[n], a.status, a.body)
			}
		}
	}
	if a := i.call("POST", "/v1/accounts", bertsKey, "").want(403); !strings.Contains(a.body, "takes the role administer; bert has the role operate") {
		t.Error(a.body)
	}
	if n := strings.Count(i.call("GET", "/v1/changes", annasKey, "").want(200).body, "\n"); n > 0 {
		t.Errorf("%d refused calls are in the audit trail", n)
	}
}

// TestAuditTrail: after a run of every change that operators and accounts can make, each is in the trail with its
// author, and no secret is.
func TestAuditTrail(t *testing.T) {
	in := new(inbox)
	hook := httptest.NewServer(in)
	defer hook.Close()
	cfg := withOperators(t, fleetSettings(t))
	cfg.FleetFile = write(t, "fleet.json", `{"prices_per_gb":{"currency":"EUR"},`+twoRegions[1:])
	cfg.AlertURLFile, cfg.WebhookNetworks = write(t, "hook", hook.URL), []string{"127.0.0.1"}
	i := start(t, cfg)
	eventually(t, "an alert to acknowledge", func() bool {
		i.s.recordStore(time.Now().Add(-time.Minute), io.ErrUnexpectedEOF)
		i.s.recordStore(time.Now(), io.ErrUnexpectedEOF)
		return in.has("store.down") > 0
	})
	type made struct{ ID, Scope, Key string }
	var secrets []string
	do := func(method, path, key, body string) (v made) {
		t.Helper()
		a := i.call(method, path, key, body)
		if a.status/100 != 2 {
			t.Fatalf("%s %s: %d %s", method, path, a.status, a.body)
		}
		if a.body != "" {
			v = read[made](a)
		}
		secrets = append(secrets, key)
		if v.Key != "" {
			secrets = append(secrets, v.Key)
		}
		return v
	}
	do("POST", "/v1/fleet/alerts/store/acknowledge", bertsKey, "")
	do("POST", "/v1/fleet/alerts/test", bertsKey, "")
	account := do("POST", "/v1/accounts", carlsKey, `{"name":"ak_typed_here_by_mistake"}`)
	at := "/v1/accounts/" + account.Scope
	do("PATCH", at, carlsKey, `{"max_viewers":5}`)
	do("DELETE", at+"/keys/"+do("POST", at+"/keys", carlsKey, "").ID, carlsKey, "")
	stream := "/v1/streams/" + do("POST", "/v1/streams", account.Key, `{"namespace":"demo/cam"}`).ID
	do("PATCH", stream, bertsKey, `{"seats":5}`)
	do("DELETE", stream+"/keys/"+do("POST", stream+"/keys", account.Key, "").ID, account.Key, "")
	token := read[published](i.call("POST", "/v1/tokens/publisher", account.Key, `{"stream":"`+strings.TrimPrefix(stream, "/v1/streams/")+`"}`).want(200))
	do("DELETE", "/v1/tokens/"+token.TokenID, bertsKey, "")
	do("POST", "/v1/fleet/east-edge1/cordon", bertsKey, `{"on":true}`)
	own := "/v1/webhooks/" + do("POST", "/v1/webhooks", account.Key, `{"url":"`+startReceiver(t).URL+`/typed_here"}`).ID
	do("POST", own+"/test", bertsKey, "")
	do("DELETE", own, account.Key, "")
	i.reportRun(account.Scope + "/demo/cam")
	do("PATCH", "/v1/recordings/rc_a", account.Key, `{"public":false}`)
	do("PATCH", stream+"/recordings", bertsKey, `{"public":true}`)
	do("DELETE", stream+"/viewers", bertsKey, "")
	do("PATCH", "/v1/timelines/tl_a", account.Key, `{"public":false}`)
	do("DELETE", "/v1/timelines/tl_a", account.Key, "")
	do("DELETE", "/v1/recordings/rc_a", account.Key, "")
	do("DELETE", stream+"/recordings", bertsKey, "")
	do("DELETE", at+"/recordings", carlsKey, "")
	do("DELETE", "/v1/archives/one", carlsKey, "")
	do("POST", "/v1/fleet/confirm", carlsKey, "")
	i.joinAs(i.applicant("south", "a.example")).want(200)
	do("PATCH", "/v1/prices/south", carlsKey, `{"viewers":0.01}`)
	do("DELETE", "/v1/prices/south", carlsKey, "")
	do("DELETE", "/v1/members/a", carlsKey, "")
	i.reportService("hls1", anHLSServer)
	do("DELETE", "/v1/fleet/services/hls1", bertsKey, "")
	do("DELETE", stream, bertsKey, "")
	do("DELETE", at, testOperator, "")
	i.call("DELETE", at, carlsKey, "").want(404) // no change

	a := i.call("GET", "/v1/changes", annasKey, "").want(200)
	if a.header.Get("Content-Type") != linesType {
		t.Errorf("the trail is %s", a.header.Get("Content-Type"))
	}
	log := i.log.String()
	for _, s := range append(secrets, token.Token, "typed_here") {
		if strings.Contains(a.body, s) || strings.Contains(log, s) {
			t.Errorf("a secret is in the trail or in the log: %.8s…", s)
		}
	}
	var trail []Change
	found := make(map[string]bool)
	for line := range strings.Lines(a.body) {
		var c Change
		if err := json.Unmarshal([]byte(line), &c); err != nil {
			t.Fatal(err)
		}
		if trail = append(trail, c); c.From != "127.0.0.1" || c.At.IsZero() || c.Target == "" {
			t.Errorf("incomplete: %s", line)
		}
		if !strings.Contains(log, "target="+c.Target) || c.Call == "cordon" && !strings.Contains(log, "details="+strconv.Quote(string(c.Details))) {
			t.Errorf("the log does not tell of %s", line)
		}
		found[c.Call] = true
	}
	for call, op := range i.forOperators() {
		if slices.Contains(needLiveStream, op.OperationID) {
			continue
		}
		if issues := op.OperationID == "publisher-token" || op.OperationID == "viewer-token" || strings.HasSuffix(op.OperationID, "clip"); found[op.OperationID] != (call[0] != "GET" && !issues) {
			t.Errorf("%v is in the trail: %v", call, found[op.OperationID])
		}
	}
	first, last := trail[2], trail[len(trail)-1]
	if first.Who != "carl" || !first.Operator || first.Call != "add-account" || first.Target != "accounts/"+account.Scope || string(first.Details) != `{"name":"(secret)"}` {
		t.Errorf("the new account: %+v %s", first, first.Details)
	}
	if last.Call != "remove-account" || last.Who != "key "+access.Hash(testOperator)[:8] {
		t.Errorf("the last change: %+v", last)
	}
	if i := slices.IndexFunc(trail, func(c Change) bool { return c.Call == "add-stream" }); trail[i].Who != account.Scope || trail[i].Operator {
		t.Errorf("what the account did: %+v", trail[i])
	}
	rest := i.call("GET", "/v1/changes?after="+trail[0].ID, annasKey, "").want(200).body
	if diff := cmp.Diff(a.body[strings.Index(a.body, "\n")+1:], rest); diff != "" {
		t.Errorf("behind the first:\n%s", diff)
	}
}

// TestRolesAndTrailOnThePage: its actions take the role operate, and everybody who may read sees who took them.
func TestRolesAndTrailOnThePage(t *testing.T) {
	i := start(t, withOperators(t, fleetSettings(t)))
	page := func(method, path, key, form string) answer {
		return i.call(method, path, "", form, "Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(":"+key)),
			"Content-Type", "application/x-www-form-urlencoded")
	}
	for _, action := range []string{"cordon", "kick", "acknowledge", "test-alert"} {
		page("POST", "/operator/"+action, annasKey, "").want(403)
	}
	made := read[struct{ Key string }](i.call("POST", "/v1/accounts", carlsKey, `{"name":"<i>TV"}`).want(201))
	i.stream(made.Key, `{"namespace":"demo/cam"}`)
	if a := page("POST", "/operator/cordon", bertsKey, "node=east-edge1&on=true").want(200); !strings.Contains(a.body, `href="audit"`) {
		t.Error("the page does not link to the audit trail")
	}
	page("GET", "/operator/audit", made.Key, "").want(401)
	body := page("GET", "/operator/audit", annasKey, "").want(200).body
	rest := body
	for _, want := range []string{"bert", "cordon", "east-edge1", "127.0.0.1", "&lt;i&gt;TV", "add-stream", "demo/cam", "carl", "add-account"} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("%s is missing or out of order:\n%s", want, body)
		}
	}
}

// TestWithoutSecrets: keys are hidden wherever they stand, and names that only resemble them are not.
func TestWithoutSecrets(t *testing.T) {
	for _, name := range []string{"event_christmas", "shop/kiosk_entrance", "facebook_live_2026", "peak_district"} {
		if got := withoutSecrets(name); got != name {
			t.Errorf("%s becomes %s", name, got)
		}
	}
	i := start(t, settings(t))
	_, account := i.account()
	stream := read[struct{ Key string }](i.call("POST", "/v1/streams/"+i.stream(account, `{"namespace":"x"}`)+"/keys", account, "").want(201))
	for _, key := range []string{account, stream.Key, NewOperatorKey(), NodeToken(testMeter, "https://relay.example/"), "whsec_c2Vj+mV0LW9m/TI0LWJ5dGVz"} {
		for _, before := range []string{"", "my ", "my", "my_", `\n`} {
			if got := withoutSecrets(before + key); got != before+"(secret)" {
				t.Errorf("%s becomes %s", before+key, got)
			}
		}
	}
}
