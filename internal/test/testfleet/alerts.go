package testfleet

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// AwaitReasons waits until everybody may read why these relays cannot serve, and returns when that was
// first so of each; "" = it is up.
func (f *Fleet) AwaitReasons(t *testing.T, want map[string]string) (at map[string]time.Time) {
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

// AwaitAlert waits until the operator was told something.
func (f *Fleet) AwaitAlert(t *testing.T, kind string) {
	t.Helper()
	testproc.Eventually(t, "alert "+kind, func() error {
		var fleet struct {
			Alerts []struct{ Type, Scope string }
		}
		if err := f.Ask("GET", "/v1/fleet", OperatorKey, nil, &fleet); err != nil {
			return err
		}
		for _, a := range fleet.Alerts {
			if a.Type == kind && a.Scope == f.Scope {
				return nil
			}
		}
		return fmt.Errorf("there are %v", fleet.Alerts)
	})
}

// AlertLog notes the alerts that the operator gets.
type AlertLog struct {
	mu     sync.Mutex
	alerts []map[string]any
}

// CollectAlerts gives the API that is started later a webhook. An alert with a wrong signature fails the test.
func (f *Fleet) CollectAlerts(t *testing.T) *AlertLog {
	t.Helper()
	const secret = "whsec_c2VjcmV0LW9mLTI0LWJ5dGVzLW9yLW1vcmU="
	verifier, err := standardwebhooks.NewWebhook(secret)
	if err != nil {
		t.Fatal(err)
	}
	o := new(AlertLog)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var a map[string]any
		body, err := io.ReadAll(r.Body)
		if err := errors.Join(err, verifier.Verify(body, r.Header), json.Unmarshal(body, &a)); err != nil {
			t.Errorf("an alert: %v", err)
		}
		o.mu.Lock()
		defer o.mu.Unlock()
		o.alerts = append(o.alerts, a)
	}))
	t.Cleanup(server.Close)
	f.Write(t, "alert.url", server.URL)
	f.Write(t, "alert.secret", secret)
	f.Control.Set(Settings{"operator_alert_url_file": "alert.url", "operator_alert_secret_file": "alert.secret"})
	return o
}

// Await returns the first alert of a type about a node whose reason has the given prefix, once it has arrived.
func (o *AlertLog) Await(t *testing.T, kind fleet.AlertType, node, reason string) (alert map[string]any) {
	t.Helper()
	testproc.Eventually(t, fmt.Sprintf("alert %s about %s", kind, node), func() error {
		o.mu.Lock()
		defer o.mu.Unlock()
		for _, alert = range o.alerts {
			got, _ := alert["reason"].(string)
			if alert["type"] == string(kind) && alert["node"] == node && strings.HasPrefix(got, reason) {
				return nil
			}
		}
		return fmt.Errorf("none with the reason %q among %v", reason, o.alerts)
	})
	return alert
}
