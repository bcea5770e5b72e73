package testfleet

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// AwaitReasons waits until everybody may read why these relays cannot serve, and returns when that was
// first so of each; "" = it is up.
func (f *Site) AwaitReasons(t *testing.T, want map[string]string) (at map[string]time.Time) {
	t.Helper()
	at = make(map[string]time.Time)
	testproc.Eventually(t, fmt.Sprint(want), func() error {
		var status struct {
			Regions []struct {
				Nodes []struct{ ID, Status, Reason string }
			}
		}
		if err := f.Ask("GET", "/v1/status", "", nil, &status); err != nil {
			return err
		}
		var wrong []string
		for _, r := range status.Regions {
			for _, n := range r.Nodes {
				reason, asked := want[n.ID]
				if !asked {
					continue
				}
				if n.Reason != reason || reason == "" && n.Status != "up" {
					wrong = append(wrong, fmt.Sprintf("%s is %s: %q", n.ID, n.Status, n.Reason))
				} else if at[n.ID].IsZero() {
					at[n.ID] = time.Now()
				}
			}
		}
		if len(wrong) > 0 {
			return fmt.Errorf("%s", strings.Join(wrong, ", "))
		}
		return nil
	})
	return at
}

// AlertLog notes the alerts that the operator gets.
type AlertLog struct {
	mu     sync.Mutex
	alerts []fleet.Alert
}

// CollectAlerts gives the API that is started later a webhook.
func (f *Site) CollectAlerts(t *testing.T) *AlertLog {
	t.Helper()
	o := new(AlertLog)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var a fleet.Alert
		if err := json.NewDecoder(r.Body).Decode(&a); err != nil {
			t.Errorf("an alert: %v", err)
		}
		o.mu.Lock()
		defer o.mu.Unlock()
		o.alerts = append(o.alerts, a)
	}))
	t.Cleanup(server.Close)
	file := f.Path(Hosts[0], "run/credentials/moqmesh-control.service/alert-webhook.url")
	if err := os.WriteFile(file, []byte(server.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	return o
}

func (o *AlertLog) Has(kind fleet.AlertType, node, reason string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	var others []string
	for _, a := range o.alerts {
		if a.Type == kind && a.Node == node && strings.HasPrefix(a.Reason, reason) {
			return nil
		}
		if a.Node == node || a.Type == fleet.AlertsMore {
			others = append(others, fmt.Sprintf("%s: %s", a.Type, a.Reason))
		}
	}
	return fmt.Errorf("%w: of %s he was told %q", testproc.ErrNotYet, node, others)
}
