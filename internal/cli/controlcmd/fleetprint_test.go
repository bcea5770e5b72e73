package controlcmd

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Accounts name their broadcasts as they like.
func TestTokensNameTheirBroadcast(t *testing.T) {
	var out strings.Builder
	err := printTokens(&out, []controlapi.Token{{ID: "t1", Scope: "tn_a", Stream: "st_a", Namespace: "demo/\x1b[2Jcam", Publisher: true}})
	if got := out.String(); err != nil || !strings.Contains(got, "BROADCAST") || !strings.Contains(got, "demo/") || strings.Contains(got, "\x1b") {
		t.Errorf("%q, %v", got, err)
	}
}

// Edges that are offered for want of better ones are not taken for good ones.
func TestFleetWithoutAnEdge(t *testing.T) {
	for _, tc := range []struct {
		v    fleet.Overview
		want string
	}{
		{fleet.Overview{ViewerRelays: []selection.Relay{{ID: "a"}}}, "Viewers are offered: a\n"},
		{fleet.Overview{ViewerRelays: []selection.Relay{{ID: "a"}, {ID: "b"}}, Degraded: true}, "Viewers are offered: a, b (no edge is known to serve; viewers try these)\n"},
		{fleet.Overview{}, "Viewers are offered: nothing\n"},
		{fleet.Overview{ViewerRelays: []selection.Relay{{ID: "a"}}, Store: &fleet.StoreTrouble{Reason: "the disk is full", Advice: "Make room."}},
			"\nNobody new is seated: the disk is full. Current viewers stay. Make room.\n"},
		{fleet.Overview{Webhook: &fleet.Webhook{Set: true, Reason: "the webhook answered 502 Bad Gateway"}},
			"\nAlerts do not arrive: the webhook answered 502 Bad Gateway\n\nWorking, but not with every relay. Viewers are offered: nothing\n"},
	} {
		var out strings.Builder
		if err := printFleet(&out, tc.v); err != nil || !strings.HasSuffix(out.String(), tc.want) {
			t.Errorf("%v\n%s\nwant %q at its end", err, out.String(), tc.want)
		}
	}
}
