package control

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
	"github.com/moqmesh/moqmesh/internal/usage/usagewire"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// upload sends records as an agent does.
func (i *instance) upload(path, node string, records ...sessionlog.Record) {
	i.t.Helper()
	var report any = usageReport{Node: node, Records: records}
	if path == "/v1/usage/running" {
		running := runningReport{Node: node}
		for _, r := range records {
			running.Records = append(running.Records, usagewire.OpenSessionOf(r, time.Time{}))
		}
		report = running
	}
	body, err := json.Marshal(report)
	if err != nil {
		i.t.Fatal(err)
	}
	i.call("POST", path, testMeter, string(body)).want(200)
}

// viewing is the record of a viewer who has been sent some bytes in the minute before a time.
func viewing(scope, tokenID string, at time.Time, sent uint64) sessionlog.Record {
	return sessionlog.Record{
		ID: "run-" + tokenID, At: at, Started: at.Add(-time.Minute), DurationSeconds: 60, Scope: scope, TokenID: tokenID,
		Kind: sessionlog.Viewer, SentBytes: sent, Metered: new(sessionlog.Metered),
	}
}

func TestUsageForAnInvoice(t *testing.T) {
	cfg := settings(t)
	cfg.Relays, cfg.FleetFile = nil, write(t, "fleet.json", `{"home":"eu","regions":[
		{"id":"eu","origin":{"id":"eu-origin","url":"https://origin.example"},"edges":[{"id":"eu-edge","url":"https://edge.example"}]}]}`)
	i := start(t, cfg)
	a := read[struct{ Scope, Key string }](i.call("POST", "/v1/accounts", testOperator, `{"name":"Acme"}`).want(201))
	cam := i.stream(a.Key, `{"namespace":"cam","public":true}`)
	seat := read[Descriptor](i.call("POST", "/v1/play/"+cam+"/admit", "", "").want(200))
	month := time.Date(now().Year(), now().Month(), 1, 0, 0, 0, 0, time.UTC).AddDate(0, -1, 0)
	i.upload("/v1/usage/running", "eu-edge", viewing(a.Scope, seat.TokenID, month.Add(15*time.Second), 4000))
	i.call("DELETE", "/v1/accounts/"+a.Scope, testOperator, "").want(204)

	ask := func(query string) answer {
		return i.call("GET", "/v1/usage?scope="+a.Scope+"&"+query, testOperator, "")
	}
	got := read[UsageDocumentBody](ask("by=stream,region,day&from=" + month.Format("2006-01")).want(200))
	want := UsagePart{Scope: a.Scope, Name: "Acme", Stream: cam, Namespace: "cam", Region: "eu", Start: month, Usage: Usage{Kind: "viewer", Seconds: 15, SentBytes: 1000}}
	if len(got.Parts) != 1 || got.Parts[0] != want || got.Name != "Acme" || got.Rounded != nil || !got.KeptFrom.IsZero() {
		t.Errorf("the month: %+v, want %+v", got, want)
	}
	odd := "from=" + url.QueryEscape(month.Add(10*time.Second).Format(time.DateTime))
	if got := read[UsageDocumentBody](ask(odd).want(200)); got.Rounded == nil || !got.Rounded.From.Equal(month) || got.Usage[0].SentBytes != 1000 {
		t.Errorf("from within an hour: %+v", got)
	}
	if sheet := ask(odd + "&format=csv&by=hour").want(200); !strings.HasPrefix(sheet.header.Get("Moqmesh-Rounded"), month.Format(time.RFC3339)) ||
		!strings.HasSuffix(sheet.body, ",1000,0,Acme,"+month.Format(time.RFC3339)+"\r\n") {
		t.Errorf("CSV: %v\n%s", sheet.header, sheet.body)
	}
	if got := read[UsageDocumentBody](ask("from=2001-01&to=2001-02").want(200)); !got.KeptFrom.Equal(month.AddDate(0, 0, -1)) {
		t.Errorf("a month that is not kept: %+v", got)
	}
	for query, reason := range map[string]string{
		"from=2026-12-02&to=2026-12-01": "is after to", "from=1.12.2026": "2026-12-01", "by=hour,day": "hour or day", "scope=Acme": "not its name",
	} {
		if a := i.call("GET", "/v1/usage?"+query, testOperator, "").want(400); !strings.Contains(a.body, reason) {
			t.Errorf("%s: %s", query, a.body)
		}
	}
}

// Quotas see open sessions, and do what the account is set to. Publishers are never touched.
func TestOverLimit(t *testing.T) {
	t.Parallel()
	i := start(t, settings(t))
	type account struct{ scope, key, stream, viewer, publisher string }
	accounts := make(map[string]account)
	for _, action := range []string{"warn", "refuse", "cut_off"} {
		var a account
		a.scope, a.key = i.account()
		i.call("PATCH", "/v1/accounts/"+a.scope, testOperator, fmt.Sprintf(`{"max_month_bytes":100000,"over_limit":%q}`, action)).want(200)
		a.stream = i.stream(a.key, `{"namespace":"cam","public":true}`)
		a.viewer = read[Descriptor](i.call("POST", "/v1/play/"+a.stream+"/admit", "", "").want(200)).TokenID
		a.publisher = read[Descriptor](i.call("POST", "/v1/tokens/publisher", a.key, `{"stream":"`+a.stream+`"}`).want(200)).TokenID
		running := viewing(a.scope, a.viewer, now(), 945_000)
		running.Started = running.At
		i.upload("/v1/usage/running", "edge", running)
		accounts[action] = a
	}
	valid := func(a account, id string) bool {
		return strings.Contains(i.call("GET", "/v1/tokens", a.key, "").want(200).body, id)
	}
	eventually(t, "the viewer is cut off", func() bool { return !valid(accounts["cut_off"], accounts["cut_off"].viewer) })
	for action, a := range accounts {
		eventually(t, action+" is logged", func() bool { return strings.Contains(i.log.String(), `reached its limit on traffic" scope=`+a.scope) })
		if action == "warn" {
			i.call("POST", "/v1/play/"+a.stream+"/admit", "", "").want(200)
		} else {
			eventually(t, action+" refuses new viewers", func() bool { return i.call("POST", "/v1/play/"+a.stream+"/admit", "", "").status == 503 })
		}
		if !valid(a, a.publisher) || valid(a, a.viewer) == (action == "cut_off") {
			t.Errorf("%s: publisher valid %v, viewer valid %v", action, valid(a, a.publisher), valid(a, a.viewer))
		}
	}
}

// wantUsageLost fails unless the operators are told that usage of a relay is missing.
func (i *instance) wantUsageLost(node string) {
	i.t.Helper()
	if raised := i.s.conditions.own.Report(time.Now()).Conditions; len(raised) != 1 || raised[0].Code != condition.UsageLost || raised[0].Key != node {
		i.t.Errorf("the conditions are %+v, want %s of %s", raised, condition.UsageLost, node)
	}
}

func TestLostUsageIsACondition(t *testing.T) {
	i := start(t, settings(t))
	i.upload("/v1/usage", "edge", sessionlog.Record{ID: "lost-1", At: now(), Kind: usagerecord.Lost, Reason: "deleted"})
	i.wantUsageLost("edge")
	if got := read[UsageDocumentBody](i.call("GET", "/v1/usage?scope=*", testOperator, "").want(200)); len(got.Usage) > 0 {
		t.Errorf("the report of a loss is booked as %+v", got.Usage)
	}
}
