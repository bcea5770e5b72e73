//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control"
	controlconf "github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
)

// pagesKey is that of both the operator and the agents.
const pagesKey = "ok_0123456789abcdef0123456789"

// startPagesAPI runs a control API with prices and a long name of a region, and returns its address.
func startPagesAPI(t *testing.T) string {
	dir, cfg := t.TempDir(), controlconf.Default()
	cfg.Listen, cfg.InternalListen, cfg.Store = "127.0.0.1:0", "", filepath.Join(dir, "store.db")
	cfg.Account.Calls, cfg.Account.TokenCalls = 0, 0 // tests create many streams at once
	cfg.FleetFile, cfg.OperatorKeyFile, cfg.MeterKeyFile = filepath.Join(dir, "fleet.json"), filepath.Join(dir, "keys"), filepath.Join(dir, "keys")
	fleet := `{"home":"eu","prices_per_gb":{"currency":"EUR","viewers":0.08},"regions":[{"id":"eu","name":"` + strings.Repeat("Westernmost", 9) + `",
		"origin":{"id":"origin","url":"https://origin.example"},"edges":[{"id":"edge","url":"https://edge.example"}]}]}`
	for file, text := range map[string]string{cfg.FleetFile: fleet, cfg.OperatorKeyFile: pagesKey} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	api, err := control.New(t.Context(), cfg, slog.New(slog.DiscardHandler))
	if err == nil {
		err = api.Listen()
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- api.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("Run: %v", err)
		}
	})
	return api.Addrs()["public"]
}

// TestPagesWithLongNames: nothing sticks out of the pages of accounts, streams, players and costs.
func TestPagesWithLongNames(t *testing.T) {
	t.Parallel()
	b, addr, long := testbrowser.Shared(t), startPagesAPI(t), strings.Repeat("Longname", 24)
	post := func(path, key, body string) (made struct{ Scope, Key, ID string }) {
		r, _ := http.NewRequest("POST", "http://"+addr+path, strings.NewReader(body))
		r.Header.Set("Authorization", "Bearer "+key)
		res, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if err := json.NewDecoder(res.Body).Decode(&made); err != nil || res.StatusCode >= 300 {
			t.Fatalf("%s: %s, %v", path, res.Status, err)
		}
		return made
	}
	account := post("/v1/accounts", pagesKey, `{"name":"`+long+`","max_streams":1,"max_month_bytes":9000000000000}`)
	stream := post("/v1/streams", account.Key, `{"namespace":"`+long[:120]+`"}`).ID
	post("/v1/usage", pagesKey, fmt.Sprintf(`{"node":"edge","records":[{"id":"a","at":%q,"scope":%q,"kind":"viewer","sent_bytes":8000000000000}]}`,
		time.Now().Format(time.RFC3339), account.Scope))
	for _, path := range []string{"accounts", "accounts?scope=" + account.Scope, "streams?id=" + stream, "players", "map"} {
		p := b.OpenURL(t, "page", "http://operator:"+pagesKey+"@"+addr+"/operator/"+path)
		for _, width := range []int64{1280, 360} {
			p.Emulate(t, "light", width)
			fits(t, p, path, width)
		}
	}
}
