package control

import (
	"net/url"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay/position"
)

func TestClipOfALiveRecordingDoesNotMove(t *testing.T) {
	at := time.Date(2027, 1, 2, 12, 0, 0, 0, time.UTC)
	for live, want := range map[bool]position.Range{
		true:  {From: position.Position{Set: true, Date: at.Add(-5 * time.Minute)}, To: position.Position{Set: true, Date: at}},
		false: {From: position.Position{Set: true, Offset: 5 * time.Minute, FromEnd: true}},
	} {
		asked := clipBody{From: "-5m"}
		span, err := asked.span(atDate(at), live)
		if inAddress, _ := position.Parse(asked.From); err != nil || span != want || inAddress != want.From {
			t.Errorf("live %t: %+v, %q in the address, %v", live, span, asked.From, err)
		}
	}
}

func TestClipTokensAreListedAndWithdrawn(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	i.stream(key, `{"namespace":"cam"}`)
	i.reportRun(scope + "/cam")
	i.reportService("archive", apitypes.ServiceReport{Kind: apitypes.ArchiveService, Archive: "one", URLs: []string{"https://archive.example/"}})
	i.reportService("hls", hlsServer)
	clip := func(body string) apitypes.Clip {
		return read[apitypes.Clip](i.call("POST", "/v1/recordings/rc_a/clip", key, body).want(200))
	}
	whole, part := clip(`{"follow":true}`), clip(`{"from":"2","to":"4"}`)
	if whole.HLS == "" || part.HLS != "" {
		t.Errorf("playlists: %q of the whole, %q of a part", whole.HLS, part.HLS)
	}
	for _, wrong := range []string{`{"from":"noon"}`, `{"from":"5","to":"2"}`, `{"from":"-2","to":"-5"}`} {
		i.call("POST", "/v1/recordings/rc_a/clip", key, wrong).want(400)
	}
	i.call("DELETE", "/v1/tokens/"+part.TokenID, key, "").want(204)
	listed := read[struct{ Tokens []Token }](i.call("GET", "/v1/tokens", key, "")).Tokens
	if len(listed) != 1 || listed[0].ID != whole.TokenID || !listed[0].Clip {
		t.Errorf("tokens: %+v", listed)
	}
	for address, valid := range map[string]bool{whole.URL: true, part.URL: false} {
		u, _ := url.Parse(address)
		if _, _, err := i.s.docs.Snapshot().Verify(time.Now(), u.Query().Get("jwt")); (err == nil) != valid {
			t.Errorf("%s: %v", u.Query().Get("from"), err)
		}
		i.call("POST", "/v1/tokens/refresh", u.Query().Get("jwt"), "").want(map[bool]int{true: 401, false: 410}[valid])
	}
}
