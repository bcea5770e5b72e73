package controlcmd

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/cli"
)

// TestWhatIfAsksTheAPI: cordons and rates come from the API; without traffic the load is assumed, and that is said.
func TestWhatIfAsksTheAPI(t *testing.T) {
	var file string
	api, key := startControl(t, func(cfg *conf.Control) { file = cfg.FleetFile })
	c := controlTool{t, api, key}
	c.do("fleet|cordon|east-edge2")
	if out := c.do("what-if|" + file); !strings.Contains(out, "the API reports no traffic") || !strings.Contains(out, "Cordoned: east-edge2") {
		t.Errorf("an idle fleet:\n%s", out)
	}

	// A fixed answer, since a live API takes relays for lost when the test stalls.
	mux := http.NewServeMux()
	mux.HandleFunc("/v1/fleet", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"regions":[{"id":"east","nodes":[{"id":"east-origin","role":"origin","status":"up"},
			{"id":"east-edge1","role":"edge","status":"up","send_mbps":300},{"id":"east-edge2","role":"edge","status":"up"}]}],
			"links":[{"from":"east-edge1","to":"east-origin","up":true,"mbps":12}],"later":1}`))
	})
	busy := httptest.NewServer(mux)
	defer busy.Close()
	c.api = busy.URL
	var p prediction
	if err := json.Unmarshal([]byte(c.do("what-if|--json|--lose|east-edge1|"+file)), &p); err != nil {
		t.Fatal(err)
	}
	if len(p.Links) != 2 || p.Links[0].Receiver != "east-edge2" || p.Links[0].Mbps.After != 12 || p.Regions[0].Mbps.After != 300 {
		t.Errorf("a busy fleet: %+v", p)
	}
	if a := p.Rules.Affinity; a.Skipped == "" || a.Reported != nil {
		t.Errorf("an API that counts no copies: %+v", a)
	}
	mux.HandleFunc("/v1/fleet/copies", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"watched":4,"copies":7,"regions":{"east":{"audiences":[{"viewers":25,"streams":4}]}}}`))
	})
	if out := c.do("what-if|" + file); !strings.Contains(out, "Copies: 8 without, 4 with; the relays report 7 now") || !strings.Contains(out, "24.0 without, 12.0 with") {
		t.Errorf("an API that does:\n%s", out)
	}

	other := filepath.Join(t.TempDir(), "other.json")
	doc, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(other, []byte(strings.Replace(string(doc), "east-edge1", "renamed", 1)), 0o600)
	}
	if status, _, stderr := c.run("what-if|" + other); err != nil || status != cli.ExitFailed || !strings.Contains(stderr, "--with") {
		t.Errorf("another fleet's file: %d, %s, %v", status, stderr, err)
	}
}
