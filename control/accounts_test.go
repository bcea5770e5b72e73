package control

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/token"
)

// TestAccountKeys: an account gets a new key and loses the old one, and keeps its streams.
func TestAccountKeys(t *testing.T) {
	i := start(t, settings(t))
	scope, first := i.account()
	stream := i.stream(first, `{"namespace":"demo/cam"}`)
	keys := "/v1/accounts/" + scope + "/keys"
	next := read[struct{ ID, Key string }](i.call("POST", keys, testOperator, `{"name":"next"}`).want(201))
	for _, key := range []string{first, next.Key} {
		if a := i.call("GET", "/v1/streams", key, "").want(200); !strings.Contains(a.body, stream) {
			t.Errorf("streams: %s", a.body)
		}
	}
	i.call("DELETE", keys+"/first", testOperator, "").want(204)
	i.call("GET", "/v1/streams", first, "").want(401)
	i.call("POST", "/v1/tokens/publisher", next.Key, `{"stream":"`+stream+`"}`).want(200)
	if a := i.call("GET", keys, testOperator, "").want(200); !strings.Contains(a.body, next.ID) || strings.Contains(a.body, "first") || strings.Contains(a.body, "ak_") {
		t.Errorf("keys: %s", a.body)
	}
	i.call("DELETE", keys+"/"+next.ID, testOperator, "").want(204)
	i.call("GET", "/v1/streams", next.Key, "").want(401)
}

// TestSuspension: relays end and refuse the sessions of a suspended account, even of the only one. Its viewers are told
// to ask again and get seats once it is resumed; the tokens that it had are good again.
func TestSuspension(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true}`)
	admit := "/v1/play/" + stream + "/admit"
	viewer := read[Descriptor](i.call("POST", admit, "", "").want(200)).Token
	publisher := read[published](i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+stream+`"}`).want(200)).Token
	encoder := read[struct{ Key string }](i.call("POST", "/v1/streams/"+stream+"/keys", key, "").want(201)).Key
	seq := uint64(0)
	relay := func() (codes []token.Code) {
		seq++
		f := i.scopeFile(heartbeat.Beat{Seq: seq})
		for _, t := range []string{viewer, publisher} {
			var refused *token.Error
			if _, _, err := f.Verify(time.Now(), t); errors.As(err, &refused) {
				codes = append(codes, refused.Code)
			}
		}
		return codes
	}
	if codes := relay(); len(codes) > 0 {
		t.Fatalf("refused before: %v", codes)
	}

	change := func(body string) Account {
		return read[Account](i.call("PATCH", "/v1/accounts/"+scope, testOperator, body).want(200))
	}
	if a := change(`{"suspended":true}`); a.Suspended == nil {
		t.Errorf("suspended: %+v", a)
	}
	if codes := relay(); len(codes) != 2 || codes[0] != token.OutOfScope {
		t.Errorf("relays refuse %v, want both for their scope", codes)
	}
	for _, call := range []struct {
		path, key, body string
		status          int
	}{
		{admit, "", "", 503}, {"/v1/tokens/refresh", viewer, "", 503}, {"/v1/tokens/viewer", key, `{"stream":"` + stream + `"}`, 503},
		{"/v1/tokens/publisher", key, `{"stream":"` + stream + `"}`, 403}, {"/v1/tokens/ingest", encoder, "", 403},
	} {
		a := i.call("POST", call.path, call.key, call.body).want(call.status)
		if !strings.Contains(a.body, "suspended") || (call.status == 503) != (a.header.Get("Retry-After") != "") {
			t.Errorf("%s: %v %s", call.path, a.header, a.body)
		}
	}
	if a := change(`{"suspended":false}`); a.Suspended != nil {
		t.Errorf("resumed: %+v", a)
	}
	if codes := relay(); len(codes) > 0 {
		t.Errorf("refused after: %v", codes)
	}
	i.call("POST", "/v1/tokens/refresh", viewer, "").want(200)
	i.call("POST", "/v1/tokens/ingest", encoder, "").want(200)
}

// TestAccountLimits: what exceeds a limit is refused with its number, and those who have a seat keep it.
func TestAccountLimits(t *testing.T) { synctest.Test(t, testAccountLimits) }

func testAccountLimits(t *testing.T) {
	i := startStepped(t, settings(t))
	made := read[struct{ Scope, Key string }](i.call("POST", "/v1/accounts", testOperator, `{"name":"A","max_streams":1,"max_viewers":2}`).want(201))
	stream := i.stream(made.Key, `{"namespace":"demo/cam"}`)
	if a := i.call("POST", "/v1/streams", made.Key, `{"namespace":"demo/other"}`).want(409); !strings.Contains(a.body, "limit of 1 streams") {
		t.Error(a.body)
	}
	seat := func(who string) answer {
		return i.call("POST", "/v1/tokens/viewer", made.Key, fmt.Sprintf(`{"stream":%q,"subject":%q}`, stream, who))
	}
	seat("a").want(200)
	seat("b").want(200)
	if a := seat("c").want(503); !strings.Contains(a.body, "limit of 2 viewers") || a.header.Get("Retry-After") == "" {
		t.Error(a.body)
	}
	seat("a").want(200)

	account := "/v1/accounts/" + made.Scope
	i.call("PATCH", account, testOperator, `{"max_viewers":null,"max_month_bytes":1000}`).want(200)
	seat("c").want(200)
	report, err := json.Marshal(map[string]any{"node": "n", "records": []any{map[string]any{"id": "1", "scope": made.Scope, "kind": "viewer", "at": time.Now(), "sent_bytes": 1000}}})
	if err != nil {
		t.Fatal(err)
	}
	i.call("POST", "/v1/usage", testMeter, string(report)).want(200)
	time.Sleep(time.Second) // the count of bytes is cached
	if a := seat("d").want(503); !strings.Contains(a.body, "limit of 1000 bytes") {
		t.Error(a.body)
	}
	v := read[struct {
		Name       string
		Streams    int
		Viewers    int
		MonthBytes int  `json:"month_bytes"`
		MaxStreams *int `json:"max_streams"`
	}](i.call("GET", account, testOperator, "").want(200))
	if v.Name != "A" || v.Streams != 1 || v.Viewers != 3 || v.MonthBytes != 1000 || v.MaxStreams == nil || *v.MaxStreams != 1 {
		t.Errorf("shown %+v", v)
	}
}

// TestViewerLimitInARush: viewers who come at the same time get no more seats than the account may have.
func TestViewerLimitInARush(t *testing.T) {
	i := start(t, settings(t))
	made := read[struct{ Key string }](i.call("POST", "/v1/accounts", testOperator, `{"max_viewers":3}`).want(201))
	stream := i.stream(made.Key, `{"namespace":"demo/cam","public":true}`)
	var all sync.WaitGroup
	var seated atomic.Int64
	for range 100 {
		all.Go(func() {
			if _, err := i.s.viewers.play(t.Context(), &playRequest{ID: stream}); err == nil {
				seated.Add(1)
			}
		})
	}
	all.Wait()
	if n := seated.Load(); n == 0 || n > 3 {
		t.Errorf("%d viewers are seated, with a limit of 3", n)
	}
}

// TestOperatorsManageStreams: an operator does for an account what its own key does.
func TestOperatorsManageStreams(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	if a := i.call("POST", "/v1/streams", testOperator, `{"namespace":"x"}`).want(400); !strings.Contains(a.body, "scope is missing") {
		t.Error(a.body)
	}
	i.call("POST", "/v1/streams?scope=tn_nobody", testOperator, `{"namespace":"x"}`).want(404)
	v := read[Stream](i.call("POST", "/v1/streams?scope="+scope, testOperator, `{"namespace":"x"}`).want(201))
	if v.Scope != scope {
		t.Errorf("the operator is shown %+v", v)
	}
	_, other := i.account()
	i.stream(other, `{"namespace":"y"}`)
	for path, want := range map[string]int{"/v1/streams": 2, "/v1/streams?scope=" + scope: 1} {
		if got := read[struct{ Streams []Stream }](i.call("GET", path, testOperator, "").want(200)).Streams; len(got) != want {
			t.Errorf("%s lists %d streams, want %d", path, len(got), want)
		}
	}
	if got := read[struct{ Streams []Stream }](i.call("GET", "/v1/streams?scope="+scope, other, "").want(200)).Streams; len(got) != 1 || got[0].Namespace != "y" {
		t.Errorf("an account lists the streams of another: %+v", got)
	}
	at := "/v1/streams/" + v.ID
	i.call("GET", at, other, "").want(404)
	if got := read[Stream](i.call("GET", at, key, "").want(200)); got.Namespace != "x" || got.Scope != "" {
		t.Errorf("shown %+v", got)
	}
	i.call("PATCH", at, testOperator, `{"seats":5}`).want(200)
	i.call("POST", at+"/keys", testOperator, "").want(201)
	i.call("POST", "/v1/tokens/publisher", testOperator, `{"stream":"`+v.ID+`"}`).want(200)
	i.call("DELETE", at, testOperator, "").want(204)
}
