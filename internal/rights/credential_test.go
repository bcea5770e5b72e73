package rights

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/token"
)

const streamID = "st_0123456789abcdef"

var issued = time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)

func ticket(random string) Credential {
	return Credential{Account: "tn", Stream: "tn/cam", ID: tokenid.New(streamID, random), Holder: "anna", Issued: issued, From: issued}
}

func fileWith(facts token.Stream) *token.ScopeFile {
	return &token.ScopeFile{Scopes: map[string]token.Account{"tn": {Streams: map[string]token.Stream{streamID: facts}}}}
}

func shows(rewind bool) token.Stream {
	id := func(run string) string { return replay.RecordingID("tn/cam", run) }
	return token.Stream{
		Rewind: rewind, Named: map[string][]string{"tl_a": {id("named")}},
		Aired: map[string]int64{id("live"): 0, id("since"): issued.UnixMilli() + 1, id("before"): issued.UnixMilli() - 1, id("named"): 1},
	}
}

func TestTicketReachesItsShows(t *testing.T) {
	for name, c := range map[string]struct {
		ticket Credential
		file   *token.ScopeFile
		want   string
	}{
		"plain":                   {ticket("x"), fileWith(shows(true)), " live since"},
		"with rewind off":         {ticket("x"), fileWith(shows(false)), ""},
		"with a right of its own": {ticket(tokenid.WithRewind("x")), fileWith(shows(false)), " live since"},
		"naming a show":           {ticket(tokenid.WithShow("x", "tl_a")), fileWith(shows(true)), " live since named"},
		"naming another":          {ticket(tokenid.WithShow("x", "tl_b")), fileWith(shows(false)), ""},
		"naming all":              {ticket(tokenid.WithShow("x", tokenid.AllShows)), nil, " live since before named unlisted"},
		"without facts":           {ticket("x"), fileWith(token.Stream{}), ""},
	} {
		got := ""
		for _, run := range []string{"live", "since", "before", "named", "unlisted"} {
			if c.ticket.Reaches(c.file, replay.Path("tn/cam", run)) {
				got += " " + run
			}
		}
		if got != c.want || !c.ticket.Reaches(c.file, "tn/cam") {
			t.Errorf("a ticket %s reaches%s, want%s and the live broadcast", name, got, c.want)
		}
	}
}

func TestChangesCloseOnlyWhoLoses(t *testing.T) {
	none, open, off := fileWith(token.Stream{}), fileWith(shows(true)), fileWith(shows(false))
	for name, c := range map[string]struct {
		before, after *token.ScopeFile
		ticket        Credential
		want          Effect
	}{
		"nothing":                      {open, open, ticket("x"), Unaffected},
		"a show begins":                {none, open, ticket("x"), Widened},
		"rewind is turned off":         {open, off, ticket("x"), Moved},
		"that, for a right of its own": {open, off, ticket(tokenid.WithRewind("x")), Widened},
	} {
		if got := Compare(c.before, c.after).For(c.ticket); got != c.want {
			t.Errorf("%s: effect %d, want %d", name, got, c.want)
		}
	}
}

func TestSeatBecomesOneViewersInUse(t *testing.T) {
	c := ticket("x")
	if c.Seat(fileWith(token.Stream{})) != "" || c.Seat(fileWith(token.Stream{OneViewer: true})) != tokenid.Seat(tokenid.ForOneViewer(c.ID, streamID, c.Holder)) {
		t.Error("want the seat of a marked token exactly while the facts say one viewer")
	}
}

func TestTokensAreClosedTogether(t *testing.T) {
	anonymous := ticket("x")
	anonymous.Holder = tokenid.AnonymousPrefix + "x"
	until, private := fileWith(token.Stream{ClosedUntil: issued.Unix()}), fileWith(token.Stream{ClosedToAnonymous: true})
	renewed := ticket("x")
	renewed.Issued = issued.Add(time.Second)
	if !ticket("x").Closed(until) || renewed.Closed(until) || anonymous.Closed(until) || !anonymous.Closed(private) || ticket("x").Closed(private) {
		t.Error("want earlier tickets closed by a time, and anonymous viewers by their own fact")
	}
}

func TestRenewal(t *testing.T) {
	now, publishes := issued.Add(20*time.Second), token.Scope{Publish: token.Patterns{token.Everything}}
	ending := tokenid.New(streamID, tokenid.WithEnd("x", issued.Add(time.Hour)))
	for name, c := range map[string]struct {
		old          token.Claims
		expires, end time.Duration // from now; 0 = no end
	}{
		"a ticket without an end":    {token.Claims{ID: "x"}, 10 * time.Minute, TicketLife},
		"an anonymous viewer":        {token.Claims{ID: "x", Subject: tokenid.AnonymousPrefix}, 10 * time.Minute, 0},
		"a ticket with an end":       {token.Claims{ID: ending}, 30 * time.Second, time.Hour - 20*time.Second},
		"a publisher without an end": {token.Claims{ID: "x", Scope: publishes}, 10 * time.Second, 10 * time.Second},
	} {
		c.old.IssuedAt, c.old.Expires = issued, issued.Add(30*time.Second)
		if got := Renewal(now, c.old, 10*time.Minute); got.Expires.Sub(now) != c.expires || max(got.End.Sub(now), 0) != c.end {
			t.Errorf("%s: %+v, want to expire in %v and end in %v", name, got, c.expires, c.end)
		}
	}
}
