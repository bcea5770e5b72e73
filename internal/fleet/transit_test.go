package fleet

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// withHub returns a fleet file with a transit region, and regions of one relay each. Home is the first of those.
func withHub(hubKeys, settings string, regions ...string) string {
	all := []string{`{"id":"hub","transit":true,` + hubKeys + `}`}
	for _, id := range regions {
		all = append(all, fmt.Sprintf(`{"id":%q,"origin":{"id":%[1]q,"url":"https://%[1]s/","viewers":true}}`, id))
	}
	return fmt.Sprintf(`{"home":%q,%s"regions":[%s]}`, append(regions, "hub")[0], settings, strings.Join(all, ","))
}

const hubOrigin = `"origin":{"id":"hub","url":"https://hub/"}`

func parseWithHub(t *testing.T, settings string, regions ...string) *File {
	t.Helper()
	f, err := Parse([]byte(withHub(hubOrigin, settings, regions...)))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestTransitRefused(t *testing.T) {
	for want, doc := range map[string]string{
		"has no edges":        withHub(hubOrigin+`,"edges":[{"id":"e","url":"https://e/"}]`, "", "a"),
		"serves no viewers":   withHub(`"origin":{"id":"hub","url":"https://hub/","viewers":true}`, "", "a"),
		"none serves viewers": withHub(hubOrigin, ""),
	} {
		if _, err := Parse([]byte(doc)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%s) = %v, want %q", doc, err, want)
		}
	}
	f, err := Parse([]byte(withHub(hubOrigin+`,"capacity":"1 Gbit/s"`, `"latency_budget_ms":20,"prices_per_gb":{"currency":"EUR"},`, "a")))
	if err != nil || !strings.Contains(f.Warnings.Error(), "hub: capacity has no effect") {
		t.Errorf("a capacity for viewers: %+v, %v, want a warning", f, err)
	}
}

func TestStateWithTransitRegion(t *testing.T) {
	for _, tc := range []struct {
		regions, silent, want string
	}{
		{"a b", "", "fleet up up, hub up up, offered [a b], alerts []"},
		{"a b", "hub", "fleet degraded degraded, hub down down, offered [a b], alerts [relay.down hub]"},
		{"a b", "b", "fleet degraded degraded, hub up up, offered [a], alerts [region.down b relay.down b]"},
		{"a b", "a b", "fleet down down, hub up up, offered [a b], alerts [fleet.down fleet region.down a region.down b relay.down a relay.down b]"},
		{"a", "a", "fleet down down, hub up up, offered [a], alerts [region.down a relay.down a]"},
	} {
		alerts := []string{}
		f := parseWithHub(t, "", strings.Fields(tc.regions)...)
		s := newSim(t, f, func(_ time.Time, a Alert) { alerts = append(alerts, string(a.Type)+" "+a.Name()) })
		for _, id := range s.ids() {
			s.start(id)
			s.agents[id].on = !slices.Contains(strings.Fields(tc.silent), id)
		}
		s.run(time.Minute)
		v := s.state.Overview(s.now)
		var offered []string
		for _, r := range v.ViewerRelays {
			offered = append(offered, r.ID)
		}
		slices.Sort(alerts)
		got := fmt.Sprintf("fleet %s %s, hub %s %s, offered %v, alerts %v", v.State, v.Condition, v.Regions[0].State, v.Regions[0].Condition, offered, alerts)
		if got != tc.want {
			t.Errorf("regions %s, silent %q:\n got %s\nwant %s", tc.regions, tc.silent, got, tc.want)
		}
	}
}

func TestTransitRegionTakesOnlyPublishersThatNameIt(t *testing.T) {
	s := newSim(t, parseWithHub(t, `"near_origins":true,`, "a", "b"), func(time.Time, Alert) {})
	s.agents["hub"].beat.Links = []heartbeat.PeerLink{{URL: "https://b/", Up: true}}
	expect := func(region, want string) {
		t.Helper()
		entry := s.state.OriginsNear(region)
		got := entry.One.ID + ":"
		for _, r := range entry.All {
			got += " " + r.ID
		}
		if got != want {
			t.Errorf("a publisher that names %q gets %q, want %q", region, got, want)
		}
	}
	for _, id := range s.ids() {
		s.start(id)
	}
	expect("", "a: a b")
	expect("hub", "hub: hub a b")
	s.agents["a"].on = false
	s.run(time.Minute)
	expect("", "b: b")
	s.agents["b"].on = false
	s.run(time.Minute)
	expect("", "a: a")

	home := *s.file
	home.Home = "hub"
	s.state = NewState(s.now, &home)
	expect("", "hub: hub a b")
}

func TestTransitRegionIsTheLastFallbackOrigin(t *testing.T) {
	f := parseWithHub(t, "", "a", "b", "c", "d").With([]Joined{{ID: "j", Region: "j", URL: "https://j/"}})
	s := NewState(begin, f)
	for _, id := range []string{"d", "hub", "j"} {
		var dialled []string
		list, _ := s.Mesh("https://" + id + "/")
		for _, p := range list {
			dialled = append(dialled, p.ID)
		}
		if !slices.Equal(dialled, []string{"a", "b", "c"}) {
			t.Errorf("%s dials %v, want a, b and c", id, dialled)
		}
	}
}
