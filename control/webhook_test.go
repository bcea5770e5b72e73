package control

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// TestWebhookTrouble: operators see why alerts are not delivered, until one is. The URL of the webhook is not shown.
func TestWebhookTrouble(t *testing.T) {
	var broken atomic.Bool
	broken.Store(true)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if broken.Load() {
			w.Header().Set("Retry-After", "0.1")
			w.WriteHeader(http.StatusBadGateway)
		}
	}))
	defer hook.Close()
	cfg := fleetSettings(t)
	cfg.AlertURLFile = write(t, "hook", hook.URL+"/secret")
	i := start(t, cfg)
	webhook := func() fleet.Webhook {
		return *read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200)).Webhook
	}
	if got := webhook(); !got.Set || got.Reason != "" || strings.Contains(i.operatorPage(), "do not arrive") {
		t.Errorf("before the first alert: %+v", got)
	}
	i.s.alerts.Raise([]fleet.Alert{{Type: fleet.RelayDown, Node: "east-edge1", Region: "east", At: time.Now()}})
	eventually(t, "the document says why", func() bool {
		got := webhook()
		return got.Reason == "the webhook answered 502 Bad Gateway" && time.Since(*got.Since) < time.Minute
	})
	if got := i.operatorPage(); !strings.Contains(got, "<b>Alerts</b> do not arrive") || !strings.Contains(got, "The webhook answered 502 Bad Gateway. Since <time") || !strings.Contains(got, "</html>") || strings.Contains(got, "secret") {
		t.Errorf("the page: %s", got)
	}
	broken.Store(false)
	eventually(t, "that is over", func() bool { return webhook().Reason == "" })
}

// TestNoWebhook: a missing webhook is shown, too.
func TestNoWebhook(t *testing.T) {
	i := start(t, fleetSettings(t))
	if got := read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200)).Webhook; got == nil || got.Set {
		t.Errorf("the document says %+v", got)
	}
	if got := i.operatorPage(); !strings.Contains(got, "this control API has no webhook") {
		t.Errorf("the page: %s", got)
	}
}

// operatorPage returns the operators' page of relays.
func (i *instance) operatorPage() string {
	r := httptest.NewRequest("GET", "/operator/relays", nil)
	r.SetBasicAuth("", testOperator)
	w := httptest.NewRecorder()
	i.s.api.ServeHTTP(w, r)
	return w.Body.String()
}

// TestAlertsInTheLog: the log contains what each alert is about, also if it was not delivered.
func TestAlertsInTheLog(t *testing.T) {
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusGone)
	}))
	defer hook.Close()
	cfg := fleetSettings(t)
	cfg.AlertURLFile = write(t, "hook", hook.URL)
	i := start(t, cfg)
	i.s.alerts.Raise([]fleet.Alert{
		{Type: fleet.PublisherGone, Node: "east-origin", Region: "east", Scope: "tn_a", At: time.Now()},
		{Type: fleet.RegionDown, Region: "west", At: time.Now()},
	})
	eventually(t, "both are given up", func() bool { return i.log.Count("alert not delivered") == 2 })
	for line := range strings.Lines(i.log.String()) {
		if about := strings.Contains(line, "root=tn_a") || strings.Contains(line, "region=west"); strings.Contains(line, "alert") && !about {
			t.Errorf("about what is this? %s", line)
		}
	}
}
