package rights

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

// begun is a broadcast that began at a time.
type begun time.Time

func (b begun) Restriction(since time.Time) time.Time {
	if since.After(time.Time(b)) {
		return since
	}
	return time.Time{}
}

func TestLiveTrack(t *testing.T) {
	opening := time.Unix(1000, 0)
	before, after := begun(opening.Add(-time.Hour)), begun(opening.Add(time.Hour))
	anonymous := Credential{Account: "tn_a", Holder: tokenid.AnonymousPrefix + "1", From: opening}
	ticket := Credential{Account: "tn_a", Holder: "order-1", From: opening}
	for name, c := range map[string]struct {
		by   Credential
		path string
		b    begun
		want string
	}{
		"a run that was private":              {anonymous, "tn_a/cam", before, "events.once"},
		"a later run":                         {anonymous, "tn_a/cam", after, "events"},
		"a replay":                            {anonymous, "tn_a/cam/.rewind/r.hang", before, "events"},
		"the API's events":                    {anonymous, "tn_a/cam/.events.hang", before, "events.public"},
		"the API's events, after its restart": {anonymous, "tn_a/cam/.events.hang", after, "events.public"},
		"a ticket":                            {ticket, "tn_a/cam", before, "events"},
		"the API's events, with a ticket":     {ticket, "tn_a/cam/.events.hang", before, "events"},
	} {
		if got := c.by.LiveTrack(c.path, c.b, "events"); got != c.want {
			t.Errorf("%s: reads %s, want %s", name, got, c.want)
		}
	}
	if since := anonymous.GroupsSince("events.public"); !since.IsZero() {
		t.Errorf("public events are withheld until %v", since)
	}
}
