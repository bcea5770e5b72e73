package meter

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/relay/admin"
)

func TestLinkGauge(t *testing.T) {
	var g linkGauge
	link := func(session, sent, received, packets, lost uint64) []admin.Link {
		l := admin.Link{URL: "https://a/", Up: session > 0, Session: session, RTTms: 5, Sent: sent, Received: received, PacketsSent: packets, PacketsLost: lost}
		in := l
		in.Inbound = true
		return []admin.Link{l, in}
	}
	for i, step := range []struct {
		seconds float64
		links   []admin.Link
		want    string // rate and loss in both directions
	}{
		{0, link(1, 0, 0, 0, 0), "- - - -"},
		{2, link(1, 1e6, 2e6, 10, 0), "- - - -"}, // too early
		{10, link(1, 10e6, 20e6, 100, 1), "16.000 0.010 8.000 0.010"},
		{12, link(1, 99e6, 99e6, 1000, 999), "16.000 0.010 8.000 0.010"}, // the same until the next period ends
		{20, link(1, 10e6, 20e6, 100, 1), "0.000 - 0.000 -"},             // nothing was sent
		{30, link(2, 1e6, 1e6, 10, 0), "- - - -"},                        // another session
		{40, link(2, 1e3, 1e3, 5, 0), "- - - -"},                         // the relay has restarted, and used the number again
		{50, link(0, 0, 0, 0, 0), "- - - -"},
		{35, link(2, 1e6, 1e6, 10, 0), "- - - -"}, // the clock was set back
	} {
		var got []string
		for _, l := range g.take(at(step.seconds), step.links) {
			got = append(got, shown(l.Mbps), shown(l.Loss))
		}
		if out, in := g.are[0], g.are[1]; in.BackMbps != 0 || in.Mbps != nil && out.BackMbps != *in.Mbps {
			t.Errorf("reading %d: %v and %v Mbit/s go back", i, out.BackMbps, in.BackMbps)
		}
		if strings.Join(got, " ") != step.want {
			t.Errorf("reading %d: %v, want %s", i, got, step.want)
		}
	}
}

func TestFitLinks(t *testing.T) {
	all := []heartbeat.PeerLink{{URL: strings.Repeat("x", heartbeat.MaxURL+1)}}
	for n := range 2 * heartbeat.MaxLinks {
		all = append(all, heartbeat.PeerLink{URL: fmt.Sprint(n), Inbound: n > 0})
	}
	if got := fitLinks(all); len(got) != heartbeat.MaxLinks || got[0].URL != "0" {
		t.Errorf("%d links, the first %+v", len(got), got[0])
	}
	for i := range all {
		all[i].URL = strings.Repeat("x", heartbeat.MaxURL)
	}
	if got := fitLinks(all); len(got) == 0 || len(got)*heartbeat.MaxURL > maxLinksBytes {
		t.Errorf("%d long links", len(got))
	}
}

func TestLossOfTheMediaDirection(t *testing.T) {
	was := admin.Link{PacketsReceived: 100, PacketsMissed: 5}
	for _, tc := range []struct {
		name string
		is   admin.Link
		want float64
	}{
		{"pulls", admin.Link{Received: 900, Sent: 10, PacketsSent: 10, PacketsLost: 1, PacketsReceived: 180, PacketsMissed: 25}, 0.2},
		{"feeds", admin.Link{Received: 10, Sent: 900, PacketsSent: 10, PacketsLost: 1, PacketsReceived: 180, PacketsMissed: 25}, 0.1},
		{"late packets have come", admin.Link{Received: 900, PacketsReceived: 180, PacketsMissed: 3}, 0},
	} {
		if got := *mediaLoss(was, tc.is); got != tc.want {
			t.Errorf("%s: %v, want %v", tc.name, got, tc.want)
		}
	}
}
