package ietf_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

func tokenParams(token string) moqt.Params {
	return moqt.Params{Tokens: []moqt.Token{{Action: moqt.TokenUseValue, Value: []byte(token)}}}
}

// lastingRequests are those that stay open, with the first draft that can update each, and the first whose answer has EXPIRES.
var lastingRequests = []struct {
	name                     string
	updatedFrom, expiresFrom moqt.Version
	message                  func(id uint64, p moqt.Params) moqt.Message
}{
	{"SUBSCRIBE", moqt.Draft14, moqt.Draft14, func(id uint64, p moqt.Params) moqt.Message {
		return moqt.Subscribe{RequestID: id, Track: cameraTrack, Params: p}
	}},
	{"PUBLISH", moqt.Draft16, moqt.Draft15, func(id uint64, p moqt.Params) moqt.Message {
		return moqt.Publish{RequestID: id, Track: moqt.Track{Namespace: moqt.SplitPath("mine"), Name: "v"}, Alias: 7, Params: p}
	}},
	{"PUBLISH_NAMESPACE", moqt.Draft16, moqt.Draft19, func(id uint64, p moqt.Params) moqt.Message {
		return moqt.PublishNamespace{RequestID: id, Namespace: moqt.SplitPath("mine"), Tokens: p.Tokens}
	}},
	{"SUBSCRIBE_NAMESPACE", moqt.Draft17, moqt.Draft19, func(id uint64, p moqt.Params) moqt.Message {
		return moqt.SubscribeNamespace{RequestID: id, Prefix: moqt.SplitPath("none"), Wants: moqt.WantNamespaces, Params: p}
	}},
}

// speakToAuthority connects a speaker to a server that has a track and takes tokens.
func speakToAuthority(t *testing.T, v moqt.Version) (*speaker, *running, *sessiontest.Authority) {
	server, _ := served(t)
	server.access.NoPublish = false
	authority := sessiontest.NewAuthority()
	authority.Govern(&server.conf, &server.access)
	c, r := speak(t, v, server, moqt.Setup{})
	return c, r, authority
}

// lastOf returns the server's last message of a type for the last request.
func lastOf[M moqt.Message](c *speaker) (last M, found bool) {
	for _, m := range c.answers() {
		if m, ok := m.(M); ok {
			last, found = m, true
		}
	}
	return last, found
}

// expectExpires fails unless the last answer has an EXPIRES of up to a tenth less than life, or none if life is 0.
func expectExpires(t *testing.T, c *speaker, life time.Duration) {
	t.Helper()
	var got moqt.Optional[time.Duration]
	if ok, found := lastOf[moqt.RequestOK](c); found {
		got = ok.Params.Expires
	} else if ok, found := lastOf[moqt.SubscribeOK](c); found {
		got = ok.Params.Expires
	} else {
		t.Fatalf("not accepted: %+v", c.answers())
	}
	if got.OK != (life > 0) || got.V > life || got.V < life*89/100 {
		t.Errorf("EXPIRES is %+v, want up to a tenth less than %v", got, life)
	}
}

// "If the extension is granted, the sender includes a new EXPIRES value in REQUEST_UPDATE_OK." An update with a bad token gets
// REQUEST_ERROR, and the session stays.
func TestTokenInUpdate(t *testing.T) {
	for _, request := range lastingRequests {
		t.Run(request.name, func(t *testing.T) {
			eachDraft(t, func(t *testing.T, v moqt.Version) {
				if v < request.updatedFrom {
					return
				}
				c, r, authority := speakToAuthority(t, v)
				id := c.ask(func(id uint64) moqt.Message { return request.message(id, moqt.Params{}) })
				if v >= request.expiresFrom {
					expectExpires(t, c, sessiontest.FirstLife)
				} else {
					expectExpires(t, c, 0)
				}
				c.tell(moqt.RequestUpdate{RequestID: 100, Existing: id, Params: tokenParams(sessiontest.Longer)})
				synctest.Wait()
				if left := time.Until(authority.Expires()); left != sessiontest.SecondLife {
					t.Errorf("the session has %v left", left)
				}
				if v > moqt.Draft14 { // it does not answer updates
					expectExpires(t, c, sessiontest.SecondLife)
				}
				c.tell(moqt.RequestUpdate{RequestID: 102, Existing: id, Params: tokenParams("bad")})
				if refusal, _ := lastOf[moqt.RequestError](c); v > moqt.Draft14 && (refusal.Code != moqt.ExpiredAuthToken || refusal.Reason != "token-expired") {
					t.Errorf("a bad token is answered with %+v", c.answers())
				}
				want := map[bool]moqt.DoneStatus{true: moqt.DoneUnauthorized, false: moqt.DoneUpdateFailed}[v == moqt.Draft14]
				if done, _ := lastOf[moqt.PublishDone](c); request.name == "SUBSCRIBE" && done.Status != want {
					t.Errorf("the subscription ends with %+v, want %v", done, want)
				}
				if len(r.ended) > 0 {
					t.Error("the session has ended with", <-r.ended)
				}
			})
		})
	}
}

func TestBadTokenInRequest(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		c, r, _ := speakToAuthority(t, v)
		for _, request := range lastingRequests {
			if v == moqt.Draft16 && request.name == "SUBSCRIBE_NAMESPACE" { // the speaker opens no stream for it
				continue
			}
			id := c.ask(func(id uint64) moqt.Message { return request.message(id, tokenParams("bad")) })
			if refusal, _ := lastOf[moqt.RequestError](c); refusal.Reason != "token-expired" || v.HasControlStream() && refusal.RequestID != id {
				t.Errorf("%s is answered with %+v", request.name, c.answers())
			}
		}
		if len(r.ended) > 0 {
			t.Error("the session has ended with", <-r.ended)
		}
	})
}

func TestNarrowerTokenEndsTheSubscription(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		c, _, _ := speakToAuthority(t, v)
		id := c.ask(func(id uint64) moqt.Message { return moqt.Subscribe{RequestID: id, Track: cameraTrack} })
		c.tell(moqt.RequestUpdate{RequestID: 100, Existing: id, Params: tokenParams(sessiontest.NoRights)})
		if done, _ := lastOf[moqt.PublishDone](c); done.Status != moqt.DoneUnauthorized {
			t.Errorf("got %+v, want PUBLISH_DONE with UNAUTHORIZED", c.answers())
		}
	})
}

// renewalScript is a seed for FuzzPeer: a subscription, and updates with tokens.
func renewalScript(v moqt.Version) []byte {
	d := moqt.Dialect{Version: v}
	b := sessiontest.AppendAction([]byte{byte(v - moqt.Draft14)}, sessiontest.OpenUni, 0, moqt.Setup{}.Append(nil, d))
	b = sessiontest.AppendAction(b, sessiontest.OpenBidi, 1, moqt.Subscribe{Track: cameraTrack}.Append(nil, d))
	for _, token := range []string{sessiontest.Longer, sessiontest.NoRights} {
		b = sessiontest.AppendAction(b, sessiontest.Send, 1, moqt.RequestUpdate{RequestID: 2, Params: tokenParams(token)}.Append(nil, d))
	}
	return b
}
