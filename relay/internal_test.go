package relay

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/listener"
	"github.com/moqmesh/moqmesh/relay/internal/ops"
)

// prefix begins the name of every series.
const prefix = "moqmesh_relay_"

// metrics is a parsed scrape.
type metrics struct {
	help, kind map[string]int     // lines by series name
	value      map[string]float64 // by series with labels
}

var metricLine = regexp.MustCompile(`^([a-z_0-9]+)(\{.*\})? (\S+)$`)

func (n *node) scrape(t *testing.T) metrics {
	t.Helper()
	status, body := get(t, n.url("internal", "/metrics"))
	if status != 200 {
		t.Fatalf("/metrics: status %d: %s", status, body)
	}
	m := metrics{make(map[string]int), make(map[string]int), make(map[string]float64)}
	for line := range strings.Lines(body) {
		line = strings.TrimSpace(line)
		if rest, ok := strings.CutPrefix(line, "# HELP "); ok {
			name, _, _ := strings.Cut(rest, " ")
			m.help[name]++
			continue
		}
		if rest, ok := strings.CutPrefix(line, "# TYPE "); ok {
			name, _, _ := strings.Cut(rest, " ")
			m.kind[name]++
			continue
		}
		parts := metricLine.FindStringSubmatch(line)
		if parts == nil {
			t.Fatalf("/metrics: line %q", line)
		}
		v, err := strconv.ParseFloat(parts[3], 64)
		if err != nil {
			t.Fatalf("/metrics: line %q: %v", line, err)
		}
		m.value[parts[1]+parts[2]] = v
	}
	return m
}

// counted waits until a counter has reached a value, and returns that scrape. A relay counts what it has sent, so a frame
// can arrive before it or its subscription is counted.
func (n *node) counted(t *testing.T, series string, least float64) (m metrics) {
	t.Helper()
	eventually(t, fmt.Sprint(series, " reaches ", least), func() bool {
		m = n.scrape(t)
		return m.value[series] >= least
	})
	return m
}

// sum adds up the values of a series, whatever its labels.
func (m metrics) sum(name string) (total float64) {
	for series, v := range m.value {
		if base, _, _ := strings.Cut(series, "{"); base == name {
			total += v
		}
	}
	return total
}

func TestMetricsShape(t *testing.T) {
	n := start(t)
	pub, sub := dial(t, n.url("moqt", "/")), dial(t, n.url("https", "/"))
	w := pub.publish(t, "x", "video")
	s := sub.view(t, "x", "video")
	for i := range uint64(3) {
		write(t, w, i, "0123456789", "0123456789")
		expect(t, s, i, "0123456789", "0123456789")
	}
	m := n.scrape(t)
	for name, lines := range m.help {
		if lines != 1 || m.kind[name] != 1 {
			t.Errorf("%s has %d HELP and %d TYPE lines, want one each", name, lines, m.kind[name])
		}
	}
	for series, want := range map[string]float64{
		`moqmesh_relay_bytes_total{role="subscriber",tier=""}`:                60,
		`moqmesh_relay_frames_total{role="publisher",tier=""}`:                6,
		`moqmesh_relay_groups_total{role="publisher",tier=""}`:                3,
		`moqmesh_relay_subscriptions_opened_total{role="publisher",tier=""}`:  1,
		`moqmesh_relay_subscriptions_opened_total{role="subscriber",tier=""}`: 1,
		`moqmesh_relay_viewers_opened_total{role="publisher",tier=""}`:        1,
		`moqmesh_relay_viewers_opened_total{role="subscriber",tier=""}`:       1,
		`moqmesh_relay_sessions{transport="quic"}`:                            1,
		`moqmesh_relay_sessions{transport="webtransport"}`:                    1,
		`moqmesh_relay_sessions{transport="websocket"}`:                       0,
		`moqmesh_relay_sessions_by_rtt_seconds{le="1"}`:                       2,
		`moqmesh_relay_sessions_by_rtt_seconds{le="+Inf"}`:                    2,
		`moqmesh_relay_sessions_by_queue_bytes{le="+Inf"}`:                    2,
		`moqmesh_relay_sessions_opened_total{tier=""}`:                        2,
		`moqmesh_relay_sessions_closed_total{tier=""}`:                        0,
		`moqmesh_relay_broadcasts`:                                            1,
		`moqmesh_relay_draining_sessions`:                                     0,
	} {
		if got, ok := n.counted(t, series, want).value[series]; !ok || got != want {
			t.Errorf("%s = %v (there: %v), want %v", series, got, ok, want)
		}
	}
	const (
		sent    = `moqmesh_relay_bytes_total{role="publisher",tier=""}`
		headers = 6 * 8 // at most
	)
	if got := n.counted(t, sent, 60).value[sent]; got > 60+headers {
		t.Errorf("%v bytes went out for 60 of payload", got)
	}
	pub.leave()
	sub.leave()
	n.settled(t, 0)
	m = n.scrape(t)
	for _, what := range []string{"subscriptions_opened_total", "subscriptions_closed_total", "viewers_opened_total", "viewers_closed_total"} {
		if got := m.sum(prefix + what); got != 2 {
			t.Errorf("%s = %v after the end, want 2", what, got)
		}
	}
}

// Of the groups that arrive while a viewer is there, one in 16 is timed, and no way
// through the relay is longer than the test.
func TestForwardingIsTimed(t *testing.T) {
	n := start(t)
	began := time.Now()
	w := dial(t, n.url("moqt", "/")).publish(t, "x", "video")
	s := dial(t, n.url("https", "/")).view(t, "x", "video")
	for i := range uint64(16) {
		write(t, w, i, "frame")
		expect(t, s, i, "frame")
	}
	var count, sum float64
	eventually(t, "a group is timed", func() bool {
		m := n.scrape(t)
		count, sum = m.value[prefix+`forward_seconds_count{tier=""}`], m.value[prefix+`forward_seconds_sum{tier=""}`]
		return count > 0 && sum > 0
	})
	if count != 1 || sum > time.Since(began).Seconds() {
		t.Errorf("%v groups of 16 timed, %v s in all; want one", count, sum)
	}
}

// What closed is never more than what opened, also while both change.
func TestClosedNeverAboveOpened(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	n := start(t)
	var stop atomic.Bool
	done := make(chan struct{})
	go func() {
		defer close(done)
		egress := &n.sessions.Tiers.Get("").Egress
		for !stop.Load() {
			egress.SubscriptionsOpened.Add(1)
			egress.AnnouncesStarted.Add(1)
			egress.SubscriptionsClosed.Add(1)
			egress.AnnouncesEnded.Add(1)
		}
	}()
	defer func() { stop.Store(true); <-done }()
	for range 200 {
		m := n.scrape(t)
		for closed, opened := range map[string]string{
			"subscriptions_closed_total": "subscriptions_opened_total",
			"announces_ended_total":      "announces_started_total",
		} {
			if ended, begun := m.sum(prefix+closed), m.sum(prefix+opened); ended > begun {
				t.Fatalf("%s %v is above %s %v", closed, ended, opened, begun)
			}
		}
	}
}

// Each kind of control traffic is counted in its class, both ways, and
// media in none.
func TestControlBytesByClass(t *testing.T) {
	for _, v := range []lite.Version{lite.V03, lite.V04, lite.V05, lite.V06} {
		t.Run(v.String(), func(t *testing.T) {
			t.Parallel()
			n := start(t, withVersions(v))
			pub, sub := dial(t, n.url("moqt", "/")), dial(t, n.url("moqt", "/"))
			w := pub.publish(t, "x", "video")
			s := sub.view(t, "x", "video")
			const media = 100_000
			write(t, w, 0, strings.Repeat("m", media))
			expect(t, s, 0, strings.Repeat("m", media))
			classes := []string{"announce", "subscribe"}
			if v.HasSetup() {
				classes = append(classes, "session")
			}
			if v.HasTrackInfo() {
				classes = append(classes, "track_info")
			}
			m := n.scrape(t)
			for _, class := range classes {
				for _, direction := range []string{"tx", "rx"} {
					name := fmt.Sprintf("%scontrol_%s_bytes_total{class=%q,tier=\"\"}", prefix, direction, class)
					if got := m.value[name]; got == 0 {
						t.Errorf("%s = 0", name)
					}
				}
			}
			if got := m.sum(prefix+"control_tx_bytes_total") + m.sum(prefix+"control_rx_bytes_total"); got > media/10 {
				t.Errorf("%v bytes of control for %d of media in one group", got, media)
			}
		})
	}
}

// TestSessionsShowTheirPath: an operator sees what a viewer's path is like.
func TestSessionsShowTheirPath(t *testing.T) {
	n := start(t)
	dial(t, n.url("moqt", "/room"))
	eventually(t, "round trip, rate and loss of the session", func() bool {
		_, body := get(t, n.url("internal", "/sessions"))
		var answer struct {
			Sessions []struct {
				RTT  float64  `json:"rtt_ms"`
				Rate uint64   `json:"send_rate_bps"`
				Loss *float64 `json:"loss"`
			}
		}
		if err := json.Unmarshal([]byte(body), &answer); err != nil {
			t.Fatal(err)
		}
		s := answer.Sessions
		return len(s) == 1 && s[0].RTT > 0 && s[0].Rate > 100_000 && s[0].Loss != nil && *s[0].Loss < 1
	})
}

// TestSessionsShowTheCongestionPhase: only QUIC sessions with our controller have one. Those that have sent no media
// have not filled their path, and are still in startup.
func TestSessionsShowTheCongestionPhase(t *testing.T) {
	for _, kind := range []conf.Congestion{"delay", "loss"} {
		n := start(t, func(c *conf.Relay) { c.QUIC.Congestion = kind })
		for _, scheme := range []string{"moqt", "https", "ws", "tcp"} {
			dial(t, n.url(scheme, "/"+scheme))
		}
		n.settled(t, 4)
		eventually(t, "the phases with "+string(kind), func() bool {
			_, body := get(t, n.url("internal", "/sessions"))
			var answer struct{ Sessions []map[string]any }
			if err := json.Unmarshal([]byte(body), &answer); err != nil {
				t.Fatal(err)
			}
			return len(answer.Sessions) == 4 && !slices.ContainsFunc(answer.Sessions, func(s map[string]any) bool {
				var want any
				if kind == "delay" && transport.DelayBased() && (s["path"] == "moqt" || s["path"] == "https") {
					want = "startup"
				}
				return s["congestion_phase"] != want
			})
		})
	}
}

func TestSessionsFilters(t *testing.T) {
	n := start(t)
	dial(t, n.url("moqt", "/room/1?jwt="), as(lite.RolePublisher))
	dial(t, n.url("https", "/room/2"))
	dial(t, n.url("ws", "/other"), as(lite.RoleSubscriber))
	n.settled(t, 3)
	list := func(query string) (paths []string) {
		t.Helper()
		status, body := get(t, n.url("internal", "/sessions"+query))
		var answer struct{ Sessions []ops.SessionInfo }
		if err := json.Unmarshal([]byte(body), &answer); status != 200 || err != nil {
			t.Fatalf("GET /sessions%s = %d %q: %v", query, status, body, err)
		}
		for _, s := range answer.Sessions {
			paths = append(paths, s.Path)
			if s.ID == "" || s.Transport == "" || s.Proto == "" || s.Started == 0 ||
				!strings.HasPrefix(s.Remote, "127.0.0.1:") || !strings.HasPrefix(s.Local, "127.0.0.1:") {
				t.Errorf("session with gaps: %+v", s)
			}
		}
		slices.Sort(paths)
		return paths
	}
	for query, want := range map[string]string{
		"":                                    "other room/1 room/2",
		"?path=room/**":                       "room/1 room/2",
		"?path=room/**&transport=quic":        "room/1",
		"?transport=quic&transport=websocket": "other room/1",
		"?role=subscriber":                    "other",
		"?role=":                              "room/2",
		"?remote=127.0.0.0/8":                 "other room/1 room/2",
		"?remote=::ffff:127.0.0.1":            "other room/1 room/2",
		"?remote=10.0.0.0/8":                  "",
		"?proto=moq-lite-06":                  "other room/1 room/2",
		"?id=0":                               "",
	} {
		if got := strings.Join(list(query), " "); got != want {
			t.Errorf("/sessions%s lists %q, want %q", query, got, want)
		}
	}
	for query, want := range map[string]string{
		"?query=x":     "unknown filter field: query\n",
		"?remote=here": "invalid remote: ",
		"?path=a**":    "invalid path: ",
	} {
		if status, body := get(t, n.url("internal", "/sessions"+query)); status != 400 || !strings.HasPrefix(body, want) {
			t.Errorf("/sessions%s = %d %q, want 400 %q", query, status, body, want)
		}
	}
}

func TestNodesOfARelayOnItsOwn(t *testing.T) {
	n := start(t)
	if status, body := get(t, n.url("internal", "/nodes")); status != 200 || strings.TrimSpace(body) != `{"nodes":[]}` {
		t.Errorf("/nodes = %d %q", status, body)
	}
}

// Names of broadcasts, tracks and paths are never labels.
func TestSeriesStayAsManyUnderManyNames(t *testing.T) {
	const names = 1_000
	n := start(t, func(c *conf.Relay) { c.Limits.AnnouncementsPerSession = 0 })
	many := func(c *client.Config) { c.Limits.Announcements = 2 * names }
	pub, sub := dial(t, n.url("moqt", "/")), dial(t, n.url("moqt", "/"), many)
	w := pub.publish(t, "first", "video")
	s := sub.view(t, "first", "video")
	write(t, w, 0, "frame")
	expect(t, s, 0, "frame")
	ours := func() (count int) {
		for series := range n.scrape(t).value {
			if strings.HasPrefix(series, prefix) {
				count++
			}
		}
		return count
	}
	before := ours()
	for i := range names {
		pub.publish(t, fmt.Sprintf("many/%d", i), "video")
	}
	eventually(t, "all announced", func() bool { return n.origin.Len() == names+1 })
	for i := range 20 {
		write(t, pub.publish(t, fmt.Sprintf("read/%d", i), "video"), 0, "frame")
		expect(t, sub.view(t, fmt.Sprintf("read/%d", i), "video"), 0, "frame")
	}
	if after := ours(); after != before {
		t.Errorf("%d series before, %d after %d names", before, after, names)
	}
}

// The status says when a session last came in each way.
func TestLastSessions(t *testing.T) {
	n := start(t)
	status := func() (kinds map[string]bool) {
		t.Helper()
		_, body := get(t, n.url("internal", "/sessions"))
		var answer struct{ Listeners []ops.ListenerInfo }
		if err := json.Unmarshal([]byte(body), &answer); err != nil {
			t.Fatal(err)
		}
		kinds = make(map[string]bool)
		for _, l := range answer.Listeners {
			if l.Addr != n.Addrs()[l.Listener].String() {
				t.Errorf("%s is said to listen on %s", l.Listener, l.Addr)
			}
			for transport, at := range l.LastSession {
				kinds[l.Listener+" "+transport] = at > 0
			}
		}
		return kinds
	}
	const quic, wt, ws = "quic quic", "quic webtransport", "http websocket"
	for _, step := range []struct {
		scheme string
		seen   []string
	}{{"", nil}, {"ws", []string{ws}}, {"moqt", []string{ws, quic}}, {"https", []string{ws, quic, wt}}} {
		if step.scheme != "" {
			dial(t, n.url(step.scheme, "/"))
		}
		var got map[string]bool
		eventually(t, fmt.Sprintf("after %q: %v seen", step.scheme, step.seen), func() bool {
			got = status() // the client is through before the relay has taken note
			return !slices.ContainsFunc(step.seen, func(kind string) bool { return !got[kind] })
		})
		if len(got) != 6 {
			t.Fatalf("last sessions: %v", got)
		}
		for _, kind := range step.seen {
			delete(got, kind)
		}
		for kind, seen := range got {
			if seen {
				t.Errorf("after %q: %s seen", step.scheme, kind)
			}
		}
	}
	for _, labels := range []string{`listener="http",transport="websocket"`, `listener="quic",transport="quic"`} {
		if at := n.scrape(t).value[prefix+`last_session_timestamp_seconds{`+labels+`}`]; at < float64(time.Now().Add(-time.Minute).Unix()) {
			t.Errorf("%s: last session at %v", labels, at)
		}
	}
}

func TestAcceptFailuresAreExported(t *testing.T) {
	n := start(t)
	m := n.scrape(t)
	for _, name := range []string{"web", "internal"} {
		for _, class := range listener.Failures {
			series := prefix + `accept_failures_total{class="` + class + `",listener="` + name + `"}`
			if got, ok := m.value[series]; !ok || got != 0 {
				t.Errorf("%s = %v (there: %v), want 0", series, got, ok)
			}
		}
		if _, ok := m.value[prefix+`accept_stalled_seconds{listener="`+name+`"}`]; !ok {
			t.Errorf("no gauge of %s", name)
		}
	}
}

// TestProfilesHideArguments: flags may hold tokens.
func TestProfilesHideArguments(t *testing.T) {
	if status, body := get(t, start(t).url("internal", "/debug/pprof/cmdline")); status != 200 || body != os.Args[0] {
		t.Errorf("status %d, %q, want the program's name without its arguments", status, body)
	}
}
