package alert

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// TestPublishersAreNamed: by account and stream where those are known, and no name changes the rest of the sentence.
func TestPublishersAreNamed(t *testing.T) {
	for want, a := range map[string]fleet.Alert{
		"`demo/cam` of `Example TV`": {Scope: "tn_a", Account: "Example TV", Streams: "demo/cam"},
		"`demo/cam` of `tn_a`":       {Scope: "tn_a", Streams: "demo/cam"},
		"`\"a\\u202e\\n'b\"`":        {Scope: "a\u202e\n`b"},
		"\u2068`שלום`\u2069":         {Scope: "tn_a", Account: "שלום"},
	} {
		a.Type, a.Node = fleet.PublisherGone, "east-origin"
		if got := sentence(a, "*"); got != "⚪ *publisher.gone* "+want+", last at east-origin at 00:00:00 UTC" {
			t.Errorf("%q does not name %q", got, want)
		}
	}
}

func TestShortageIsNamed(t *testing.T) {
	a := fleet.Alert{Type: apitypes.ShortageBegan, Node: "in1", Role: "ingest", Resource: "memory", Scope: "tn_a", Account: "Example TV", Reason: "it has run out of memory"}
	const want = "🟠 *shortage.began* at in1 (ingest), account `Example TV`: it has run out of memory at 00:00:00 UTC\n" +
		"Lower the limits of the account that had to give way, or give the part more memory."
	if got := sentence(a, "*"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
