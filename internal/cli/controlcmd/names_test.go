package controlcmd

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
)

const badName = "a\x1b[2J\nb\u202ec"

func wantEscaped(t *testing.T, what, out string) {
	t.Helper()
	if strings.ContainsAny(out, "\x1b\u202e") || strings.Contains(out, "J\n") || !strings.Contains(out, `a\x1b[2J\nb\u202ec`) {
		t.Errorf("%s prints %q", what, out)
	}
}

// TestNamesStayText: an older store can hold any name. Commands find it, and print it escaped.
func TestNamesStayText(t *testing.T) {
	entry := map[string]any{"id": "st_1", "scope": "tn_1", "name": badName, "namespace": badName, "subject": badName, "broadcast": badName, "who": badName, "target": badName, "later": 1}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		list := []any{entry}
		if r.URL.Query().Has("after") {
			list = []any{}
		}
		doc := entry
		if last := filepath.Base(r.URL.Path); strings.Contains("accounts streams keys tokens usage", last) {
			doc = map[string]any{strings.Replace(last, "usage", "parts", 1): list}
		}
		_ = json.NewEncoder(w).Encode(doc)
	}))
	defer api.Close()
	key, file := filepath.Join(t.TempDir(), "key"), filepath.Join(t.TempDir(), "accounts.json")
	name, _ := json.Marshal(badName)
	for file, content := range map[string]string{key: "ok_1", file: strings.ReplaceAll(`{"accounts":[{"name":X,"streams":[{"namespace":X,"seats":1}]}]}`, "X", string(name))} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range []string{
		"account|list", "account|show|X", "account|keys|X", "stream|list", "stream|show|X", "stream|keys|X", "stream|token|X",
		"fleet|tokens", "fleet|usage", "audit", "apply|" + file,
	} {
		wantEscaped(t, args, controlTool{t, api.URL, key}.do(strings.Replace(args, "|X", "|"+badName, 1)))
	}
}

// TestAccountsOfOneName: the API accepts them, and commands list the scopes to choose from.
func TestAccountsOfOneName(t *testing.T) {
	api, key := startControl(t)
	c, call := controlTool{t, api, key}, fleetCall{api: api, key: key}
	client, err := call.open()
	if err != nil {
		t.Fatal(err)
	}
	var made [2]controlapi.Account
	for i := range made {
		if _, err := client.Change(t.Context(), http.MethodPost, "/v1/accounts", body{"name": "Twin"}, &made[i]); err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(t.TempDir(), "accounts.json")
	if err := os.WriteFile(file, []byte(`{"accounts":[{"name":"Twin"}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range []string{"account|show|Twin", "stream|list|--account|Twin", "account|create|Twin", "apply|" + file} {
		if status, _, stderr := c.run(args); status != cli.ExitFailed || !strings.Contains(stderr, made[0].Scope) || !strings.Contains(stderr, made[1].Scope) {
			t.Errorf("moqmesh %s = %d: %s", args, status, stderr)
		}
	}
}

// TestQuotedNumbers: spreadsheets export them, and no message names a Go type.
func TestQuotedNumbers(t *testing.T) {
	for _, doc := range []string{
		"[[accounts]]\nname = 'a'\nmax_viewers = \"5000\"\nmax_streams = 1_000\n[[accounts.streams]]\nnamespace = 'b'\nseats = ' 7'",
		`{"accounts":[{"name":"a","max_viewers":"5000","max_streams":1000,"streams":[{"namespace":"b","seats":"7"}]}]}`,
	} {
		v, err := readWanted("-", strings.NewReader(doc))
		if err != nil || *v.Accounts[0].MaxViewers != 5000 || *v.Accounts[0].MaxStreams != 1000 || *v.Accounts[0].Streams[0].Seats != 7 {
			t.Errorf("%s: %+v, %v", doc, v, err)
		}
	}
	for line, want := range map[string]string{`max_viewers = "many"`: "want a whole number", `suspended = "x"`: "want true or false", `streams = 1`: "want a list"} {
		_, err := readWanted("-", strings.NewReader("[[accounts]]\nname = 'a'\n"+line))
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), ":3:") || strings.Contains(err.Error(), "main.") {
			t.Errorf("%s: %v, want %s", line, err, want)
		}
	}
}
