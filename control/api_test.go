package control

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestAccess: each call rejects the wrong credentials before it reads the body.
func TestAccess(t *testing.T) {
	i := start(t, settings(t))
	_, account := i.account()
	stream := i.stream(account, `{"namespace":"demo/cam"}`) // the players of a public one may report without a token
	viewer := read[Descriptor](i.call("POST", "/v1/tokens/viewer", account, `{"stream":"`+stream+`"}`).want(200)).Token
	encoder := read[struct{ Key string }](i.call("POST", "/v1/streams/"+stream+"/keys", account, "").want(201)).Key
	keys := map[string]string{"none": "", "encoder": encoder, "operator": testOperator, "meter": testMeter, "account": account, "viewer": viewer, "wrong account": account + "x", "wrong": "ak_x_y"}
	for _, tc := range []struct {
		method, path string
		admits       []string
	}{
		{"POST", "/v1/accounts", []string{"operator"}},
		{"GET", "/v1/accounts", []string{"operator"}},
		{"DELETE", "/v1/accounts/tn_x", []string{"operator"}},
		{"GET", "/v1/accounts/tn_x", []string{"operator"}},
		{"PATCH", "/v1/accounts/tn_x", []string{"operator"}},
		{"POST", "/v1/accounts/tn_x/keys", []string{"operator"}},
		{"GET", "/v1/accounts/tn_x/keys", []string{"operator"}},
		{"DELETE", "/v1/accounts/tn_x/keys/first", []string{"operator"}},
		{"POST", "/v1/streams", []string{"account", "operator"}},
		{"GET", "/v1/streams", []string{"account", "operator"}},
		{"PATCH", "/v1/streams/x", []string{"account", "operator"}},
		{"DELETE", "/v1/streams/x", []string{"account", "operator"}},
		{"POST", "/v1/streams/x/keys", []string{"account", "operator"}},
		{"GET", "/v1/streams/x/keys", []string{"account", "operator"}},
		{"GET", "/v1/streams/x/status", []string{"account", "operator"}},
		{"GET", "/v1/streams/x/audience", []string{"account", "operator"}},
		{"DELETE", "/v1/streams/x/keys/y", []string{"account", "operator"}},
		{"GET", "/v1/timelines", []string{"account", "operator"}},
		{"GET", "/v1/timelines/x", []string{"account", "operator"}},
		{"POST", "/v1/timelines/x/clip", []string{"account", "operator"}},
		{"DELETE", "/v1/timelines/x", []string{"account", "operator"}},
		{"GET", "/v1/recordings", []string{"account", "operator"}},
		{"DELETE", "/v1/recordings/x", []string{"account", "operator"}},
		{"DELETE", "/v1/streams/x/recordings", []string{"account", "operator"}},
		{"DELETE", "/v1/accounts/x/recordings", []string{"account", "operator"}},
		{"GET", "/v1/archives", []string{"operator"}},
		{"DELETE", "/v1/archives/x", []string{"operator"}},
		{"POST", "/v1/archives/x/report", []string{"meter"}},
		{"POST", "/v1/webhooks", []string{"account", "operator"}},
		{"GET", "/v1/webhooks", []string{"account", "operator"}},
		{"POST", "/v1/webhooks/x/test", []string{"account", "operator"}},
		{"DELETE", "/v1/webhooks/x", []string{"account", "operator"}},
		{"POST", "/v1/tokens/publisher", []string{"account", "operator"}},
		{"POST", "/v1/tokens/ingest", []string{"encoder"}},
		{"POST", "/v1/tokens/viewer", []string{"account", "operator"}},
		{"POST", "/v1/tokens/refresh", []string{"viewer"}},
		{"GET", "/v1/streams/x/diagnosis", []string{"account", "operator"}},
		{"GET", "/v1/streams/x/viewers", []string{"account", "operator"}},
		{"GET", "/v1/streams/x/viewers/diagnosis?subject=x", []string{"account", "operator"}},
		{"GET", "/v1/tokens", []string{"account", "operator"}},
		{"DELETE", "/v1/tokens/x", []string{"account", "operator"}},
		{"POST", "/v1/measurements", []string{"viewer"}},
		{"POST", "/v1/play/" + stream + "/reports", []string{"viewer"}},
		{"POST", "/v1/fleet/heartbeat", []string{"meter"}},
		{"POST", "/v1/fleet/evidence", []string{"meter"}},
		{"POST", "/v1/fleet/scope-file", []string{"meter"}},
		{"POST", "/v1/fleet/poll", []string{"meter"}},
		{"POST", "/v1/fleet/upload", []string{"meter"}},
		{"GET", "/v1/fleet/services", []string{"operator"}},
		{"POST", "/v1/usage", []string{"meter"}},
		{"POST", "/v1/usage/running", []string{"meter"}},
		{"GET", "/v1/costs", []string{"operator"}},
		{"GET", "/v1/fleet/copies", []string{"operator"}},
		{"GET", "/v1/fleet/tree", []string{"operator"}},
		{"GET", "/v1/playback", []string{"operator"}},
		{"GET", "/v1/usage", []string{"account", "operator"}},
		{"GET", "/v1/fleet", []string{"operator"}},
		{"GET", "/v1/changes", []string{"operator"}},
		{"POST", "/v1/fleet/x/cordon", []string{"operator"}},
		{"POST", "/v1/fleet/alerts/test", []string{"operator"}},
		{"POST", "/v1/fleet/alerts/x/acknowledge", []string{"operator"}},
		{"GET", "/v1/cluster/connect?node=https://x", nil},
	} {
		for who, key := range keys {
			a := i.call(tc.method, tc.path, key, `{"unknown":`)
			if slices.Contains(tc.admits, who) == (a.status == http.StatusUnauthorized) {
				t.Errorf("%s %s as %s: %d", tc.method, tc.path, who, a.status)
			}
			if a.status == http.StatusUnauthorized && a.header.Get("WWW-Authenticate") != "Bearer" {
				t.Errorf("%s %s as %s: 401 without WWW-Authenticate", tc.method, tc.path, who)
			}
		}
	}
}

// TestProblems: all errors have the same form.
func TestProblems(t *testing.T) {
	i := start(t, settings(t))
	_, account := i.account()
	stream := i.stream(account, `{"namespace":"demo/cam"}`)
	for _, tc := range []struct {
		method, path, key, body string
		status                  int
		want                    string // in the response
	}{
		{"GET", "/v1/nothing", "", "", 404, "no such call"},
		{"PUT", "/v1/streams", "", "", 405, "no such call"},
		{"POST", "/v1/streams", account, "", 400, "body is required"},
		{"POST", "/v1/streams", account, `{"namespace":`, 400, "JSON"},
		{"POST", "/v1/streams", account, `{"namespace":"x","seat":1}`, 400, "body.seat: unexpected property"},
		{"POST", "/v1/streams", account, `{}`, 400, "namespace"},
		{"POST", "/v1/streams", account, `{"namespace":"x","seats":-1,"turn_s":0}`, 400, "body.turn_s"},
		{"POST", "/v1/streams", account, `{"namespace":"x","seats":1.5}`, 400, "body.seats"},
		{"POST", "/v1/streams", account, `{"namespace":"/x"}`, 400, "not a path"},
		{"POST", "/v1/streams", account, `{"namespace":"x/*"}`, 400, "not a path"},
		{"POST", "/v1/streams", account, `{"namespace":"demo/cam"}`, 409, "exists"},
		{"POST", "/v1/streams", account, `{"namespace":"` + strings.Repeat("x", smallBody) + `"}`, 413, "large"},
		{"PATCH", "/v1/streams/st_x", account, `{}`, 404, "no such thing"},
		{"POST", "/v1/play/" + stream + "/admit", "", "", 404, "no such thing"}, // the stream is not public
		{"POST", "/v1/tokens/viewer", account, `{"stream":"` + stream + `","ttl_s":5}`, 400, "body.ttl_s"},
		{"DELETE", "/v1/tokens/x", account, "", 404, "no such token"},
		{"DELETE", "/v1/accounts/tn_x", testOperator, "", 404, "no such thing"},
		{"POST", "/v1/fleet/heartbeat", testMeter, `{"node":"n","seq":1,"relay_ok":true,"cpu":-1}`, 400, `field \"cpu\" negative`},
		{"POST", "/v1/fleet/heartbeat", testMeter, `{"node":"n","relay_ok":true}`, 400, `missing field \"seq\"`},
		{"POST", "/v1/fleet/heartbeat", testMeter, strings.Repeat(" ", 1<<20+1), 413, "large"},
		{"POST", "/v1/usage", testMeter, `{"records":[{}]}`, 400, "record 1 has no id"},
		{"GET", "/v1/fleet", testOperator, "", 404, "no fleet file"},
		{"GET", "/v1/status", "", "", 404, "no fleet file"},
	} {
		a := i.call(tc.method, tc.path, tc.key, tc.body)
		var p Problem
		err := json.Unmarshal([]byte(a.body), &p)
		if a.status != tc.status || err != nil || p.Status != tc.status || p.Title == "" || !strings.Contains(a.body, tc.want) ||
			a.header.Get("Content-Type") != "application/problem+json" {
			t.Errorf("%s %s %.60s: %d %s %s, want %d with %q", tc.method, tc.path, tc.body, a.status, a.header.Get("Content-Type"), a.body, tc.status, tc.want)
		}
	}
}

// TestAcceptIsIgnored: responses are JSON, whatever the Accept header says.
func TestAcceptIsIgnored(t *testing.T) {
	i := start(t, fleetSettings(t))
	for _, accept := range []string{"text/html", "json", "text/html; ,", ";  .,", "\t;/,//.="} {
		if a := i.call("GET", "/v1/status", "", "", "Accept", accept).want(200); a.header.Get("Content-Type") != "application/json" {
			t.Errorf("Accept %q is answered with %s", accept, a.header.Get("Content-Type"))
		}
	}
}

// TestOpenAPI: the document contains every call with its parameters and responses, and all references in it are valid.
func TestOpenAPI(t *testing.T) {
	i := start(t, settings(t))
	doc := read[struct {
		Paths map[string]map[string]struct {
			OperationID string
			RequestBody *struct{ Content map[string]any }
			Responses   map[string]struct{ Content map[string]any }
			Security    []map[string][]string
		}
		Components struct {
			Schemas         map[string]struct{ Required []string }
			SecuritySchemes map[string]any
		}
	}](i.call("GET", "/v1/openapi.json", "", "").want(200))
	var got []string
	for path, calls := range doc.Paths {
		for method, op := range calls {
			got = append(got, strings.ToUpper(method)+" "+path)
			// An existing call does not respond with "no such call".
			a := i.call(strings.ToUpper(method), strings.NewReplacer("{scope}", "x", "{id}", "x", "{node}", "x", "{key}", "x").Replace(path), "", "")
			if strings.Contains(a.body, "no such call") {
				t.Errorf("%s %s is in the document and not served", method, path)
			}
			if (a.status == 401) != (len(op.Security) > 0) {
				t.Errorf("%s %s: %d without a credential, and the document says %v", method, path, a.status, op.Security)
			}
			if _, ok := op.Responses["default"].Content["application/problem+json"]; !ok || op.OperationID == "" {
				t.Errorf("%s %s: no problems or no name in the document", method, path)
			}
			for _, s := range op.Security {
				for name := range s {
					if doc.Components.SecuritySchemes[name] == nil {
						t.Errorf("%s %s: security %s is not explained", method, path, name)
					}
				}
			}
		}
	}
	slices.Sort(got)
	want := []string{
		"DELETE /v1/accounts/{scope}",
		"DELETE /v1/accounts/{scope}/keys/{key}",
		"DELETE /v1/accounts/{scope}/recordings",
		"DELETE /v1/archives/{id}",
		"DELETE /v1/fleet/services/{id}",
		"DELETE /v1/members/{id}",
		"DELETE /v1/prices/{region}",
		"DELETE /v1/recordings/{id}",
		"DELETE /v1/streams/{id}",
		"DELETE /v1/streams/{id}/keys/{key}",
		"DELETE /v1/streams/{id}/recordings",
		"DELETE /v1/streams/{id}/viewers",
		"DELETE /v1/timelines/{id}",
		"DELETE /v1/tokens/{id}",
		"DELETE /v1/webhooks/{id}",
		"GET /health",
		"GET /v1/accounts",
		"GET /v1/accounts/{scope}",
		"GET /v1/accounts/{scope}/keys",
		"GET /v1/archives",
		"GET /v1/changes",
		"GET /v1/cluster/connect",
		"GET /v1/costs",
		"GET /v1/fleet",
		"GET /v1/fleet/copies",
		"GET /v1/fleet/recordings",
		"GET /v1/fleet/services",
		"GET /v1/fleet/tree",
		"GET /v1/health",
		"GET /v1/members",
		"GET /v1/playback",
		"GET /v1/prices",
		"GET /v1/recordings",
		"GET /v1/status",
		"GET /v1/streams",
		"GET /v1/streams/{id}",
		"GET /v1/streams/{id}/audience",
		"GET /v1/streams/{id}/diagnosis",
		"GET /v1/streams/{id}/keys",
		"GET /v1/streams/{id}/status",
		"GET /v1/streams/{id}/viewers",
		"GET /v1/streams/{id}/viewers/diagnosis",
		"GET /v1/timelines",
		"GET /v1/timelines/{id}",
		"GET /v1/tokens",
		"GET /v1/usage",
		"GET /v1/webhooks",
		"PATCH /v1/accounts/{scope}",
		"PATCH /v1/prices/{region}",
		"PATCH /v1/recordings/{id}",
		"PATCH /v1/streams/{id}",
		"PATCH /v1/streams/{id}/recordings",
		"PATCH /v1/timelines/{id}",
		"POST /v1/accounts",
		"POST /v1/accounts/{scope}/keys",
		"POST /v1/archives/{id}/report",
		"POST /v1/fleet/alerts/test",
		"POST /v1/fleet/alerts/{name}/acknowledge",
		"POST /v1/fleet/confirm",
		"POST /v1/fleet/evidence",
		"POST /v1/fleet/heartbeat",
		"POST /v1/fleet/poll",
		"POST /v1/fleet/scope-file",
		"POST /v1/fleet/services/{id}/report",
		"POST /v1/fleet/upload",
		"POST /v1/fleet/{node}/cordon",
		"POST /v1/measurements",
		"POST /v1/members",
		"POST /v1/members/check-in",
		"POST /v1/members/tickets",
		"POST /v1/play/{id}/admit",
		"POST /v1/play/{id}/reports",
		"POST /v1/recordings/{id}/clip",
		"POST /v1/streams",
		"POST /v1/streams/{id}/events",
		"POST /v1/streams/{id}/keys",
		"POST /v1/timelines/{id}/clip",
		"POST /v1/tokens/ingest",
		"POST /v1/tokens/publisher",
		"POST /v1/tokens/refresh",
		"POST /v1/tokens/viewer",
		"POST /v1/usage",
		"POST /v1/usage/running",
		"POST /v1/webhooks",
		"POST /v1/webhooks/{id}/test",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("calls in the document (-want +got):\n%s", diff)
	}
	if beat := doc.Paths["/v1/fleet/heartbeat"]["post"]; !strings.Contains(fmt.Sprint(beat.RequestBody.Content), "Beat") {
		t.Errorf("a heartbeat takes %v", beat.RequestBody.Content)
	}
	for name, body := range map[string]string{
		"Beat": `{"node":"n","seq":1,"relay_ok":true}`, "UsageReport": `{"records":[{"id":"a"}]}`,
	} {
		path := map[string]string{"Beat": "/v1/fleet/heartbeat", "UsageReport": "/v1/usage"}[name]
		i.call("POST", path, testMeter, body).want(200)
		for _, field := range doc.Components.Schemas[name].Required {
			if !strings.Contains(body, `"`+field+`"`) {
				t.Errorf("%s needs %s in the document, and is taken without", name, field)
			}
		}
	}
	for _, path := range []string{"/v1/tokens/viewer", "/v1/play/{id}/admit"} {
		responses := doc.Paths[path]["post"].Responses
		if !strings.Contains(fmt.Sprint(responses["200"]), "Descriptor") || !strings.Contains(fmt.Sprint(responses["202"]), "Waiting") {
			t.Errorf("%s answers %v", path, responses)
		}
	}
}

func TestPagesOfAnyOriginMayMakeTheCallsOfViewers(t *testing.T) {
	i := start(t, settings(t))
	for path, allowed := range map[string]bool{
		"/v1/play/st_x/admit": true, "/v1/play/st_x/reports": true, "/v1/tokens/refresh": true, "/v1/measurements": true,
		"/v1/tokens/viewer": false, "/v1/accounts": false,
	} {
		a := i.call("OPTIONS", path, "", "", "Origin", "https://page.example", "Access-Control-Request-Method", "POST", "Access-Control-Request-Headers", "authorization")
		ok := a.status == 204 && a.header.Get("Access-Control-Allow-Origin") == "*" && strings.Contains(a.header.Get("Access-Control-Allow-Headers"), "Authorization")
		if ok != allowed {
			t.Errorf("preflight of %s: %d %v, want allowed: %v", path, a.status, a.header, allowed)
		}
		if a.header.Get("Access-Control-Allow-Credentials") != "" {
			t.Errorf("%s takes cookies", path)
		}
	}
	if a := i.call("POST", "/v1/tokens/refresh", "", "").want(401); a.header.Get("Access-Control-Allow-Origin") != "*" {
		t.Error("a page cannot read why it was refused")
	}
}
