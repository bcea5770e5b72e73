package relay

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// operator is an HTTP server that decides about sessions by what they dial. Its rules are for the second and later questions.
type operator struct {
	*httptest.Server
	mu      sync.Mutex // guards what follows
	first   string     // rights when a session comes
	later   map[string]string
	events  map[string][]string // by path
	request map[string]any      // the last end
}

func newOperator(t *testing.T, first string, later map[string]string) *operator {
	o := &operator{first: first, later: later, events: make(map[string][]string)}
	o.Server = httptest.NewServer(o)
	t.Cleanup(o.Close)
	return o
}

func (o *operator) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	var q map[string]any
	if json.NewDecoder(req.Body).Decode(&q) != nil || req.Method != http.MethodPost {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	path, event := q["path"].(string), q["event"].(string)
	o.events[path] = append(o.events[path], event)
	rights := o.first
	switch event {
	case "end":
		o.request = q
		w.WriteHeader(http.StatusNoContent)
		return
	case "revalidate":
		rights = cmp.Or(o.later[strings.Trim(path, "/")], o.first)
	}
	if rights == "no" {
		w.WriteHeader(http.StatusForbidden)
		return
	}
	fmt.Fprintf(w, `{%s,"expires":%d,"revalidate":1}`, rights, time.Now().Add(time.Minute).Unix())
}

// saw returns the events of a path, those that repeat once.
func (o *operator) saw(path string) (events string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	last := ""
	for _, e := range o.events[path] {
		if e != last {
			events += e + " "
		}
		last = e
	}
	return events
}

func withService(url string) edit {
	return func(c *conf.Relay) { c.Auth = conf.Auth{URL: url} }
}

// A service of the operator's decides about sessions while they last.
func TestLeases(t *testing.T) {
	const open, few = `"publish":["**"],"subscribe":["**"]`, `"subscribe":["free/**"]`
	o := newOperator(t, few, map[string]string{"grows": open, "shrinks": `"subscribe":["free"]`, "ends": "no", "odd": `"rights":"all"`})
	n := start(t, withService(o.URL+"/sessions?secret=1"))
	for _, path := range []string{"grows/free/cam", "grows/paid/cam", "asked/free/cam"} {
		b := moq.NewBroadcast(n.origin.Cache(), nil)
		w, err := b.Create("video", moq.TrackInfo{Priority: 1, MaxAge: time.Minute, Timescale: 1000})
		if err != nil {
			t.Fatal(err)
		}
		write(t, w, 0, path)
		n.origin.Publish(path, b)
	}
	for _, scheme := range allTransports {
		t.Run("grows over "+scheme, func(t *testing.T) {
			t.Parallel()
			p := dial(t, n.url(scheme, "/grows"))
			expect(t, p.view(t, "free/cam", "video"), 0, "grows/free/cam")
			expect(t, p.view(t, "paid/cam", "video"), 0, "grows/paid/cam") // once it may
			p.publish(t, scheme, "video")
			eventually(t, "it publishes", func() bool { return len(n.origin.Paths("grows/"+scheme, moq.Reader{})) == 1 })
		})
	}
	for path, want := range map[string]session.CloseError{
		"shrinks": {Code: session.CodeNoError, Reason: "rights changed"},
		"ends":    {Code: session.CodeUnauthorized, Reason: "refused"},
		"odd":     {Code: appCode(502), Reason: auth.CodeUpstream},
	} {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			closed := dial(t, n.url("moqt", "/"+path)).closedWith(t)
			if closed.Code != want.Code || closed.Reason != want.Reason {
				t.Errorf("closed with %v, want %v", closed, &want)
			}
			eventually(t, "the service is told", func() bool { return o.saw("/"+path) == "connect revalidate end " })
		})
	}
	t.Run("leaves", func(t *testing.T) {
		t.Parallel()
		p := dial(t, n.url("ws", "/leaves"))
		eventually(t, "it is in", func() bool { return strings.Contains(n.log.String(), "root=leaves") })
		p.leave()
		eventually(t, "the service is told", func() bool { return strings.HasSuffix(o.saw("/leaves"), "end ") })
	})
	t.Run("requests", func(t *testing.T) {
		t.Parallel()
		if status, names := get(t, n.url("http", "/announced/asked")); status != http.StatusOK || names != "free/cam" {
			t.Errorf("announced: %d %q", status, names)
		}
		eventually(t, "the service is told", func() bool { return o.saw("/asked") == "connect end " })
	})
}

// Without a service nobody comes in, and who is in stays.
func TestServiceGoesDown(t *testing.T) {
	o := newOperator(t, `"publish":["**"],"subscribe":["**"]`, nil)
	n := start(t, withService(o.URL))
	p := dial(t, n.url("moqt", "/room"))
	w := p.publish(t, "cam", "video")
	write(t, w, 0, "hello")
	v := dial(t, n.url("moqt", "/room")).view(t, "cam", "video")
	expect(t, v, 0, "hello")
	o.Close()
	if closed := dial(t, n.url("moqt", "/room")).closedWith(t); closed.Code != appCode(502) || closed.Reason != auth.CodeUpstream {
		t.Errorf("who comes is refused with %v", closed)
	}
	if n.refused(auth.CodeUpstream) != 1 || n.metric(t, `moqmesh_relay_auth_questions_total{event="connect",result="unavailable"}`) != "1" {
		t.Error("the refusal is not counted")
	}
	eventually(t, "the relay has asked about both", func() bool {
		return n.metric(t, `moqmesh_relay_auth_questions_total{event="revalidate",result="unavailable"}`) >= "2"
	})
	write(t, w, 1, "again")
	expect(t, v, 1, "again")
}

// The operator has a session checked again, although its grant has neither an end nor an interval.
func TestRevalidateNow(t *testing.T) {
	first := make(chan map[string]any, 1)
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		var q map[string]any
		if json.NewDecoder(req.Body).Decode(&q) != nil || q["event"] != "connect" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		select {
		case first <- q:
		default:
		}
		_, _ = fmt.Fprint(w, `{"subscribe":["**"]}`)
	}))
	t.Cleanup(service.Close)
	n := start(t, withService(service.URL), func(c *conf.Relay) { c.Stats.Node = "eu/1" })
	p := dial(t, n.url("moqt", "/banned"))
	q := <-first
	if q["node"] != "eu/1" {
		t.Errorf("the node is %q, want eu/1", q["node"])
	}
	post := func(query string) int {
		res, err := webClient.Post(n.url("internal", "/sessions/revalidate?"+query), "", nil)
		if err != nil {
			t.Fatal(err)
		}
		_ = res.Body.Close()
		return res.StatusCode
	}
	if none, wrong := post("path=other"), post("query=x"); none != http.StatusOK || wrong != http.StatusBadRequest {
		t.Errorf("no match: %d, a wrong filter: %d; want 200 and 400", none, wrong)
	}
	eventually(t, "the session is found", func() bool { return post(fmt.Sprint("id=", q["id"])) == http.StatusAccepted })
	if closed := p.closedWith(t); closed.Reason != "refused" {
		t.Errorf("closed with %v, want refused", closed)
	}
}

// A session that the service puts into another tier goes on, and is counted there from then on.
func TestTierOfARunningSession(t *testing.T) {
	const all = `"publish":["**"],"subscribe":["**"]`
	o := newOperator(t, all+`,"tier":"free"`, map[string]string{})
	n := start(t, withService(o.URL))
	w := dial(t, n.url("moqt", "/room")).publish(t, "cam", "video")
	v := dial(t, n.url("moqt", "/room")).view(t, "cam", "video")
	write(t, w, 0, "before")
	expect(t, v, 0, "before")

	o.mu.Lock()
	o.later["room"] = all + `,"tier":"gold"`
	o.mu.Unlock()
	free, gold := n.sessions.Tiers.Get("free"), n.sessions.Tiers.Get("gold")
	eventually(t, "both sessions have moved", func() bool {
		_, left := free.Sessions()
		came, _ := gold.Sessions()
		return left == 2 && came == 2
	})
	write(t, w, 1, "after")
	expect(t, v, 1, "after")
	eventually(t, "each tier has one group in and one out", func() bool {
		return free.Ingress.Groups.Load() == 1 && free.Egress.Groups.Load() == 1 && gold.Ingress.Groups.Load() == 1 && gold.Egress.Groups.Load() == 1
	})
	if _, listed := get(t, n.url("internal", "/sessions")); strings.Count(listed, `"gold"`) != 2 {
		t.Errorf("/sessions lists %s, want both in the tier gold", listed)
	}
}
