package control

import (
	"bytes"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// restored creates a store from the backup of another.
func restored(t *testing.T, backup []byte) (at string) {
	t.Helper()
	at = filepath.Join(t.TempDir(), "restored.db")
	s, err := store.Open(at)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Restore(t.Context(), time.Now(), bytes.NewReader(backup)); err != nil {
		t.Fatal(err)
	}
	return at
}

// confirmRestore returns the streams that are public again.
func (i *instance) confirmRestore() []string {
	i.t.Helper()
	return read[ConfirmationBody](i.call("POST", "/v1/fleet/confirm", testOperator, "").want(200)).Streams
}

// TestAfterARestore: what clients experience that were added after the backup, as described in docs/tasks/fleet.md.
func TestAfterARestore(t *testing.T) {
	cfg := settings(t)
	i := start(t, cfg)
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true,"seats":5}`)
	admit := func(stream string) answer { return i.call("POST", "/v1/play/"+stream+"/admit", "", "") }
	before := read[Descriptor](admit(stream).want(200))
	var backup bytes.Buffer
	if err := i.s.store.Backup(t.Context(), time.Now(), &backup); err != nil {
		t.Fatal(err)
	}

	after := read[Descriptor](admit(stream).want(200))
	i.call("DELETE", "/v1/tokens/"+before.TokenID, key, "").want(204)
	_, newKey := i.account()
	newStream := i.stream(newKey, `{"namespace":"demo/cam","public":true}`)
	publisher := read[struct {
		ID string `json:"token_id"`
	}](i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+stream+`"}`).want(200)).ID
	agent := heartbeat.Beat{Node: "n", Instance: "a", ScopeRev: i.scopeFile(heartbeat.Beat{Node: "n", Seq: 1}).Rev}
	i.stop()

	cfg.Store = restored(t, backup.Bytes())
	i = start(t, cfg)
	admit(stream).want(503) // nothing says that it has stayed public
	i.confirmRestore()
	lost := i.call("POST", "/v1/tokens/refresh", after.Token, "").want(401)
	if !strings.Contains(lost.body, "take another one") || lost.header.Get("WWW-Authenticate") != "Bearer" {
		t.Errorf("a viewer who came later is told %s %v", lost.body, lost.header)
	}
	admit(stream).want(200)
	i.call("POST", "/v1/tokens/refresh", before.Token, "").want(200) // the operator has not repeated the kick
	i.call("GET", "/v1/streams", newKey, "").want(401)
	admit(newStream).want(404)
	i.call("DELETE", "/v1/tokens/"+publisher, key, "").want(404)
	var relay *heartbeat.Document
	eventually(t, "the agent gets the older scope file", func() bool {
		agent.Seq++
		relay = i.beat(agent).Scope
		return relay != nil
	})
	if got := string(relay.Content); !strings.Contains(got, before.Relays[0].URL[strings.Index(before.Relays[0].URL, "tn_"):]) {
		t.Errorf("the relay is not told of the account: %s", got)
	}
}

// TestAlertsAfterARestore: it is unknown how an outage continued that was ongoing at the backup.
func TestAlertsAfterARestore(t *testing.T) {
	cfg := fleetSettings(t)
	i := start(t, cfg)
	down := fleet.Alert{Type: fleet.RelayDown, Node: "east-edge1", At: time.Now().Add(-time.Hour)}
	body, err := json.Marshal(down)
	if err := errors.Join(err, i.s.store.AddAlert(t.Context(), down.ID(), down.At, body)); err != nil {
		t.Fatal(err)
	}
	var backup bytes.Buffer
	if err := i.s.store.Backup(t.Context(), time.Now(), &backup); err != nil {
		t.Fatal(err)
	}
	i.stop()
	events := func() int { return len(read[fleet.Status](i.call("GET", "/v1/status", "", "").want(200)).Events) }
	if i = start(t, cfg); events() != 1 {
		t.Errorf("%d events after a restart, want 1", events())
	}
	i.stop()
	cfg.Store = restored(t, backup.Bytes())
	if i = start(t, cfg); events() != 0 {
		t.Errorf("%d events after a restore, want none", events())
	}
}

// A stream that the backup lacks has no boundaries, so its tokens would share names with the restored streams.
func TestRestoreClosesTokensOfLostStreams(t *testing.T) {
	cfg := settings(t)
	i := start(t, cfg)
	_, key := i.account()
	issue := func(stream string) string {
		return read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`"}`).want(200)).Token
	}
	kept := i.stream(key, `{"namespace":"kept"}`)
	var backup bytes.Buffer
	if err := i.s.store.Backup(t.Context(), time.Now(), &backup); err != nil {
		t.Fatal(err)
	}
	valid := map[string]bool{issue(kept): true, issue(i.stream(key, `{"namespace":"lost"}`)): false}
	i.stop()
	second := time.Now().Unix()
	eventually(t, "the next second", func() bool { return time.Now().Unix() > second })

	cfg.Store = restored(t, backup.Bytes())
	i = start(t, cfg)
	i.confirmRestore()
	file := i.scopeFile(heartbeat.Beat{Node: "n", Seq: 1})
	valid[issue(i.stream(key, `{"namespace":"new"}`))] = true
	for jwt, want := range valid {
		if claims, _, err := file.Verify(time.Now(), jwt); (err == nil) != want {
			t.Errorf("%v: %v, want valid: %t", claims.Subscribe, err, want)
		}
	}
}

// The fleet has no public stream, and no archive says what was withdrawn.
func TestNoCredentialCountsUntilARestoreIsConfirmed(t *testing.T) {
	cfg := fleetSettings(t)
	i := start(t, cfg)
	scope, key := i.account()
	cam := read[Stream](i.call("POST", "/v1/streams", key, `{"namespace":"cam","with_key":true}`).want(201))
	ticket, member := i.issue("viewer", key, cam.ID, "").Token, i.applicant("south", "edge.south.example")
	i.joinAs(member).want(200)
	hook := i.addWebhook(key, "https://hooks.test/").ID
	var backup bytes.Buffer
	if err := i.s.store.Backup(t.Context(), time.Now(), &backup); err != nil {
		t.Fatal(err)
	}
	written := i.scopeFile(heartbeat.Beat{Node: "west-edge1", Seq: 1}).Rev
	i.stop()

	cfg.Store = restored(t, backup.Bytes())
	i = start(t, cfg)
	if err := i.s.store.Webhooks().Send(t.Context(), hook, webhook.Event{ID: "e", Scope: scope, Body: "{}"}); err != nil {
		t.Fatal(err)
	}
	if due, err := i.s.store.Webhooks().Due(t.Context()); err != nil || len(due) > 0 {
		t.Errorf("events are sent to %v, %v", due, err)
	}
	if err := i.s.store.Webhooks().Remove(t.Context(), hook); err != nil {
		t.Fatal(err)
	}
	for seq, confirmed := range []bool{false, true} {
		for name, got := range map[string]answer{
			"account's key":         i.call("GET", "/v1/streams", key, ""),
			"stream key":            i.call("POST", "/v1/tokens/ingest", cam.Key, ""),
			"operator's new ticket": i.call("POST", "/v1/tokens/viewer", testOperator, `{"stream":"`+cam.ID+`"}`),
			"ticket":                i.call("POST", "/v1/tokens/refresh", ticket, ""),
			"relay's key":           i.call("POST", "/v1/members/check-in", member.Key, `{"url":"`+member.URL+`"}`),
		} {
			if waits := got.status == 503 && read[Problem](got).Code == apitypes.RestoreUnconfirmed; waits == confirmed || confirmed && got.status != 200 {
				t.Errorf("confirmed: %t, and the %s gets %d %s", confirmed, name, got.status, got.body)
			}
		}
		i.call("GET", "/v1/streams", key+"x", "").want(401)
		if i.accepted(ticket) != confirmed {
			t.Errorf("confirmed: %t, and a new relay does the opposite with the ticket", confirmed)
		}
		replaced := map[string]bool{"relay": i.beat(heartbeat.Beat{Node: "west-edge1", Seq: uint64(seq + 2), ScopeRev: written}).Scope != nil}
		for _, kind := range []string{apitypes.HLSService, apitypes.ArchiveService} {
			state := i.pollAs(kind, apitypes.ServicePoll{WantsScopeFile: true, Report: apitypes.ServiceReport{Kind: kind, ScopeRev: &written}})
			replaced[kind] = state.ScopeFile != nil
			if kind == apitypes.ArchiveService && state.Rev == "" {
				t.Error("an archive gets no state, and so will never report")
			}
		}
		for who, is := range replaced {
			if is != confirmed {
				t.Errorf("confirmed: %t, and the scope file of a running %s is replaced: %t", confirmed, who, is)
			}
		}
		if status := i.call("GET", "/v1/status", "", "").want(200).body; strings.Contains(status, "waits for confirmation") == confirmed {
			t.Errorf("confirmed: %t, and the public status is %s", confirmed, status)
		}
		i.s.conditions.noteUnconfirmed()
		if raised := slices.ContainsFunc(i.fleetOverview().Conditions, func(c fleet.Raised) bool { return c.Code == condition.RestoreUnconfirmed }); raised == confirmed {
			t.Errorf("confirmed: %t, and the condition is raised: %t", confirmed, raised)
		}
		i.confirmRestore()
	}
}

// The archive's copy is lost, so the operator repeats the withdrawals. They also reach the tokens that the backup lacks.
func TestWithdrawalsThatAreRepeatedByHand(t *testing.T) {
	cfg := settings(t)
	i := start(t, cfg)
	scope, key := i.account()
	admit := func(stream string) string {
		return read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200)).Token
	}
	closing, kicking, other := i.stream(key, `{"namespace":"a","public":true}`), i.stream(key, `{"namespace":"b"}`), i.stream(key, `{"namespace":"c"}`)
	cam := read[Stream](i.call("POST", "/v1/streams", key, `{"namespace":"cam","with_key":true}`).want(201))
	encode := func() string {
		return read[Descriptor](i.call("POST", "/v1/tokens/ingest", cam.Key, "").want(200)).Token
	}
	secondKey := read[struct{ ID, Key string }](i.call("POST", "/v1/accounts/"+scope+"/keys", testOperator, "").want(201))
	early := admit(closing)
	encode()
	var backup bytes.Buffer
	if err := i.s.store.Backup(t.Context(), time.Now(), &backup); err != nil {
		t.Fatal(err)
	}
	single, last := i.issue("viewer", key, other, ""), i.issue("viewer", secondKey.Key, other, "").Token
	closed := map[string]string{
		"anonymous viewer from before": early, "anonymous viewer from after": admit(closing),
		"kicked viewer": i.issue("viewer", key, kicking, "").Token, "viewer who is kicked by id": single.Token,
	}
	i.stop()

	cfg.Store = restored(t, backup.Bytes())
	restoredAt := time.Now().Unix()
	i = start(t, cfg)
	i.call("PATCH", "/v1/streams/"+closing, testOperator, `{"public":false}`).want(200)
	i.call("DELETE", "/v1/streams/"+kicking+"/viewers", testOperator, "").want(204)
	i.call("DELETE", "/v1/tokens/"+single.TokenID, testOperator, "").want(204)
	if opened := i.confirmRestore(); len(opened) > 0 {
		t.Errorf("%v are public again", opened)
	}
	for who, jwt := range closed {
		if i.accepted(jwt) {
			t.Errorf("relays accept the %s", who)
		}
	}
	if !i.accepted(last) {
		t.Error("relays refuse a ticket that nothing has withdrawn")
	}
	i.call("DELETE", "/v1/accounts/"+scope+"/keys/"+secondKey.ID, testOperator, "").want(204)
	if i.accepted(last) {
		t.Error("relays accept the ticket of a key that is withdrawn after the confirmation")
	}
	eventually(t, "the next second", func() bool { return time.Now().Unix() > restoredAt })
	if !i.accepted(encode()) {
		t.Error("an encoder with a valid key gets a token that relays refuse")
	}
}
