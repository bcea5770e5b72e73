package control

import (
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// listed reads a list in pages of a size, and returns one field of each entry. It calls between after each page.
func (i *instance) listed(path, list, field string, size int, between func(last string)) (all []string) {
	i.t.Helper()
	for after := ""; ; {
		query := fmt.Sprintf("&limit=%d&after=%s", size, url.QueryEscape(after))
		page := read[object](i.call("GET", path+query, testOperator, "").want(200))
		entries := page[list].([]any)
		if len(entries) > size {
			i.t.Fatalf("%s: %d entries on a page of %d", path, len(entries), size)
		}
		for _, entry := range entries {
			all = append(all, entry.(object)[field].(string))
		}
		if after, _ = page["next"].(string); after == "" {
			return all
		}
		between(all[len(all)-1])
	}
}

func TestEveryListHasPages(t *testing.T) {
	i := start(t, retrySettings(t))
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"cam"}`)
	watched := show{instance: i, key: key, id: stream, began: now().Add(-time.Minute)}
	for n := range 3 {
		i.account()
		i.stream(key, fmt.Sprintf(`{"namespace":"%d"}`, n))
		i.call("POST", "/v1/accounts/"+scope+"/keys", testOperator, "").want(201)
		i.call("POST", "/v1/streams/"+stream+"/keys", key, "").want(201)
		i.call("POST", "/v1/webhooks", key, `{"url":"http://127.0.0.1:1/"}`).want(201)
		i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`"}`).want(200)
		i.measureAt("edge", watched.session(fmt.Sprint("viewer ", n), "1", nil))
		i.joinWith(fmt.Sprintf(`{"region":"r%d"}`, n), fmt.Sprintf("m%d.example", n))
		run := apitypes.RunSummary{ID: "rc_a", Broadcast: scope + "/cam", Run: "1", First: now(), Last: now()}
		own := run
		own.ID = fmt.Sprint("rc_", n)
		runs := []apitypes.ReportedRun{{RunSummary: run, Started: now()}, {RunSummary: own, Started: now()}}
		report := apitypes.ArchiveReport{Epoch: "e", Now: now(), Runs: runs}
		if _, err := i.s.store.Inventory().Report(t.Context(), now(), fmt.Sprint("a", n), report); err != nil {
			t.Fatal(err)
		}
	}
	eventually(t, "the viewers are saved", func() bool { return len(watched.viewers("").Viewers) == 3 })
	lists := map[string]struct{ path, list, field string }{
		"list-accounts":     {"/v1/accounts?", "accounts", "scope"},
		"list-account-keys": {"/v1/accounts/" + scope + "/keys?", "keys", "id"},
		"list-streams":      {"/v1/streams?", "streams", "id"},
		"list-stream-keys":  {"/v1/streams/" + stream + "/keys?", "keys", "id"},
		"list-webhooks":     {"/v1/webhooks?scope=" + scope, "webhooks", "id"},
		"list-tokens":       {"/v1/tokens?", "tokens", "id"},
		"list-viewers":      {"/v1/streams/" + stream + "/viewers?", "viewers", "subject"},
		"list-members":      {"/v1/members?", "members", "id"},
		"list-prices":       {"/v1/prices?", "regions", "region"},
		"list-recordings":   {"/v1/recordings?scope=" + scope, "recordings", "archive"},
		"list-timelines":    {"/v1/timelines?scope=" + scope, "timelines", "id"},
		"list-services":     {"/v1/fleet/services?", "services", "id"},
		"list-archives":     {"/v1/archives?", "archives", "id"},
	}
	for name, l := range lists {
		whole := i.listed(l.path, l.list, l.field, params.MaxPage, func(string) { t.Errorf("%s has pages", name) })
		for size := 1; size <= 3; size++ {
			got := i.listed(l.path, l.list, l.field, size, func(string) {})
			if len(got) < 3 || !slices.Equal(got, whole) {
				t.Errorf("%s in pages of %d: %v, want %v", name, size, got, whole)
			}
		}
		for _, wrong := range []string{"0", "1001"} {
			i.call("GET", l.path+"&limit="+wrong, testOperator, "").wantCode(400, codeInvalid)
		}
	}
	for _, op := range operationsOf(i.document()["paths"]) {
		if name := op["operationId"].(string); strings.HasPrefix(name, "list-") && lists[name].path == "" {
			t.Errorf("%s is not among %v", name, slices.Sorted(maps.Keys(lists)))
		}
	}

	const trail = "/v1/changes"
	whole, paged := i.call("GET", trail, testOperator, "").want(200), ""
	for query := "?since=2020-01-01T00:00:00Z&limit=7"; query != ""; {
		page := i.call("GET", trail+query, testOperator, "").want(200)
		paged += page.body
		query = regexp.MustCompile(`\?[^>]*`).FindString(page.header.Get("Link"))
	}
	if paged != whole.body || strings.Count(paged, "\n") < 15 {
		t.Errorf("the audit trail (-whole +paged):\n%s", cmp.Diff(whole.body, paged))
	}
	if newest := i.call("GET", trail+"?limit=2", testOperator, "").body; !strings.HasSuffix(paged, newest) {
		t.Errorf("the newest entries are %s", newest)
	}
}

// TestPagesWhileAListChanges deletes the entry that next names, and adds others.
func TestPagesWhileAListChanges(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	keys, made := "/v1/streams/"+i.stream(key, `{"namespace":"cam"}`)+"/keys", 0
	for path, body := range map[string]string{"/v1/streams": `{"namespace":"%d"}`, keys: `{"name":"%d"}`} {
		_, key := i.account()
		query := "?"
		if path == keys {
			key = testOperator
		} else {
			query += "prefix=1"
		}
		add := func() string {
			made++
			return read[Stream](i.call("POST", path, key, fmt.Sprintf(body, 1000+made)).want(201)).ID
		}
		var before []string
		for range 20 {
			before = append(before, add())
		}
		got := i.listed(path+query, path[strings.LastIndex(path, "/")+1:], "id", 3, func(last string) {
			i.call("DELETE", path+"/"+last, key, "").want(204)
			add()
		})
		for _, id := range before {
			if n := strings.Count(strings.Join(got, " "), id); n != 1 {
				t.Errorf("%s: %s is listed %d times", path, id, n)
			}
		}
	}
}

// TestCallersWhoDoNotPage get a thousand entries as before, and may continue behind the last id.
func TestCallersWhoDoNotPage(t *testing.T) {
	cfg := settings(t)
	i := start(t, cfg)
	scope, key := i.account()
	openTables(t, cfg.Store).exec(`WITH RECURSIVE c(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM c WHERE n < 1000)
		INSERT INTO streams (id, scope, namespace, public, created_ms) SELECT 'st_' || n, $1, n, 0, 0 FROM c`, scope)
	type page struct {
		Streams []Stream
		Next    string
	}
	first := read[page](i.call("GET", "/v1/streams", key, "").want(200))
	if len(first.Streams) != 1000 || first.Next != first.Streams[999].ID {
		t.Fatalf("%d streams, and next is %q", len(first.Streams), first.Next)
	}
	rest := read[page](i.call("GET", "/v1/streams?after="+first.Next, key, ""))
	if len(rest.Streams) != 1 || rest.Next != "" {
		t.Errorf("then %+v", rest)
	}
}

func TestStreamsByName(t *testing.T) {
	t.Run("SQLite", func(t *testing.T) { testStreamsByName(t, start(t, settings(t))) })
	t.Run("PostgreSQL", func(t *testing.T) {
		testtool.Slow(t)
		cfg := settings(t)
		cfg.Store = testpostgres.Start(t).Database()
		testStreamsByName(t, start(t, cfg))
	})
}

func testStreamsByName(t *testing.T, i *instance) {
	scope, key := i.account()
	_, stranger := i.account()
	i.stream(stranger, `{"namespace":"tü/a"}`)
	for _, name := range []string{"tü/a", "tü/ab", "Tü/c", "t%", "x/tü/a"} {
		i.stream(key, `{"namespace":"`+name+`"}`)
	}
	for query, want := range map[string]string{
		"namespace=t%C3%BC/a":                 "tü/a tü/a",
		"namespace=t%C3%BC/a&scope=" + scope:  "tü/a",
		"prefix=t%C3%BC/&scope=" + scope:      "tü/a tü/ab",
		"prefix=t%25":                         "t%",
		"namespace=t":                         "",
		"namespace=t%C3%BC/ab&prefix=t%C3%BC": "tü/ab",
	} {
		got := i.listed("/v1/streams?"+query, "streams", "namespace", 1, func(string) {})
		if slices.Sort(got); strings.Join(got, " ") != want {
			t.Errorf("%s: %v, want %s", query, got, want)
		}
	}
	found := i.call("GET", "/v1/streams?namespace=t%25&scope="+scope, stranger, "").want(200)
	own := read[struct{ Streams []Stream }](found)
	if len(own.Streams) != 0 {
		t.Errorf("another account finds %+v", own.Streams)
	}
}
