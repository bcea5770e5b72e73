package control

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/token"
)

// beat sends a heartbeat of node n.
func (i *instance) beat(b heartbeat.Beat) heartbeat.Reply {
	i.t.Helper()
	b.RelayOK = true
	if b.Node == "" {
		b.Node = "n"
	}
	body, err := json.Marshal(b)
	if err != nil {
		i.t.Fatal(err)
	}
	return read[heartbeat.Reply](i.call("POST", "/v1/fleet/heartbeat", testMeter, string(body)).want(200))
}

// scopeFile returns the scope file that a relay receives.
func (i *instance) scopeFile(b heartbeat.Beat) *token.ScopeFile {
	i.t.Helper()
	f, err := token.ParseScopeFile(i.beat(b).Scope.Content)
	if err != nil {
		i.t.Fatal(err)
	}
	return f
}

// TestTokens: with the scope file alone, a relay accepts the API's tokens, for their stream only.
func TestTokens(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam"}`)
	relay := i.scopeFile(heartbeat.Beat{Seq: 1})

	seated := i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`","subject":"bob","ttl_s":60}`).want(200)
	if seated.header.Get("Cache-Control") != "no-store" {
		t.Error("somebody may keep an answer with a token")
	}
	d := read[Descriptor](seated)
	c, account, err := relay.Verify(time.Now(), d.Token)
	if err != nil || account != scope {
		t.Fatalf("the relay: %s, %v", account, err)
	}
	if c.ID != d.TokenID || c.Subject != "bob" || c.Expires.Unix() != d.ExpiresAt || c.Root != scope || len(c.Publish) > 0 ||
		!c.Subscribe.Match("demo/cam") || c.Subscribe.Match("demo/other") {
		t.Errorf("claims %+v for %+v", c, d)
	}
	if life := time.Until(time.Unix(d.ExpiresAt, 0)); life > time.Minute || life < 50*time.Second {
		t.Errorf("the token lives %v, want a minute", life)
	}
	want := []selection.Relay{{URL: "https://relay.example/" + scope}, {URL: "https://other.example/below/" + scope}}
	if diff := cmp.Diff(want, d.Relays); diff != "" {
		t.Errorf("relays (-want +got):\n%s", diff)
	}

	p := read[struct {
		URL, Broadcast, Token string
	}](i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+stream+`"}`).want(200))
	c, _, err = relay.Verify(time.Now(), p.Token)
	if err != nil || !c.Publish.Match("demo/cam") || len(c.Subscribe) > 0 || p.URL != "https://relay.example/"+scope || p.Broadcast != "demo/cam" {
		t.Errorf("publisher: %+v, %+v, %v", p, c, err)
	}
}

func TestAnotherAccountHasNoPart(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	_, other := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam"}`)
	d := read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`"}`).want(200))
	for _, tc := range [][3]string{
		{"POST", "/v1/tokens/viewer", `{"stream":"` + stream + `"}`},
		{"POST", "/v1/tokens/publisher", `{"stream":"` + stream + `"}`},
		{"PATCH", "/v1/streams/" + stream, `{"seats":0}`},
		{"DELETE", "/v1/streams/" + stream, ""},
		{"DELETE", "/v1/tokens/" + d.TokenID, ""},
	} {
		i.call(tc[0], tc[1], other, tc[2]).want(404)
	}
	if a := i.call("GET", "/v1/streams", other, "").want(200); strings.Contains(a.body, stream) {
		t.Errorf("another account's list: %s", a.body)
	}
}

// TestKick: the agent is told to close a kicked viewer, repeatedly until it acknowledges, and the token is rejected
// from then on.
func TestKick(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true,"seats":1}`)
	d := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))
	w := read[Waiting](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(202))
	if !w.Waiting || w.Position != 1 || w.RetryMs != 2000 || w.Ticket == "" {
		t.Errorf("waiting: %+v", w)
	}
	again := func() answer {
		return i.call("POST", "/v1/play/"+stream+"/admit", "", `{"ticket":"`+w.Ticket+`"}`)
	}
	again().want(202)

	first := i.beat(heartbeat.Beat{Seq: 1, Live: &heartbeat.Live{Added: []string{d.TokenID}}})
	if l := read[struct{ Tokens []Token }](i.call("GET", "/v1/tokens?stream="+stream, key, "").want(200)).Tokens; len(l) != 1 || l[0].ID != d.TokenID || !cmp.Equal(l[0].Nodes, []string{"n"}) {
		t.Errorf("who watches: %+v", l)
	}
	i.call("DELETE", "/v1/tokens/"+d.TokenID, key, "").want(204)
	for seq := range uint64(2) {
		if got := i.beat(heartbeat.Beat{Seq: 2 + seq, ScopeRev: first.Scope.Rev}); !cmp.Equal(got.Close, []string{d.TokenID}) || got.Scope == nil {
			t.Errorf("reply %+v, want the token closed and a new scope file", got)
		}
	}
	if got := i.beat(heartbeat.Beat{Seq: 4, Closed: []string{d.TokenID}}); len(got.Close) > 0 {
		t.Errorf("closed again after it was acknowledged: %v", got.Close)
	}
	if f := i.scopeFile(heartbeat.Beat{Seq: 1, Instance: "started again"}); f.Open(scope, d.TokenID) {
		t.Error("relays accept the token still")
	}
	i.call("POST", "/v1/tokens/refresh", d.Token, "").want(410)
	again().want(200)
}

// TestRefresh: the seat stays, the token changes.
func TestRefresh(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true,"seats":1,"turn_s":60}`)
	d := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))
	next := read[Descriptor](i.call("POST", "/v1/tokens/refresh", d.Token, "").want(200))
	relay := i.scopeFile(heartbeat.Beat{Seq: 1})
	before, _, _ := relay.Verify(time.Now(), d.Token)
	after, _, err := relay.Verify(time.Now(), next.Token)
	if err != nil || before.Subject != after.Subject || before.ID != after.ID || d.Token == next.Token || after.Expires.After(before.Expires) {
		t.Errorf("%+v became %+v, %v: want the same seat until the end of its turn", before, after, err)
	}
	i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(202)
}

// TestTurnEnds: at the end of a turn the token expires and the next viewer gets the seat.
func TestTurnEnds(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true,"seats":1,"turn_s":1}`)
	d := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))
	if left := time.Until(time.Unix(d.ExpiresAt, 0)); left > time.Second { // relays then end the session by themselves
		t.Errorf("the token outlives the turn by %v", left)
	}
	w := read[Waiting](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(202))
	eventually(t, "the next is seated", func() bool {
		return i.call("POST", "/v1/play/"+stream+"/admit", "", `{"ticket":"`+w.Ticket+`"}`).status == 200
	})
}

func TestUsage(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	now := time.Now().UTC()
	record := func(id string) string {
		return fmt.Sprintf(`{"id":%q,"at":%q,"duration_s":1.5,"scope":%q,"kind":"viewer","sent_bytes":10,"added_later":true}`, id, now.Format(time.RFC3339), scope)
	}
	body := `{"node":"n","records":[` + record("a") + `,` + record("b") + `]}`
	for range 2 {
		if got := i.call("POST", "/v1/usage", testMeter, body).want(200).body; strings.TrimSpace(got) != `{"accepted":2}` {
			t.Errorf("usage is answered %s", got)
		}
	}
	got := read[struct{ Usage []Usage }](i.call("GET", "/v1/usage?from="+now.Add(-time.Hour).Format(time.RFC3339), key, "").want(200)).Usage
	if want := []Usage{{Kind: "viewer", Sessions: 2, Seconds: 3, SentBytes: 20}}; !cmp.Equal(got, want) {
		t.Errorf("usage = %+v, want %+v", got, want)
	}
}

// TestNoShow: the seat of a viewer who does not connect is given to the next, but only while all edges report their
// sessions.
func TestNoShow(t *testing.T) {
	i := start(t, fleetSettings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true,"seats":2}`)
	came := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))
	i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200)
	w := read[Waiting](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(202))
	later := func() answer {
		t.Helper()
		if err := i.s.endSeats(t.Context(), time.Now().Add(tracker.NoShow+time.Second)); err != nil {
			t.Fatal(err)
		}
		return i.call("POST", "/v1/play/"+stream+"/admit", "", `{"ticket":"`+w.Ticket+`"}`)
	}
	i.beatAll(1)
	later().want(202) // no lists yet
	i.beat(heartbeat.Beat{Node: "east-edge1", Seq: 2, Live: &heartbeat.Live{Added: []string{came.TokenID}}})
	later().want(202)
	i.beat(heartbeat.Beat{Node: "west-edge1", Seq: 2, Live: &heartbeat.Live{}, RelayCertificate: "ended"}) // it cannot serve, but reports
	later().want(200)
	i.call("POST", "/v1/tokens/refresh", came.Token, "").want(200)
}

// TestSeatWhileAllAreFull: relays do not report whom they reject. While no relay takes viewers, and for a while after
// that, nobody loses a seat.
func TestSeatWhileAllAreFull(t *testing.T) {
	i := start(t, fleetSettings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true,"seats":2}`)
	lost := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))
	came := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))
	seq, now := uint64(0), time.Now()
	report := func(full bool, live ...string) {
		seq++
		i.beatAll(seq)
		seq++
		for _, node := range []string{"east-edge1", "west-edge1"} {
			i.beat(heartbeat.Beat{Node: node, Seq: seq, Live: &heartbeat.Live{Added: live}, Admission: &heartbeat.Admission{Enabled: true, Saturated: full}})
		}
	}
	sweep := func(after time.Duration) {
		t.Helper()
		if err := i.s.endSeats(t.Context(), now.Add(after)); err != nil {
			t.Fatal(err)
		}
	}
	report(false, lost.TokenID)
	report(true) // one viewer was connected, the other never was; both are rejected now
	sweep(5 * time.Minute)
	report(false)
	sweep(5*time.Minute + store.Absence/2)
	i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(202)
	for _, d := range []Descriptor{lost, came} {
		i.call("POST", "/v1/tokens/refresh", d.Token, "").want(200)
	}
	sweep(8 * time.Minute) // whoever has not connected by then has left
	i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200)
}

// TestLostViewer: a seat is ended 30 s after its session.
func TestLostViewer(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true,"seats":1}`)
	d := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))
	later := func(after time.Duration) {
		t.Helper()
		if err := i.s.endSeats(t.Context(), time.Now().Add(after)); err != nil {
			t.Fatal(err)
		}
	}
	i.beat(heartbeat.Beat{Seq: 1, Live: &heartbeat.Live{Added: []string{d.TokenID}}})
	later(store.Absence + time.Second)
	i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(202)
	i.beat(heartbeat.Beat{Seq: 2, Live: &heartbeat.Live{Base: 1, Removed: []string{d.TokenID}}})
	later(store.Absence - time.Second)
	w := read[Waiting](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(202))
	later(store.Absence + time.Second)
	if w.Position != 2 {
		t.Errorf("position %d, want 2", w.Position)
	}
	eventually(t, "the lost viewer's token is closed", func() bool { return i.call("POST", "/v1/tokens/refresh", d.Token, "").status == 410 })
}

// TestTurnsEndTogether: the seats of a large audience are ended at once.
func TestTurnsEndTogether(t *testing.T) {
	cfg := settings(t)
	s, err := New(t.Context(), cfg, discard)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	now := time.Now()
	if err := s.store.AddAccount(t.Context(), store.Account{Scope: "tn_a", Created: now}); err != nil {
		t.Fatal(err)
	}
	if err := s.store.AddStream(t.Context(), store.Stream{ID: "st_a", Scope: "tn_a", Namespace: "x", Created: now}); err != nil {
		t.Fatal(err)
	}
	db, err := sql.Open("sqlite", cfg.Store)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	_, err = db.Exec(`WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n+1 FROM c WHERE n < 600)
		INSERT INTO seats (stream, subject, since_ms, turn_ends_ms, expires_ms) SELECT 'st_a', n, 0, $1, $1 + 600000 FROM c`, now.UnixMilli())
	if err != nil {
		t.Fatal(err)
	}
	if err := s.endSeats(t.Context(), now.Add(time.Second)); err != nil {
		t.Fatal(err)
	}
	left := 0
	if err := db.QueryRow(`SELECT COUNT(*) FROM seats`).Scan(&left); err != nil || left > 0 {
		t.Errorf("%d seats are left, %v", left, err)
	}
}

// TestTokensForOneViewer: with the switch of the stream or of its account, all tokens of a seat name it, and no others do.
func TestTokensForOneViewer(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"a"}`)
	seat := func(subject string) Descriptor {
		return read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`","subject":"`+subject+`"}`).want(200))
	}
	last := seat("anna")
	for _, path := range []string{"/v1/streams/" + stream, "/v1/accounts/" + scope} {
		for _, on := range []bool{true, false} {
			i.call("PATCH", path, testOperator, fmt.Sprintf(`{"one_viewer_per_seat":%v}`, on)).want(200)
			if shown := i.call("GET", path, testOperator, "").want(200).body; strings.Contains(shown, `"one_viewer_per_seat":true`) != on {
				t.Errorf("switched to %v: %s", on, shown)
			}
			last = read[Descriptor](i.call("POST", "/v1/tokens/refresh", last.Token, "").want(200))
			renewed, again, other := tokenid.Seat(last.TokenID), tokenid.Seat(seat("anna").TokenID), tokenid.Seat(seat("bert").TokenID)
			if renewed != again || (renewed != "") != on || (renewed != other) != on {
				t.Errorf("%s switched to %v: anna has the seats %q and %q, bert %q", path, on, renewed, again, other)
			}
		}
	}
}
