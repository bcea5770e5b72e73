package auth

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
)

// operator is a service that gives prepared answers, the last one for good. It is an http.RoundTripper, for bubbles.
type operator struct {
	mu      sync.Mutex // guards what follows
	answers []string   // a status and a body, or "hang" or "down"
	asked   []map[string]any
	at      []time.Time
}

func (o *operator) RoundTrip(req *http.Request) (*http.Response, error) {
	var q map[string]any
	if err := json.NewDecoder(req.Body).Decode(&q); err != nil {
		return nil, err
	}
	o.mu.Lock()
	o.asked, o.at = append(o.asked, q), append(o.at, time.Now())
	answer := o.answers[0]
	if len(o.answers) > 1 {
		o.answers = o.answers[1:]
	}
	o.mu.Unlock()
	switch answer {
	case "down":
		return nil, errors.New("connection refused")
	case "hang":
		<-req.Context().Done()
		return nil, req.Context().Err()
	}
	w := httptest.NewRecorder()
	status, body, _ := strings.Cut(answer, " ")
	w.WriteHeader(map[string]int{"200": 200, "204": 204, "401": 401, "403": 403, "500": 500, "307": 307}[status])
	io.WriteString(w, body)
	return w.Result(), nil
}

// count returns how many questions came.
func (o *operator) count() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.asked)
}

// gaps are the waits between questions, in whole seconds.
func (o *operator) gaps() (gaps []int) {
	for i := range o.at[1:] {
		gaps = append(gaps, int(o.at[i+1].Sub(o.at[i]).Round(time.Second)/time.Second))
	}
	return gaps
}

func (o *operator) events() (events []string) {
	for _, q := range o.asked {
		events = append(events, q["event"].(string))
	}
	return events
}

// served is an authorizer whose service is o.
func served(t *testing.T, o *operator) *Authorizer {
	a := mustNew(t, Config{URL: "https://auth.example/ask?key=s3cret", Node: "https://edge.example/", Tally: NewTally()})
	a.service.client.Transport = o
	return a
}

// lasting is a grant with an end, in seconds from now.
func lasting(rights string, seconds int) string {
	end, _ := json.Marshal(time.Now().Add(time.Duration(seconds) * time.Second).Unix())
	return `200 {` + rights + `,"expires":` + string(end) + `,"revalidate":10}`
}

const (
	both  = `"publish":["cam/*"],"subscribe":["**"]`
	less  = `"publish":["cam/*"],"subscribe":["cam/**"]`
	other = `"publish":["cam/*"],"subscribe":["**"],"root":"elsewhere"`
)

func TestLeaseQuestion(t *testing.T) {
	cert := testcert.NewCA(t, "cluster").Client(t, "edge1").TLS
	o := &operator{answers: []string{`200 {"subscribe":["**"]}`}}
	a := served(t, o)
	_, err := a.Authorize(t.Context(), noon, Request{
		Path: "/demo/room/", Query: "jwt=abc&x=1", Token: "abc", Transport: "webtransport", ServerName: "relay.example", ALPN: "h3",
		Remote: netip.MustParseAddrPort("192.0.2.1:1000"), Local: netip.MustParseAddrPort("192.0.2.2:443"), Role: Subscriber, Certificate: cert.Leaf,
	})
	if err != nil {
		t.Fatal(err)
	}
	q := o.asked[0]
	if id, _ := q["id"].(string); len(id) != 32 {
		t.Errorf("id %q, want 32 digits", id)
	}
	delete(q, "id")
	want := map[string]any{
		"event": "connect", "node": "https://edge.example/", "transport": "quic", "path": "/demo/room", "query": "jwt=abc&x=1",
		"remote": "192.0.2.1:1000", "local": "192.0.2.2:443", "server_name": "relay.example", "alpn": "h3", "role": "subscriber",
		"token": map[string]any{"kind": 0.0, "value": "YWJj"},
		"tls": map[string]any{
			"name": "edge1", "fingerprint": fingerprint(cert.Leaf), "expires": float64(cert.Leaf.NotAfter.Unix()), "issuer": cert.Leaf.Issuer.String(),
		},
	}
	if diff := cmp.Diff(want, q); diff != "" {
		t.Errorf("question (-want +got):\n%s", diff)
	}
}

// What the service answers decides whether a session comes in, and with which code it is refused.
func TestLeaseAnswers(t *testing.T) {
	tests := []struct{ name, answer, want string }{
		{"rights", `200 {"publish":["a/*"],"subscribe":["**"],"tier":"gold"}`, "room: a/* | **"},
		{"another root", `200 {"subscribe":["x"],"root":"/tn_1/live/"}`, "tn_1/live:  | x"},
		{"refused", "403 no", CodeRefused},
		{"unauthorized", "401 ", CodeRefused},
		{"no rights", "200 {}", CodeRefused},
		{"role", `200 {"publish":["a"]}`, CodeRole},
		{"no JSON", "200 <html>", CodeUpstream},
		{"no body", "204 ", CodeUpstream},
		{"unknown member, which may narrow", `200 {"subscribe":["**"],"until_noon":true}`, CodeUpstream},
		{"mounts", `200 {"subscribe":["**"],"mounts":{"a":"b"}}`, CodeUpstream},
		{"unknown link", `200 {"subscribe":["**"],"link":"sibling"}`, CodeUpstream},
		{"link of no peer", `200 {"subscribe":["**"],"link":"peer","peer":false}`, CodeUpstream},
		{"no pattern", `200 {"subscribe":["a//b"]}`, CodeUpstream},
		{"revalidate without an end", `200 {"subscribe":["**"],"revalidate":5}`, CodeUpstream},
		{"revalidate all the time", `200 {"subscribe":["**"],"revalidate":0,"expires":9999999999}`, CodeUpstream},
		{"over already", `200 {"subscribe":["**"],"expires":1}`, CodeUpstream},
		{"an end out of range", `200 {"subscribe":["**"],"expires":18446744073709551615,"revalidate":18446744073709551615}`, "room:  | **"},
		{"too long", `200 {"subscribe":["` + strings.Repeat("a", maxAnswer) + `"]}`, CodeUpstream},
		{"redirect", "307 ", CodeUpstream},
		{"error", "500 ", CodeUpstream},
		{"down", "down", CodeUpstream},
	}
	for _, tt := range tests {
		var counted []string
		a := served(t, &operator{answers: []string{tt.answer}})
		a.cfg.OnRefusal = func(code string) { counted = append(counted, code) }
		g, err := a.Authorize(t.Context(), noon, Request{Path: "room", Role: Subscriber, Query: "jwt=t0ken"})
		refusal, refused := errors.AsType[*Refusal](err)
		switch {
		case refused && (refusal.Code != tt.want || !slices.Equal(counted, []string{tt.want})):
			t.Errorf("%s: refused with %v, counted as %q, want %q", tt.name, err, counted, tt.want)
		case !refused && access(g) != tt.want:
			t.Errorf("%s: %q, want %q", tt.name, access(g), tt.want)
		}
		if refused && (strings.Contains(err.Error(), "s3cret") || strings.Contains(err.Error(), "t0ken")) {
			t.Errorf("%s: the error has a credential: %v", tt.name, err)
		}
	}
}

// What becomes of a lease that is 30 seconds long and has to be confirmed every 10.
func TestLeaseKeep(t *testing.T) {
	tests := []struct {
		name  string
		then  func() []string // answers after the first
		want  LeaseEnd
		after time.Duration // the end, from the beginning
	}{
		{"prolonged, then refused", func() []string { return []string{lasting(both, 40), lasting(both, 50), lasting(both, 60), "403 "} }, LeaseRefused, 40 * time.Second},
		{"not prolonged", func() []string { return []string{lasting(both, 30)} }, LeaseExpired, 30 * time.Second},
		{"taken back", func() []string { return []string{"200 {}"} }, LeaseRefused, 10 * time.Second},
		{"nonsense", func() []string { return []string{"200 <html>"} }, LeaseInvalid, 10 * time.Second},
		{"fewer rights", func() []string { return []string{lasting(less, 60)} }, LeaseChanged, 10 * time.Second},
		{"another root", func() []string { return []string{lasting(other, 60)} }, LeaseChanged, 10 * time.Second},
		{"down for good", func() []string { return []string{"down"} }, LeaseUnreachable, 30 * time.Second},
		{"broken for good", func() []string { return []string{"500 "} }, LeaseUnreachable, 30 * time.Second},
		{"hangs", func() []string { return []string{"hang"} }, LeaseUnreachable, 30 * time.Second},
		{"down for a while", func() []string { return []string{"down", "500 ", "403 "} }, LeaseRefused, 13 * time.Second},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := &operator{answers: append([]string{lasting(both, 30)}, tt.then()...)}
				a := served(t, o)
				began := time.Now()
				g, err := a.Authorize(t.Context(), began, Request{Path: "room"})
				if err != nil {
					t.Fatal(err)
				}
				why := g.Lease.Keep(t.Context())
				if took := time.Since(began); why != tt.want || (took-tt.after).Abs() > time.Second { // retries are spread
					t.Errorf("%q after %v, want %q after %v; asked %v", why, took, tt.want, tt.after, o.gaps())
				}
				o.answers = []string{"204 "}
				g.Lease.End(t.Context(), "closed", 1, 2)
				g.Lease.End(t.Context(), "closed", 1, 2)
				if last := o.asked[len(o.asked)-1]; last["event"] != "end" || last["reason"] != string(tt.want) || last["id"] != o.asked[0]["id"] {
					t.Errorf("the service was told %v at the end", last)
				}
				if n := strings.Count(strings.Join(o.events(), " "), "end"); n != 1 {
					t.Errorf("told of the end %d times", n)
				}
				a.cfg.Tally.EachEnd(func(reason string, n uint64) {
					if (reason == string(tt.want)) != (n == 1) {
						t.Errorf("%d leases are counted as %s, want only one as %s", n, reason, tt.want)
					}
				})
			})
		})
	}
}

// Rights that grow are in force at once, and stay while the service is down.
func TestLeaseGrows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := &operator{answers: []string{lasting(less, 30), lasting(both, 60), "down"}}
		a := served(t, o)
		g, err := a.Authorize(t.Context(), time.Now(), Request{Path: "room"})
		if err != nil {
			t.Fatal(err)
		}
		l := g.Lease
		wider := l.Widened()
		ctx, cancel := context.WithTimeout(t.Context(), 55*time.Second)
		defer cancel()
		if !l.Renews() || l.MaySubscribe("talk") || !l.MaySubscribe("cam/1") || !l.MayPublish("cam/1") {
			t.Error("other rights than those of the first grant")
		}
		if why := l.Keep(ctx); why != "" {
			t.Errorf("ended with %q, want it to go on", why)
		}
		select {
		case <-wider:
		default:
			t.Error("nobody was told")
		}
		if !l.MaySubscribe("talk") || l.MayPublish("talk") {
			t.Error("other rights than those of the second grant")
		}
	})
}

// A service grants replays by naming them, or with "rewind". To take that back changes the rights, although ** remains.
func TestLeaseOfReplays(t *testing.T) {
	const all, named, rewind = `"subscribe":["**"]`, `"subscribe":["**","**/.rewind/*"]`, `"subscribe":["**"],"rewind":true`
	for _, tt := range []struct {
		dialled, path, rights string
		may                   bool
	}{
		{"cam", ".rewind/r", all, false},
		{"cam", ".rewind/r", named, true},
		{"cam", ".rewind/r", rewind, true},
		{"cam/.rewind", "r", named, false},
		{"cam/.rewind", "r", rewind, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := served(t, &operator{answers: []string{lasting(tt.rights, 30), lasting(all, 600)}})
			g, err := a.Authorize(t.Context(), time.Now(), Request{Path: tt.dialled})
			if err != nil {
				t.Fatal(err)
			}
			may := g.Lease.MaySubscribe(tt.path)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if why := g.Lease.Keep(ctx); may != tt.may || (why == LeaseChanged) != tt.may {
				t.Errorf("%+v: allowed %v, and ended with %q", tt, may, why)
			}
		})
	}
}

// However many come, the service gets a bounded number of questions at a time; who is in does not wait for who comes.
func TestLeaseCallsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := &operator{answers: []string{lasting(both, 3600), "hang"}}
		a := served(t, o)
		g, err := a.Authorize(t.Context(), time.Now(), Request{Path: "room"})
		if err != nil {
			t.Fatal(err)
		}
		var coming sync.WaitGroup
		for range 3 * maxCalls {
			coming.Go(func() {
				if _, err := a.Authorize(t.Context(), time.Now(), Request{Path: "room"}); err == nil || err.(*Refusal).Code != CodeUpstream {
					t.Errorf("a service that hangs lets somebody in, or %v", err)
				}
			})
		}
		synctest.Wait()
		if n := o.count() - 1; n != maxCalls {
			t.Errorf("%d questions at a time, want %d", n, maxCalls)
		}
		began := time.Now()
		g.Lease.End(t.Context(), "closed", 0, 0)
		if n := o.count() - 1; n < maxCalls+1 || time.Since(began) != endTimeout {
			t.Errorf("the end was told as question %d and took %v, want it beside the others, and %v", n, time.Since(began), endTimeout)
		}
		coming.Wait()
	})
}

func TestServiceURL(t *testing.T) {
	for _, good := range []string{"https://auth.example/x?key=1", "http://127.0.0.1:4440/", "http://localhost:1", "http://[::1]:4440", "unix:///run/auth.sock", "unix:/run/auth.sock"} {
		if faults := (Config{URL: good}).Check(); len(faults) > 0 {
			t.Errorf("%s: %v", good, faults)
		}
	}
	for _, bad := range []string{"http://auth.example/", "http://10.0.0.1/", "auth.example", "unix://run/auth.sock", "unix:auth.sock", "ftp://x/", "https:///x", "%"} {
		if faults := (Config{URL: bad}).Check(); len(faults) != 1 || faults[0].Key != "auth.url" {
			t.Errorf("%s: %v, want one fault of auth.url", bad, faults)
		}
	}
	if faults := (Config{URL: "https://auth.example", Key: "key.jwk"}).Check(); len(faults) != 1 {
		t.Errorf("with auth.key: %v, want a conflict", faults)
	}
}
