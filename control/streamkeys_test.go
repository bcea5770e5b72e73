package control

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/token"
)

type published struct {
	Stream, Broadcast, URL, Token string
	TokenID                       string `json:"token_id"`
	ExpiresAt                     int64  `json:"expires_at"`
}

// TestStreamKeys: an encoder gets with its key what its account gets with its own, for that stream alone, until the key
// is withdrawn. What was published with it ends then, and nothing else does.
func TestStreamKeys(t *testing.T) {
	cfg := settings(t)
	cfg.CallsPerAddress = 1 // an ingest calls for many encoders
	i := start(t, cfg)
	scope, account := i.account()
	stream := i.stream(account, `{"namespace":"demo/cam"}`)
	keys := "/v1/streams/" + stream + "/keys"
	type made struct{ ID, Name, Key string }
	cam := read[made](i.call("POST", keys, account, `{"name":"camera 1"}`).want(201))
	spare := read[made](i.call("POST", keys, account, "").want(201))
	if !strings.HasPrefix(cam.Key, "sk_") || len(cam.Key) > 30 || cam.Name != "camera 1" {
		t.Errorf("made %+v", cam)
	}
	list := i.call("GET", keys, account, "").want(200)
	if got := read[struct{ Keys []made }](list).Keys; len(got) != 2 || got[0].ID != cam.ID || strings.Contains(list.body, cam.Key) {
		t.Errorf("listed %s", list.body)
	}

	want := read[published](i.call("POST", "/v1/tokens/publisher", account, `{"stream":"`+stream+`"}`).want(200))
	got := read[published](i.call("POST", "/v1/tokens/ingest", cam.Key, "").want(200))
	other := read[published](i.call("POST", "/v1/tokens/ingest", spare.Key, "").want(200))
	if got.Stream != want.Stream || got.Broadcast != want.Broadcast || got.URL != want.URL || got.ExpiresAt < want.ExpiresAt {
		t.Errorf("with the stream key %+v, with the account's %+v", got, want)
	}
	relay := i.scopeFile(heartbeat.Beat{Seq: 1})
	if c, account, err := relay.Verify(time.Now(), got.Token); err != nil || account != scope || !c.Publish.Match("demo/cam") || c.Publish.Match("demo/other") || len(c.Subscribe) > 0 {
		t.Errorf("the relay: %+v, %s, %v", c, account, err)
	}
	for range 30 {
		if again := read[published](i.call("POST", "/v1/tokens/ingest", cam.Key, "").want(200)); again.TokenID != got.TokenID {
			t.Fatal("an encoder that comes back within a minute gets one more token")
		}
	}

	for name, key := range map[string]string{"none": "", "unknown": "sk_" + strings.Repeat("a", 26), "account": account, "its id": cam.ID} {
		if a := i.call("POST", "/v1/tokens/ingest", key, ""); a.status != 401 {
			t.Errorf("%s: %d", name, a.status)
		}
	}
	_, stranger := i.account()
	for _, call := range [][2]string{{"POST", keys}, {"GET", keys}, {"DELETE", keys + "/" + cam.ID}} {
		i.call(call[0], call[1], stranger, "").want(404)
	}

	i.call("DELETE", keys+"/"+cam.ID, account, "").want(204)
	i.call("DELETE", keys+"/"+cam.ID, account, "").want(404)
	i.call("POST", "/v1/tokens/ingest", cam.Key, "").want(401)
	relay = i.scopeFile(heartbeat.Beat{Seq: 2})
	var refused *token.Error
	if _, _, err := relay.Verify(time.Now(), got.Token); !errors.As(err, &refused) || refused.Code != token.Closed {
		t.Errorf("a token of the withdrawn key: %v", err)
	}
	for _, kept := range []string{want.Token, other.Token} {
		if _, _, err := relay.Verify(time.Now(), kept); err != nil {
			t.Errorf("a token of another key: %v", err)
		}
	}
	i.call("DELETE", "/v1/streams/"+stream, account, "").want(204)
	i.call("POST", "/v1/tokens/ingest", spare.Key, "").want(401)
	if log := i.log.String(); strings.Contains(log, "sk_") {
		t.Error("a key is in the log")
	}
}
