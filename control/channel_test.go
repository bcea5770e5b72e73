package control

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// inbox is a webhook that keeps what it gets.
type inbox struct {
	mu  sync.Mutex
	got []string
}

func (b *inbox) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.got = append(b.got, r.URL.Path+" "+string(body))
}

// has reports how many messages contain a text.
func (b *inbox) has(text string) (n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range b.got {
		if strings.Contains(m, text) {
			n++
		}
	}
	return n
}

// TestChannelsOfTheFleetFile: they are used beside the webhook of the settings, can be tested, and change with the file.
func TestChannelsOfTheFleetFile(t *testing.T) {
	in := new(inbox)
	hook := httptest.NewServer(in)
	defer hook.Close()
	cfg := fleetSettings(t)
	file, err := os.ReadFile(cfg.FleetFile)
	if err != nil {
		t.Fatal(err)
	}
	use := func(channels string) {
		t.Helper()
		if err := os.WriteFile(cfg.FleetFile, []byte(strings.Replace(string(file), "{", `{"alerts":[`+channels+`],`, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	pager, team := write(t, "pager", hook.URL+"/pager"), write(t, "team", hook.URL+"/team")
	i := start(t, cfg)
	if got := i.call("POST", "/v1/fleet/alerts/test", testOperator, "").want(409).body; !strings.Contains(got, "no channel") {
		t.Errorf("without a channel: %s", got)
	}
	use(`{"name":"pager","url_file":"` + pager + `","severity":"critical","remind_s":60},{"name":"team","url_file":"` + team + `","format":"slack"}`)
	if err := i.s.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	type results struct{ Channels []ChannelResult }
	if got := read[results](i.call("POST", "/v1/fleet/alerts/test", testOperator, "").want(200)).Channels; len(got) != 2 || got[0] != (ChannelResult{Name: "pager"}) || in.has("alerts.test") != 2 {
		t.Errorf("the test says %+v; arrived %d times", got, in.has("alerts.test"))
	}
	i.s.alerts.Raise([]fleet.Alert{{Type: fleet.RelayDown, Node: "east-edge1", Region: "east", Role: fleet.Edge, At: time.Now()}, {Type: fleet.RegionDown, Region: "east", At: time.Now()}})
	eventually(t, "both have what they take", func() bool { return in.has("/pager") == 2 && in.has("/team") == 3 })
	if in.has(`/pager {"type":"region.down"`) != 1 {
		t.Errorf("the pager got %v", in.got)
	}

	use(`{"name":"pager","url_file":"` + write(t, "empty", "\n") + `"}`)
	if err := i.s.Reload(t.Context()); err == nil || !strings.Contains(err.Error(), "is empty") {
		t.Errorf("Reload = %v, want the file that is empty", err)
	}
	use(`{"name":"pager","url_file":"/nowhere"}`)
	if err := i.s.Reload(t.Context()); err == nil || !strings.Contains(err.Error(), "/nowhere") {
		t.Errorf("Reload = %v, want the file that is missing", err)
	}
	v := read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200))
	if !v.Webhook.Set || !strings.Contains(v.Webhook.Reason, "/nowhere") {
		t.Errorf("the document says %+v", v.Webhook)
	}
	if got := read[results](i.call("POST", "/v1/fleet/alerts/test", testOperator, "").want(200)).Channels; len(got) != 2 {
		t.Errorf("the last good channels are not in use: %+v", got)
	}
}

func TestUnusableChannelIsOnlyACondition(t *testing.T) {
	in := new(inbox)
	hook := httptest.NewServer(in)
	defer hook.Close()
	cfg := fleetSettings(t)
	cfg.AlertURLFile = write(t, "hook", "not a URL")
	i := start(t, cfg)
	raised := func() bool {
		return slices.ContainsFunc(i.s.conditions.own.Report(time.Now()).Conditions, func(c condition.Condition) bool { return c.Code == condition.ChannelUnusable })
	}
	if !raised() {
		t.Error("no condition is raised")
	}
	if err := os.WriteFile(cfg.AlertURLFile, []byte(hook.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	i.s.alerts.RetryChannels()
	if i.call("POST", "/v1/fleet/alerts/test", testOperator, "").want(200); raised() || in.has("alerts.test") != 1 {
		t.Errorf("after the cure: raised %v, and the channel got %v", raised(), in.got)
	}
}

// TestAcknowledge: what goes on is listed, until somebody acknowledges it no longer than it lasts.
func TestAcknowledge(t *testing.T) {
	in := new(inbox)
	hook := httptest.NewServer(in)
	defer hook.Close()
	cfg := fleetSettings(t)
	cfg.AlertURLFile = write(t, "hook", hook.URL)
	i := start(t, cfg)
	eventually(t, "the alert arrives", func() bool {
		i.s.recordStore(time.Now().Add(-time.Minute), io.ErrUnexpectedEOF)
		i.s.recordStore(time.Now(), io.ErrUnexpectedEOF) // unless it was found well in between
		return in.has("store.down") == 1
	})
	ongoing := func() []fleet.Trouble {
		return read[fleet.Overview](i.call("GET", "/v1/fleet", testOperator, "").want(200)).Ongoing
	}
	if got := ongoing(); len(got) != 1 || got[0].Type != fleet.StoreDown || got[0].Acknowledged != nil {
		t.Fatalf("ongoing: %+v", got)
	}
	i.call("POST", "/v1/fleet/alerts/east-edge1/acknowledge", testOperator, "").want(404)
	i.call("POST", "/v1/fleet/alerts/store/acknowledge", testOperator, "").want(204)
	if got := ongoing(); len(got) != 1 || got[0].Acknowledged == nil {
		t.Errorf("once acknowledged: %+v", got)
	}
}
