package control

import (
	"bytes"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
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
	admit(stream).want(404) // nothing says that it has stayed public
	i.call("PATCH", "/v1/streams/"+stream, key, `{"public":true}`).want(200)
	lost := i.call("POST", "/v1/tokens/refresh", after.Token, "").want(401)
	if !strings.Contains(lost.body, "take another one") || lost.header.Get("WWW-Authenticate") != "Bearer" {
		t.Errorf("a viewer who came later is told %s %v", lost.body, lost.header)
	}
	admit(stream).want(200)
	i.call("POST", "/v1/tokens/refresh", before.Token, "").want(200) // the kick is lost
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
	file := i.scopeFile(heartbeat.Beat{Node: "n", Seq: 1})
	valid[issue(i.stream(key, `{"namespace":"new"}`))] = true
	for jwt, want := range valid {
		if claims, _, err := file.Verify(time.Now(), jwt); (err == nil) != want {
			t.Errorf("%v: %v, want valid: %t", claims.Subscribe, err, want)
		}
	}
}
