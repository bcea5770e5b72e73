package web

import (
	"compress/gzip"
	"context"
	"errors"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

const evil = `"><script>alert(1)</script>&`

func ptr[T any](v T) *T { return &v }

var noon = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)

func status() fleet.Status {
	return fleet.Status{
		State: fleet.Degraded, Condition: fleet.Partly, Home: "east", At: noon,
		Regions: []fleet.RegionStatus{{ID: "east", Name: evil, State: fleet.Well, Condition: fleet.Up, Edges: 1, EdgesUp: 1, Nodes: []fleet.NodeBrief{
			{ID: "east-origin", Role: fleet.Origin, Status: fleet.Up, CPU: ptr(0.126), Sessions: 3, SendMbps: 1.3, LastSeen: ptr(1), Since: 90},
			{ID: "east-edge1", Role: fleet.Edge, Status: fleet.Down, Reason: fleet.ClockOff, Since: 7300},
		}}},
		Events: []fleet.Event{
			{Status: fleet.Down, Node: "east-edge1", Region: "east", Reason: fleet.ClockOff, At: noon.Add(-time.Minute)},
			{Status: fleet.Saturated, Node: "east-edge1", Region: "east", At: noon.Add(-time.Hour), Until: new(noon.Add(-50 * time.Minute)), Times: 3, Earlier: []fleet.Reason{fleet.TurnsAway}, Reason: fleet.Busy},
		},
	}
}

func history() map[string][]fleet.Sample {
	return map[string][]fleet.Sample{"east-origin": {{Sessions: 1, SendMbps: 1, At: noon.Add(-40 * time.Second)}, {Sessions: 4, SendMbps: 2, At: noon.Add(-10 * time.Second)}}}
}

func get(t *testing.T, h http.Handler, r *http.Request) *httptest.ResponseRecorder {
	t.Helper()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// holds looks for texts in a page, and for what must not be in one.
func holds(t *testing.T, w *httptest.ResponseRecorder, texts ...string) {
	t.Helper()
	body := w.Body.String()
	for _, want := range texts {
		if !strings.Contains(body, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	for _, word := range []string{"<script>alert", "ZgotmplZ", "http-equiv", " style=", " onclick", "src=\"http", "%!"} {
		if strings.Contains(body, word) {
			t.Errorf("the page holds %q", word)
		}
	}
	policy := w.Header().Get("Content-Security-Policy")
	for _, tag := range []string{"style", "script"} {
		_, rest, _ := strings.Cut(body, "<"+tag+">")
		text, _, _ := strings.Cut(rest, "</"+tag+">")
		if !strings.Contains(policy, tag+"-src "+hash(text)) {
			t.Errorf("the policy does not allow the page's %s", tag)
		}
	}
	if strings.Contains(policy, "unsafe") {
		t.Errorf("policy %s", policy)
	}
}

func TestStatusPage(t *testing.T) {
	p := StatusPage{Name: evil, Read: func(time.Time) (fleet.Status, map[string][]fleet.Sample, bool) { return status(), history(), true }}
	w := get(t, p, httptest.NewRequest("GET", "/status", nil))
	holds(t, w, "<title>&#34;&gt;&lt;script&gt;alert(1)", "Working, but 1 of 2 relays is down", `data-state="down">down<`, ">clock is off, ", "13 %", "1.3 Mbit/s", "1 s ago", "never",
		"<b>east-edge1</b> is down: clock is off</p>", "Let NTP set the clock of the host.", `href="operator"`,
		"<b>east-edge1</b> has been down for 60 s: clock is off", "<b>east-edge1</b> was full 3 times within 10 min: takes no new viewers, then too busy for new viewers", "1 Nov 11:59:00 UTC",
		`points="-2,30 -2,20.8 0,20.8 75,2.0 100,8.2 102,8.2 102,30"`, "peak 4 in 40 s", `aria-label="from 1 to 3"`)
	p.Read = func(time.Time) (fleet.Status, map[string][]fleet.Sample, bool) {
		s := status()
		s.CutOff = true
		return s, nil, true
	}
	holds(t, get(t, p, httptest.NewRequest("GET", "/status", nil)), "<main data-stale>", "Cut off: this control API hears from nobody", "What follows is how it was before.")
	p.Read = func(time.Time) (fleet.Status, map[string][]fleet.Sample, bool) {
		s := status()
		s.Store = &fleet.StoreTrouble{Reason: "the disk of the store is full", Advice: "Make room."}
		return s, nil, true
	}
	holds(t, get(t, p, httptest.NewRequest("GET", "/status", nil)), `data-state="down">Nobody new is seated: the disk of the store is full`, "Current viewers stay. Make room.")
	p.Read = func(time.Time) (s fleet.Status, h map[string][]fleet.Sample, ok bool) { return s, h, false }
	if w := get(t, p, httptest.NewRequest("GET", "/status", nil)); w.Code != http.StatusNotFound {
		t.Errorf("without a fleet: %d", w.Code)
	}
}

// Whoever looks within a second sees one page.
func TestStatusPageIsShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads, there := 0, true
		h := StatusPage{Read: func(time.Time) (fleet.Status, map[string][]fleet.Sample, bool) {
			reads++
			return status(), history(), there
		}}.Shared()
		packed := httptest.NewRequest("GET", "/status", nil)
		packed.Header.Set("Accept-Encoding", "br, gzip")
		plain := get(t, h, httptest.NewRequest("GET", "/status", nil))
		holds(t, plain, "Working, but 1 of 2 relays is down")
		w := get(t, h, packed)
		z, err := gzip.NewReader(w.Body)
		if err != nil {
			t.Fatal(err)
		}
		if text, err := io.ReadAll(z); err != nil || string(text) != plain.Body.String() || w.Header().Get("Content-Encoding") != "gzip" {
			t.Errorf("packed it is another page, or none: %v", err)
		}
		if reads != 1 {
			t.Errorf("read %d times within a second", reads)
		}
		time.Sleep(time.Second)
		there = false
		if w := get(t, h, packed); w.Code != http.StatusNotFound || w.Header().Get("Content-Encoding") != "" {
			t.Errorf("a second later, without a fleet: %d", w.Code)
		}
	})
}

// The figures of a relay that is lost are those of another time, and a page that says "works" has no alert that
// contradicts it.
func TestNothingIsOutOfDate(t *testing.T) {
	lost := fleet.NodeBrief{ID: "x", Status: fleet.Down, Reason: fleet.Silent, CPU: ptr(0.5), Mem: ptr(0.5), Sessions: 41, SendMbps: 7, LastSeen: ptr(9)}
	f := newFigures(noon, lost, []fleet.Sample{{Sessions: 41, At: noon.Add(-time.Minute)}})
	if f.CPU+f.Mem+f.Sessions+f.Rate != "––––" || f.SessionsChart.Summary != "from 41 to 0" {
		t.Errorf("of a lost relay: %+v", f)
	}
	v := fleet.Overview{
		Regions: []fleet.RegionFull{{ID: "r", Condition: fleet.Up, Nodes: []fleet.NodeFull{
			{NodeBrief: fleet.NodeBrief{ID: "up", Status: fleet.Up}, Publishers: map[string]int{"tn_back": 1}}, {NodeBrief: fleet.NodeBrief{ID: "down", Status: fleet.Down}}, {NodeBrief: fleet.NodeBrief{ID: "full", Status: fleet.Saturated}},
		}}},
		Alerts: []fleet.Alert{
			{Type: fleet.RelayDown, Node: "up"}, {Type: fleet.RelayDown, Node: "up"}, {Type: fleet.RelayDown, Node: "down"}, {Type: fleet.RelayAdmitting, Node: "full"},
			{Type: fleet.RegionDown, Region: "r"}, {Type: fleet.PublisherGone, Node: "up", Scope: "tn_x"}, {Type: fleet.RelayDown, Node: "gone"},
			{Type: fleet.PublisherGone, Node: "up", Scope: "tn_back"},
		},
	}
	v.Alerts = append(v.Alerts, fleet.Alert{Type: fleet.RelayUp, Node: "up", At: noon})
	if all := newSentAlerts(v); all[0].At != noon || all[0].Past {
		t.Errorf("the first alert is %+v", all[0])
	}
	v.Alerts = v.Alerts[:len(v.Alerts)-1]
	for i, past := range []bool{true, false, false, true, true, false, false, true} {
		if a := newSentAlerts(v)[i]; a.Past != past {
			t.Errorf("alert %d, %s %s%s: no longer so %v", i, a.Type, a.Region, a.Node, a.Past)
		}
	}
}

func TestNotices(t *testing.T) {
	for _, tc := range []struct {
		n               fleet.NodeBrief
		reason, warning string
		want            string
	}{
		{fleet.NodeBrief{Status: fleet.Up}, "", "", ""},
		{fleet.NodeBrief{Status: fleet.Up}, "", "its relay has no link to x", "there, but something is wrong. Its relay has no link to x."},
		{fleet.NodeBrief{Status: fleet.Down, Reason: fleet.CutOff}, "nothing to pull from: no link to https://x/: timeout", "", "down: nothing to pull from. No link to https://x/: timeout. " + fleet.CutOff.Advice()},
		{fleet.NodeBrief{Status: fleet.Saturated}, "takes no new viewers: limits.sessions is reached", "", "full: takes no new viewers. limits.sessions is reached."},
		{fleet.NodeBrief{Status: fleet.Cordoned, Cordoned: true}, "", "", "closed to new viewers by an operator. Current viewers stay. Alerts are off while a relay is closed."},
		{fleet.NodeBrief{Status: fleet.Down, Reason: fleet.Silent, Cordoned: true}, "no heartbeat", "", "down: no heartbeat. " + fleet.Silent.Advice() + " Closed to new viewers by an operator, so alerts are off."},
	} {
		var all []string
		for _, v := range notices(tc.n, tc.reason, tc.warning) {
			all = append(all, strings.Join(append([]string{v.Text + "."}, v.More...), " "))
		}
		if got := strings.Join(all, " "); got != tc.want {
			t.Errorf("%+v: %q, want %q", tc.n, got, tc.want)
		}
	}
}

// What is true of several relays is said once.
func TestNoticesAreGathered(t *testing.T) {
	full := func(id string) fleet.NodeBrief {
		return fleet.NodeBrief{ID: id, Status: fleet.Saturated, Reason: fleet.Busy}
	}
	all := briefNotices([]fleet.NodeBrief{full("a"), {ID: "b", Status: fleet.Down, Reason: fleet.Silent}, {ID: "c", Status: fleet.Up}, full("d")})
	if len(all) != 2 || !slices.Equal(all[0].Nodes, []string{"a", "d"}) || !slices.Equal(all[1].Nodes, []string{"b"}) {
		t.Errorf("notices %+v", all)
	}
}

func TestFormats(t *testing.T) {
	for _, tc := range []struct{ got, want string }{
		{percent(nil), "–"}, {percent(ptr(0.0)), "0 %"}, {percent(ptr(0.995)), "100 %"}, {rate(0), "0.0 Mbit/s"},
		{span(119), "119 s"}, {span(120), "2 min"}, {span(7199), "119 min"}, {span(7200), "2 h"}, {span(172799), "47 h"}, {span(172800), "2 days"},
		{busy(nil), "–"}, {busy(&heartbeat.Admission{}), "off"}, {busy(&heartbeat.Admission{Enabled: true, Busy: 0.5}), "50 %"},
	} {
		if tc.got != tc.want {
			t.Errorf("%q, want %q", tc.got, tc.want)
		}
	}
}

// fakeDesk has one operator, and notes what is done.
type fakeDesk struct {
	did    []string
	search Search
	err    error
}

func (d *fakeDesk) Admits(key string) bool { return key == "ok_right" }

func (d *fakeDesk) Fleet(time.Time) (fleet.Overview, map[string][]fleet.Sample, bool) {
	s := status()
	v := fleet.Overview{State: s.State, Home: s.Home, At: s.At, Condition: s.Condition, Events: s.Events, Links: []fleet.Link{{From: "east-edge1", To: "east-origin", Cost: 17}},
		Alerts:       []fleet.Alert{{Type: fleet.PublisherGone, Scope: evil, At: noon}, {Type: fleet.RegionDown, Region: "east", Reason: "origin down", At: noon, Count: 3}},
		ViewerRelays: []selection.Relay{{ID: "east-edge9"}}, Degraded: true, Webhook: &fleet.Webhook{Set: true},
		Ongoing: []fleet.Trouble{{Alert: fleet.Alert{Type: fleet.FleetDown, At: noon}, Acknowledged: new(noon)}, {Alert: fleet.Alert{Type: fleet.RelayDown, Node: "east-edge1", At: noon}}}}
	for _, r := range s.Regions {
		full := fleet.RegionFull{ID: r.ID, Name: r.Name, State: r.State, Condition: r.Condition, Edges: r.Edges, EdgesUp: r.EdgesUp}
		for _, n := range r.Nodes {
			full.Nodes = append(full.Nodes, fleet.NodeFull{NodeBrief: n, URL: "https://" + n.ID + "/", Routes: "http://10.0.0.1:4480/routes", Reason: string(n.Reason) + ": 3m0s behind", Warning: evil, Cordoned: n.Role == fleet.Edge, Publishers: map[string]int{evil: 2}})
		}
		v.Regions = append(v.Regions, full)
	}
	return v, history(), true
}

func (d *fakeDesk) Tokens(_ context.Context, s Search) ([]Token, bool, error) {
	d.search = s
	return []Token{{ID: "t1", Scope: "tn_x", Stream: "st_x", Subject: evil, Nodes: []string{"east-edge1"}, Expires: noon}}, true, d.err
}

// emptyDesk finds no token.
type emptyDesk struct{ *fakeDesk }

func (emptyDesk) Tokens(context.Context, Search) ([]Token, bool, error) { return nil, false, nil }

func (d *fakeDesk) Cordon(_ context.Context, node string, on bool) error {
	d.did = append(d.did, "cordon "+node+" "+strconv.FormatBool(on))
	return d.err
}

func (d *fakeDesk) Acknowledge(_ context.Context, name string) error {
	d.did = append(d.did, "acknowledge "+name)
	return d.err
}

func (d *fakeDesk) TestAlerts(context.Context) error {
	d.did = append(d.did, "test")
	return d.err
}

func (d *fakeDesk) Streams(string) []Stream {
	return []Stream{
		{ID: "st_a", Scope: "tn_x", Namespace: evil, Sessions: map[string]int{"east-edge1": 3, "east-origin": 1}},
		{ID: "st_b", Scope: "tn_y", Sessions: map[string]int{"west-edge1": 1}},
	}
}

func (d *fakeDesk) Accounts(context.Context) map[string]string {
	return map[string]string{"tn_x": "Studio " + evil}
}

func (d *fakeDesk) Kick(_ context.Context, token string) error {
	d.did = append(d.did, "kick "+token)
	return d.err
}

func request(method, target, form string) *http.Request {
	r := httptest.NewRequest(method, target, strings.NewReader(form))
	r.SetBasicAuth("anybody", "ok_right")
	if form != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	return r
}

func TestOperatorPage(t *testing.T) {
	d := &fakeDesk{}
	h := Operator("mesh", d)
	w := get(t, h, request("GET", "/operator?of=tn_x&after=t0", ""))
	holds(t, w, "<title>mesh: relays", ">17<", "no longer has a publisher", "<b>Region east</b> takes no new viewers: origin down", "(3 changes within a minute)", "(no longer so)",
		"is down: clock is off</p>", "3m0s behind.", "Let NTP set the clock of the host.", "east-edge9", "no edge is known to serve", `href="status"`,
		`name="on" value="false"`, `name="token" value="t1"`, `href="operator/relays?after=t1&amp;of=tn_x"`, ">east-edge1</small>", `href="http://10.0.0.1:4480/routes"`)
	if d.search != (Search{Of: "tn_x", After: "t0"}) {
		t.Errorf("searched %+v", d.search)
	}
	holds(t, w, "<b>The fleet</b> took no new viewers in any region", "acknowledged at", `name="name" value="east-edge1"`, ">Send a test alert</button>", `value="east-origin"><input type="hidden" name="on" value="true">`)
	// Who steers by voice says what the button shows.
	buttons := regexp.MustCompile(`<button [^>]*aria-label="([^"]*)">([^<]*)<`).FindAllStringSubmatch(w.Body.String(), -1)
	for _, b := range buttons {
		if !strings.Contains(b[1], b[2]) {
			t.Errorf("the button %q is called %q", b[2], b[1])
		}
	}
	if len(buttons) < 2 {
		t.Errorf("%d buttons with names", len(buttons))
	}
	d.err = errors.New("store down")
	holds(t, get(t, h, request("GET", "/operator", "")), "They cannot be listed now", ">17<")
	holds(t, get(t, Operator("mesh", emptyDesk{d}), request("GET", "/operator?of=demo/cam", "")), "Nobody with this account or stream id")
}

func TestOperatorActions(t *testing.T) {
	d := &fakeDesk{}
	h := Operator("mesh", d)
	for _, tc := range []struct{ path, form, did string }{
		{"/operator/cordon", "node=east-edge1&on=true", "cordon east-edge1 true"},
		{"/operator/cordon", "node=east-edge1&on=false", "cordon east-edge1 false"},
		{"/operator/kick", "token=t1", "kick t1"},
		{"/operator/acknowledge", "name=east-edge1", "acknowledge east-edge1"},
		{"/operator/test-alert", "", "test"},
	} {
		w := get(t, h, request("POST", tc.path, tc.form))
		back, err := (&url.URL{Path: tc.path}).Parse(w.Header().Get("Location"))
		if w.Code != http.StatusSeeOther || err != nil || back.Path != "/operator" || d.did[len(d.did)-1] != tc.did {
			t.Errorf("POST %s %s: %d to %v, did %v", tc.path, tc.form, w.Code, back, d.did)
		}
	}
	d.err = errors.New("the store does not answer")
	if w := get(t, h, request("POST", "/operator/kick", "token=t1")); w.Code != http.StatusConflict || !strings.Contains(w.Body.String(), "the store does not answer") {
		t.Errorf("failed action: %d %s", w.Code, w.Body)
	}
	if w := get(t, h, request("POST", "/operator/kick", "token="+strings.Repeat("x", maxForm))); w.Code != http.StatusBadRequest {
		t.Errorf("long form: %d", w.Code)
	}
}

// Nobody else looks or acts, and no other page acts for the operator.
func TestOperatorIsAlone(t *testing.T) {
	d := &fakeDesk{}
	h := Operator("mesh", d)
	for _, r := range []*http.Request{httptest.NewRequest("GET", "/operator", nil), httptest.NewRequest("POST", "/operator/kick", nil)} {
		for _, key := range []string{"", "ok_wrong"} {
			if key != "" {
				r.SetBasicAuth("operator", key)
			}
			if w := get(t, h, r); w.Code != http.StatusUnauthorized || w.Header().Get("WWW-Authenticate") == "" || strings.Contains(w.Body.String(), "east") {
				t.Errorf("%s with key %q: %d", r.Method, key, w.Code)
			}
		}
	}
	r := httptest.NewRequest("GET", "/operator", nil)
	r.Header.Set("X-Requested-With", "fetch")
	if w := get(t, h, r); w.Code != http.StatusUnauthorized || w.Header().Get("WWW-Authenticate") != "" {
		t.Errorf("an open page is told %d, and its browser %q, want nothing", w.Code, w.Header())
	}
	for _, header := range [][2]string{{"Sec-Fetch-Site", "cross-site"}, {"Origin", "https://elsewhere.example"}} {
		r := request("POST", "/operator/kick", "token=t1")
		r.Header.Set(header[0], header[1])
		if w := get(t, h, r); w.Code != http.StatusForbidden {
			t.Errorf("from another page (%s): %d", header[0], w.Code)
		}
	}
	if len(d.did) != 0 {
		t.Errorf("did %v", d.did)
	}
}

// Text has a contrast of 4.5 and more in both colour schemes, as WCAG AA asks.
func TestContrast(t *testing.T) {
	light, dark, _ := strings.Cut(text("page.css"), "prefers-color-scheme: dark")
	for scheme, css := range map[string]string{"light": light, "dark": dark} {
		colours := make(map[string]float64)
		for _, m := range regexp.MustCompile(`--(\w+): #([0-9a-f]{3,6});`).FindAllStringSubmatch(css, -1) {
			colours[m[1]] = luminance(m[2])
		}
		for _, front := range []string{"text", "dim", "good", "bad", "warn", "calm"} {
			for _, back := range []string{"back", "panel"} {
				a, b := colours[front], colours[back]
				if c := (max(a, b) + 0.05) / (min(a, b) + 0.05); c < 4.5 {
					t.Errorf("%s: %s on %s has a contrast of %.1f", scheme, front, back, c)
				}
			}
		}
	}
}

func luminance(hex string) float64 {
	if len(hex) == 3 {
		hex = string([]byte{hex[0], hex[0], hex[1], hex[1], hex[2], hex[2]})
	}
	n, _ := strconv.ParseUint(hex, 16, 32)
	channel := func(v uint64) float64 {
		c := float64(v&255) / 255
		if c <= 0.04045 {
			return c / 12.92
		}
		return math.Pow((c+0.055)/1.055, 2.4)
	}
	return 0.2126*channel(n>>16) + 0.7152*channel(n>>8) + 0.0722*channel(n)
}

// silentDesk has a relay of which nothing is heard.
type silentDesk struct{ *fakeDesk }

func (silentDesk) Fleet(time.Time) (fleet.Overview, map[string][]fleet.Sample, bool) {
	n := fleet.NodeFull{NodeBrief: fleet.NodeBrief{ID: "a", Status: fleet.Down, Reason: fleet.Silent}, Reason: string(fleet.Silent)}
	return fleet.Overview{Regions: []fleet.RegionFull{{ID: "r", Nodes: []fleet.NodeFull{n}}}}, nil, true
}

// TestPublishersOfASilentRelay: it may have some, and the list of sessions may show them.
func TestPublishersOfASilentRelay(t *testing.T) {
	holds(t, get(t, Operator("mesh", silentDesk{&fakeDesk{}}), request("GET", "/operator", "")), `data-label="Publishers">unknown</td>`)
}

// closedDesk has an origin that an operator has closed.
type closedDesk struct{ *fakeDesk }

func (closedDesk) Fleet(time.Time) (fleet.Overview, map[string][]fleet.Sample, bool) {
	n := fleet.NodeFull{NodeBrief: fleet.NodeBrief{ID: "west-origin", Role: fleet.Origin, Status: fleet.Cordoned}, Cordoned: true, URL: "https://origin.west.example.com/<b>"}
	return fleet.Overview{Regions: []fleet.RegionFull{{ID: "r", Nodes: []fleet.NodeFull{n}}}}, nil, true
}

// TestClosedOrigin: what moqmesh fleet has closed the page can open, and its name breaks between words.
func TestClosedOrigin(t *testing.T) {
	holds(t, get(t, Operator("mesh", closedDesk{&fakeDesk{}}), request("GET", "/operator", "")),
		`name="node" value="west-origin"><input type="hidden" name="on" value="false">`, ">Open again</button>", "origin.<wbr>west.<wbr>example.<wbr>com/&lt;b&gt;</small>")
}
