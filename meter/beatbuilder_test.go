package meter

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/live"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/relay/admin"
)

var noon = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)

func seeing(ids ...string) observation { return observation{ok: true, relay: admin.State{Live: ids}} }

func TestTalkSendsChanges(t *testing.T) {
	builder := beatBuilder{node: "n"}
	for i, step := range []struct {
		o     observation
		want  *heartbeat.Live
		reply heartbeat.Reply // Ack 0 = as sent
		lost  bool
	}{
		{o: seeing("b", "a"), want: &heartbeat.Live{Added: []string{"a", "b"}}},
		{o: seeing("b", "c"), want: &heartbeat.Live{Base: 1, Added: []string{"c"}, Removed: []string{"a"}}},
		{o: observation{}, want: nil, reply: heartbeat.Reply{Ack: 2}}, // slow: the sessions are unknown
		{o: seeing("b", "c"), want: &heartbeat.Live{Base: 2}},
		{o: seeing("c"), want: &heartbeat.Live{Base: 4, Removed: []string{"b"}}, lost: true},
		{o: seeing("c"), want: &heartbeat.Live{Added: []string{"c"}}},
		{o: seeing("c"), want: &heartbeat.Live{Base: 6}, reply: heartbeat.Reply{Ack: 6, Resync: true}},
		{o: observation{gone: true}, want: &heartbeat.Live{}},
	} {
		b := builder.beat(noon, step.o, done{})
		if diff := cmp.Diff(step.want, b.Live); diff != "" {
			t.Errorf("beat %d (-want +got):\n%s", i+1, diff)
		}
		if step.lost {
			builder.reset()
			continue
		}
		if step.reply.Ack == 0 {
			step.reply.Ack = b.Seq
		}
		builder.acknowledged(step.reply)
	}
}

// A heartbeat contains what the admin port reports about the relay, and the system about its process.
func TestBeatTellsHowTheRelayIs(t *testing.T) {
	cpu, mem, links := 0.5, 0.25, 0
	o := observation{ok: true, sendMbps: 7, cpu: &cpu, mem: &mem, relay: admin.State{
		Sessions: 3, Publishers: map[string]int{"tn_x": 2}, Live: []string{"a"}, Admission: admin.Admission{Enabled: true, Saturated: true, Busy: 0.9, SinceS: 4},
		Links: &links, CertSHA256: "ab", Certificate: "ended", CertNames: []string{"a.example"}, Refuses: "cordoned", Trees: true,
	}}
	builder := beatBuilder{node: "n"}
	want := heartbeat.Beat{
		Node: "n", Seq: 1, At: noon, RelayOK: true, Sessions: 3, SendMbps: 7, CPU: &cpu, Mem: &mem, Publishers: map[string]int{"tn_x": 2},
		Live: &heartbeat.Live{Added: []string{"a"}}, Admission: &heartbeat.Admission{Enabled: true, Saturated: true, Busy: 0.9, SinceS: 4},
		RelayLinks: &links, RelayCertSHA256: "ab", RelayCertificate: "ended", RelayRefuses: "cordoned", RelayCertNames: []string{"a.example"},
		RelayTrees: true, ProbesPorts: true,
	}
	if diff := cmp.Diff(want, builder.beat(noon, o, done{})); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// The API always learns the exact list of sessions, whatever is lost on the way.
func TestTalkAgreesWithTheAPI(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	for range testtool.Rounds(50, 200, 5000) {
		builder, api, now := beatBuilder{node: "n", instance: "i"}, live.New(), []string{}
		beat := func(read, replied bool) {
			b := builder.beat(noon, seeing(now...), done{})
			if !read {
				builder.reset()
				return
			}
			ack, resync, _ := api.Beat(noon, b)
			if !replied {
				builder.reset()
				return
			}
			builder.acknowledged(heartbeat.Reply{Ack: ack, Resync: resync})
		}
		for range 100 {
			now = slices.DeleteFunc(now, func(string) bool { return r.IntN(5) == 0 })
			now = append(now, fmt.Sprint(r.IntN(100)))
			if r.IntN(40) == 0 {
				api = live.New() // the API was restarted
			}
			beat(r.IntN(4) > 0, r.IntN(4) > 0)
		}
		for range 3 {
			beat(true, true)
		}
		for id := range 100 {
			if id := fmt.Sprint(id); api.Live(id) != slices.Contains(now, id) {
				t.Fatalf("token %s: the API says live %v, the relay has %q", id, api.Live(id), now)
			}
		}
	}
}

// The API accepts a heartbeat with any values from the relay. What does not fit is sent later.
func TestBeatFits(t *testing.T) {
	var ids []string
	for i := range 6_000 {
		ids = append(ids, fmt.Sprintf("%0120d", i)) // long ids
	}
	publishers := map[string]int{"": 1, strings.Repeat("x", 200): 1, "gone": 0, "bad": -1}
	for i := range 5_000 {
		publishers[fmt.Sprintf("%s%d", strings.Repeat("<", 100), i)] = 1
	}
	o := seeing(append([]string{"", strings.Repeat("y", 200)}, ids...)...)
	o.relay.Publishers, o.relay.Sessions = publishers, -1
	o.relay.Admission = admin.Admission{Busy: -1, SinceS: -1}
	o.relay.RelayID = "z" + strings.Repeat("é", 1000)
	builder, known := beatBuilder{node: "n", version: "v" + strings.Repeat("é", 1000)}, 0
	for known < len(ids) {
		body, err := json.Marshal(builder.beat(noon, o, done{closed: ids}))
		if err != nil {
			t.Fatal(err)
		}
		b, err := heartbeat.Decode(bytes.NewReader(body))
		if err != nil {
			t.Fatalf("%d bytes: %v", len(body), err)
		}
		if len(b.Live.Added) == 0 {
			t.Fatalf("after %d of %d ids nothing more is sent", known, len(ids))
		}
		known += len(b.Live.Added)
		builder.acknowledged(heartbeat.Reply{Ack: b.Seq})
	}
}

// TestScopeFileInForce: a scope file that was written counts only if the relay goes on to read it.
func TestScopeFileInForce(t *testing.T) {
	builder := beatBuilder{node: "n"}
	for i, step := range []struct {
		written, inForce, want uint64
		trouble                bool
	}{
		{5, 5, 5, false},
		{6, 5, 6, false}, // it was written a moment ago
		{7, 6, 7, false}, // and again
		{7, 6, 6, true},
		{8, 6, 6, true},
		{8, 8, 8, false},
		{9, 0, 9, false}, // a relay that uses none
		{9, 0, 9, false},
	} {
		o := observation{ok: true, relay: admin.State{ScopeRev: step.inForce}}
		b := builder.beat(noon.Add(time.Duration(i)*2*time.Second), o, done{scopeRev: step.written})
		if b.ScopeRev != step.want || (b.ScopeTrouble != "") != step.trouble {
			t.Errorf("%+v: revision %d, trouble %q", step, b.ScopeRev, b.ScopeTrouble)
		}
	}
}

func TestShortagesFitAHeartbeat(t *testing.T) {
	o := seeing()
	for range apitypes.MaxShortages + 1 {
		o.relay.Shortages = append(o.relay.Shortages, apitypes.Shortage{Resource: "cache", Scope: strings.Repeat("x", 300)})
	}
	builder := beatBuilder{node: "n"}
	body, err := json.Marshal(builder.beat(noon, o, done{}))
	if err != nil {
		t.Fatal(err)
	}
	got, err := heartbeat.Decode(bytes.NewReader(body))
	if err != nil || len(got.Shortages) != apitypes.MaxShortages || got.Shortages[0].Resource != "cache" {
		t.Errorf("the API reads %v, %v", got.Shortages, err)
	}
}
