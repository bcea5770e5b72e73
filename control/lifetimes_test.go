package control

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/token"
)

// issue gets the token of a viewer or a publisher. fields continue the JSON object of the request.
func (i *instance) issue(role, key, stream, fields string) Descriptor {
	i.t.Helper()
	return read[Descriptor](i.call("POST", "/v1/tokens/"+role, key, fmt.Sprintf(`{"stream":%q%s}`, stream, fields)).want(200))
}

func (i *instance) renewed(old Descriptor) Descriptor {
	i.t.Helper()
	return read[Descriptor](i.call("POST", "/v1/tokens/refresh", old.Token, "").want(200))
}

func (i *instance) claims(jwt string) token.Claims {
	i.t.Helper()
	claims, _, err := i.s.docs.Snapshot().Verify(time.Now(), jwt)
	if err != nil {
		i.t.Fatal(err)
	}
	return claims
}

func TestNoRenewalPassesTheEnd(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"cam","one_viewer_per_seat":true}`)
	for _, role := range []string{"viewer", "publisher"} {
		end := time.Now().Unix() + 100
		d := i.issue(role, key, stream, fmt.Sprintf(`,"ttl_s":3600,"ends_at":%d`, end))
		for n := range 12 { // more than a seat gets new ids for
			if signed := i.claims(d.Token).Expires.Unix(); signed != end || d.ExpiresAt != end || d.EndsAt != end {
				t.Fatalf("%s after %d renewals: exp %d, expires_at %d, ends_at %d; want %d", role, n, signed, d.ExpiresAt, d.EndsAt, end)
			}
			d = i.renewed(d)
		}
		i.call("POST", "/v1/tokens/"+role, key, fmt.Sprintf(`{"stream":%q,"ends_at":%d}`, stream, end-200)).want(400)
		refusal := i.call("POST", "/v1/tokens/"+role, key, fmt.Sprintf(`{"stream":%q,"ends_at":%d000}`, stream, end)).want(400).body
		if !strings.Contains(refusal, "milliseconds") {
			t.Errorf("an end in milliseconds gets %s", refusal)
		}
	}
}

func TestRenewalOfAnEndedTicketSaysWhy(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	ticket := i.claims(i.issue("viewer", key, i.stream(key, `{"namespace":"cam"}`), "").Token)
	ticket.IssuedAt, ticket.Expires = now().Add(-time.Hour), now().Add(-time.Minute)
	ended, err := i.s.docs.Snapshot().Signer(now()).Sign(ticket)
	if err != nil {
		t.Fatal(err)
	}
	for jwt, want := range map[string]string{ended: "has expired", ended[:len(ended)-8] + "AAAAAAAA": "missing or wrong"} {
		if refusal := i.call("POST", "/v1/tokens/refresh", jwt, "").want(401).body; !strings.Contains(refusal, want) {
			t.Errorf("got %s, want %q", refusal, want)
		}
	}
}

func TestEveryTicketHasAnEnd(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"cam"}`)
	const day, month = 24 * 3600, 30 * 24 * 3600
	for fields, want := range map[string]struct{ expires, ends int64 }{
		``:            {600, day},
		`,"ttl_s":60`: {60, 60},
		fmt.Sprintf(`,"ends_at":%d`, time.Now().Unix()+month):            {month, month},
		fmt.Sprintf(`,"ttl_s":60,"ends_at":%d`, time.Now().Unix()+month): {60, month},
	} {
		asked := time.Now().Unix()
		first := i.issue("viewer", key, stream, fields)
		if expires, ends := first.ExpiresAt-asked, first.EndsAt-asked; max(expires-want.expires, want.expires-expires, ends-want.ends, want.ends-ends) > 10 {
			t.Errorf("{%s} expires after %d s and ends after %d s, want %v", fields, expires, ends, want)
		}
		if next := i.renewed(first); next.EndsAt != first.EndsAt || next.ExpiresAt > first.EndsAt || next.TokenID != first.TokenID {
			t.Errorf("{%s} was %+v, and is renewed as %+v", fields, first, next)
		}
	}
}

func TestPublisherRenews(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"cam"}`)
	first := i.issue("publisher", key, stream, fmt.Sprintf(`,"ttl_s":60,"encoder":"studio","ends_at":%d`, time.Now().Unix()+3600))
	final := i.issue("publisher", key, stream, `,"ttl_s":60`)
	last := first
	eventually(t, "a renewal lasts longer", func() bool {
		last = i.renewed(last)
		return last.ExpiresAt > final.ExpiresAt
	})
	if claims := i.claims(last.Token); len(claims.Publish) != 1 || len(claims.Subscribe) != 0 || claims.Subject != "encoder:studio" || len(last.Relays) == 0 {
		t.Errorf("the renewal has %+v at %v", claims, last.Relays)
	}
	if again := i.renewed(final); again.ExpiresAt != final.ExpiresAt || again.EndsAt != final.ExpiresAt || final.EndsAt != final.ExpiresAt {
		t.Errorf("a token without ends_at was %+v, and is now %+v", final, again)
	}
	i.call("POST", "/v1/measurements", last.Token, `{}`).want(401)

	i.call("DELETE", "/v1/tokens/"+first.TokenID, key, "").want(204)
	i.call("POST", "/v1/tokens/refresh", last.Token, "").want(410)
	for _, closed := range i.s.docs.Snapshot().Closed {
		if closed.Expires.Unix() < last.ExpiresAt {
			t.Errorf("the id is closed until %v, but its renewal lasts until %d", closed.Expires, last.ExpiresAt)
		}
	}
}

func TestPublisherRenewsWithoutTheStore(t *testing.T) {
	cfg := settings(t)
	fill := storeOnSmallDisk(t, &cfg)
	i := start(t, cfg)
	_, key := i.account()
	first := i.issue("publisher", key, i.stream(key, `{"namespace":"cam"}`), fmt.Sprintf(`,"ttl_s":60,"ends_at":%d`, time.Now().Unix()+3600))
	end := fill(t)
	last := first
	eventually(t, "a renewal lasts longer while the store fails", func() bool {
		failing := i.storeUp() == "0"
		last = i.renewed(last)
		return failing && last.ExpiresAt > first.ExpiresAt
	})
	end()
	eventually(t, "the store has the renewal", func() bool {
		listed := read[struct{ Tokens []apitypes.Token }](i.call("GET", "/v1/tokens", key, "")).Tokens
		return len(listed) == 1 && listed[0].Expires.Unix() == last.ExpiresAt
	})
}

func TestOperatorsTokensAreAudited(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"cam"}`)
	i.reportRun(scope + "/cam")
	i.reportService("archive", apitypes.ServiceReport{Kind: apitypes.ArchiveService, Archive: "one", URLs: []string{"https://archive.example/"}})
	for _, by := range []string{key, testOperator} {
		i.issue("viewer", by, stream, "")
		i.issue("publisher", by, stream, "")
		eventually(t, "the archive has an address", func() bool { return i.call("POST", "/v1/recordings/rc_a/clip", by, "").status == 200 })
	}
	trail := i.call("GET", "/v1/changes", testOperator, "").want(200).body
	for call, target := range map[string]string{"viewer-token": "streams/" + stream, "publisher-token": "streams/" + stream, "clip": "recordings/rc_a"} {
		entry := fmt.Sprintf(`"operator":true,"call":%q,"target":%q`, call, target)
		if !strings.Contains(trail, entry) || strings.Count(trail, `"call":"`+call) != 1 {
			t.Errorf("want only the operator's %s in the trail:\n%s", call, trail)
		}
	}
}

func TestTicketKeepsItsID(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"cam","hls_access":"unless_limited"}`)
	first := i.issue("viewer", key, stream, fmt.Sprintf(`,"ttl_s":60,"ends_at":%d`, time.Now().Unix()+3600))
	if second := i.renewed(first); second.TokenID != first.TokenID {
		t.Errorf("the id %s has become %s", first.TokenID, second.TokenID)
	}
	i.call("PATCH", "/v1/streams/"+stream, key, `{"one_viewer_per_seat":true}`).want(200)
	marked := i.renewed(first)
	if tokenid.Seat(marked.TokenID) == "" || !tokenid.LacksHLS(marked.TokenID) || i.renewed(marked).TokenID != marked.TokenID {
		t.Errorf("after a change of the stream, the id is %s", marked.TokenID)
	}
	i.call("DELETE", "/v1/tokens/"+first.TokenID, key, "").want(204)
	i.call("POST", "/v1/tokens/refresh", marked.Token, "").want(410)
}
