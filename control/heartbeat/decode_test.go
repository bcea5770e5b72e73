package heartbeat

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// full is a beat with every field set.
const full = `{"node":"east-edge1","relay_id":"r","relay_url":"https://r/","relay_trouble":"t","seq":7,"at":"2026-11-01T19:17:16.250Z","agent_version":"1.2","relay_ok":true,
"sessions":41,"publishers":{"tn_a":2},"live":{"base":6,"added":["a"],"removed":["b"]},"closed":["c"],"send_mbps":12.5,
"admission":{"enabled":true,"saturated":true,"busy":0.9,"since_s":3.5},"cpu":0.25,"mem":null,"scope_rev":4,"routes_rev":5,"scope_trouble":"full","instance":"x1",
"relay_links":2,"relay_cert_sha256":"ab","relay_certificate":"old","relay_refuses":"no","relay_cert_names":["a.example"],
"relay_trees":true,"round_trips_ms":{"https://o/":12.5,"https://p/":0},
"links":[{"url":"https://o/","inbound":true,"up":true,"rtt_ms":1.5,"mbps":2.5,"loss":0.5}]}`

func ptr(v float64) *float64 { return &v }

func TestDecode(t *testing.T) {
	links := 2
	want := Beat{
		Node: "east-edge1", Instance: "x1", RelayID: "r", RelayURL: "https://r/", RelayTrouble: "t", Seq: 7, At: time.Date(2026, 11, 1, 19, 17, 16, 250e6, time.UTC),
		AgentVersion: "1.2", RelayOK: true, Sessions: 41, Publishers: map[string]int{"tn_a": 2},
		Live: &Live{Base: 6, Added: []string{"a"}, Removed: []string{"b"}}, Closed: []string{"c"}, SendMbps: 12.5,
		Admission: &Admission{Enabled: true, Saturated: true, Busy: 0.9, SinceS: 3.5}, CPU: ptr(0.25), ScopeRev: 4, RoutesRev: 5, ScopeTrouble: "full",
		RelayLinks: &links, RelayCertSHA256: "ab", RelayCertificate: "old", RelayRefuses: "no", RelayCertNames: []string{"a.example"},
		RelayTrees: true, RoundTrips: map[string]float64{"https://o/": 12.5, "https://p/": 0},
		Links: []PeerLink{{URL: "https://o/", Inbound: true, Up: true, RTTms: 1.5, Mbps: ptr(2.5), Loss: ptr(0.5)}},
	}
	got, err := Decode(strings.NewReader(full))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Decode (-want +got):\n%s", diff)
	}
	again, err := json.Marshal(got)
	if err != nil {
		t.Fatal(err)
	}
	if back, err := Decode(strings.NewReader(string(again))); err != nil || !cmp.Equal(got, back) {
		t.Errorf("Decode(%s) = %+v, %v, want what was encoded", again, back, err)
	}
}

// Agents of any age are understood: all but these fields may be missing.
func TestDecodeLeast(t *testing.T) {
	got, err := Decode(strings.NewReader(`{"node":"n","seq":1,"relay_ok":false}`))
	if want := (Beat{Node: "n", Seq: 1}); err != nil || !cmp.Equal(got, want) {
		t.Errorf("Decode = %+v, %v, want %+v", got, err, want)
	}
}

// A newer agent says more.
func TestDecodeSkipsWhatItDoesNotKnow(t *testing.T) {
	got, err := Decode(strings.NewReader(`{"node":"n","seq":1,"relay_ok":true,"uptime":1,"live":{"gone":[]},"admission":{"full":true}}`))
	if want := (Beat{Node: "n", Seq: 1, RelayOK: true, Live: &Live{}, Admission: &Admission{}}); err != nil || !cmp.Equal(got, want) {
		t.Errorf("Decode = %+v, %v, want %+v", got, err, want)
	}
}

func TestUnknown(t *testing.T) {
	for said, want := range map[string]string{`unknown field "uptime"`: "uptime", `field "cpu" negative`: "", "": "", `unknown field "`: ""} {
		if got := Unknown(said); got != want {
			t.Errorf("Unknown(%s) = %q, want %q", said, got, want)
		}
	}
}

func TestDecodeRefuses(t *testing.T) {
	with := func(field string) string { return `{"node":"n","seq":1,"relay_ok":true,` + field + `}` }
	long := strings.Repeat("a", 129)
	many := strings.TrimSuffix(strings.Repeat(`"a",`, MaxIDs+1), ",")
	var scopes strings.Builder
	for i := range MaxScopes + 1 {
		fmt.Fprintf(&scopes, `"s%d":1,`, i)
	}
	trips := strings.Join(strings.SplitN(scopes.String(), ",", 66)[:65], ",")
	for _, tc := range []struct{ body, want string }{
		{with(`"round_trips_ms":{"https://o/":-1}`), `field "round_trips_ms" negative`},
		{with(`"round_trips_ms":{"` + strings.Repeat("a", MaxURL+1) + `":1}`), `field "round_trips_ms" longer than 2048 bytes`},
		{with(`"round_trips_ms":{` + trips + `}`), `field "round_trips_ms" holds more than 64 entries`},
		{`{"seq":1,"relay_ok":true}`, `missing field "node"`},
		{`{"node":"","seq":1,"relay_ok":true}`, `missing field "node"`},
		{`{"node":"n","relay_ok":true}`, `missing field "seq"`},
		{`{"node":"n","seq":1}`, `missing field "relay_ok"`},
		{`{"node":"n","seq":1,"relay_ok":null}`, `missing field "relay_ok"`},
		{`{"node":"n","seq":0,"relay_ok":true}`, `field "seq" counts from 1`},
		{with(`"sessions":"4"`), `field "sessions" cannot be a string`},
		{with(`"sessions":-4`), `field "sessions" negative`},
		{with(`"send_mbps":-0.1`), `field "send_mbps" negative`},
		{with(`"cpu":-0.1`), `field "cpu" negative`},
		{with(`"mem":-1`), `field "mem" negative`},
		{with(`"admission":{"busy":-1}`), `field "admission.busy" negative`},
		{with(`"admission":{"since_s":-1}`), `field "admission.since_s" negative`},
		{with(`"publishers":{"tn_a":-1}`), `field "publishers" negative`},
		{with(`"publishers":{"` + long + `":1}`), `field "publishers" longer than 128 bytes`},
		{with(`"publishers":{` + strings.TrimSuffix(scopes.String(), ",") + `}`), `field "publishers" holds more than 10000 scopes`},
		{with(`"instance":"` + long + `"`), `field "instance" longer than 128 bytes`},
		{with(`"relay_id":"` + long + `"`), `field "relay_id" longer than 128 bytes`},
		{with(`"agent_version":"` + long + `"`), `field "agent_version" longer than 128 bytes`},
		{`{"node":"` + long + `","seq":1,"relay_ok":true}`, `field "node" longer than 63 bytes`},
		{with(`"closed":["` + long + `"]`), `field "closed" longer than 128 bytes`},
		{with(`"closed":[""]`), `field "closed" holds an empty id`},
		{with(`"closed":[` + many + `]`), `field "closed" holds more than 10000 ids`},
		{with(`"live":{"base":1,"added":[` + many + `]}`), `field "live.added" holds more than 10000 ids`},
		{with(`"live":{"base":1,"removed":[` + many + `]}`), `field "live.removed" holds more than 10000 ids`},
		{with(`"live":{"base":0,"removed":["a"]}`), `field "live.removed" beside a whole list`},
		{``, `no JSON document`},
		{`{"node":`, `JSON document ends early`},
		{`[]`, `a JSON array, not an object`},
		{`{"node":"n","seq":1,"relay_ok":true}{}`, `more than one JSON document`},
		{`{"node":"n","seq":1,"relay_ok":true,}`, `invalid character '}' looking for beginning of object key string`},
	} {
		if _, err := Decode(strings.NewReader(tc.body)); err == nil || err.Error() != tc.want {
			t.Errorf("Decode(%.80s) = %v, want %s", tc.body, err, tc.want)
		}
	}
}

func TestDecodeClamps(t *testing.T) {
	b, err := Decode(strings.NewReader(`{"node":"n","seq":1,"relay_ok":true,"cpu":1.004,"mem":2,"send_mbps":1e308,"admission":{"enabled":true,"busy":1.1}}`))
	if err != nil || *b.CPU != 1 || *b.Mem != 1 || b.Admission.Busy != 1 || b.SendMbps != MaxMbps {
		t.Errorf("Decode = %+v, %v, want shares of 1 and a rate of %g", b, err, MaxMbps)
	}
}

func TestDecodeLimitsProbes(t *testing.T) {
	b, err := Decode(strings.NewReader(`{"node":"n","seq":1,"relay_ok":true,"round_trips_ms":{"https://o/":1e308}}`))
	if err != nil || b.RoundTrips["https://o/"] != 60_000 {
		t.Errorf("Decode = %v, %v, want a round trip of a minute", b.RoundTrips, err)
	}
	got, err := DecodeReply(strings.NewReader(`{"ack":7,"probe":["1","2","3","4","5","6","7","8","9"]}`))
	if want := (Reply{Ack: 7, Probe: strings.Fields("1 2 3 4 5 6 7 8")}); err != nil || !cmp.Equal(got, want) {
		t.Errorf("DecodeReply = %+v, %v, want %+v", got, err, want)
	}
}

func TestDecodeBounds(t *testing.T) {
	if _, err := Decode(strings.NewReader(full + strings.Repeat(" ", MaxBody))); !errors.Is(err, ErrTooLarge) {
		t.Errorf("Decode of more than MaxBody = %v, want ErrTooLarge", err)
	}
	if _, err := DecodeReply(strings.NewReader(strings.Repeat(" ", MaxReply+1))); !errors.Is(err, ErrTooLarge) {
		t.Errorf("DecodeReply of more than MaxReply = %v, want ErrTooLarge", err)
	}
	if _, err := Decode(iotest.ErrReader(io.ErrClosedPipe)); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("Decode = %v, want the reader's error", err)
	}
}

func TestDecodeReply(t *testing.T) {
	got, err := DecodeReply(strings.NewReader(`{"ack":7,"close":["a"],"scope":{"rev":3,"content":{"keys":[]}},"next_s":2,"resync":true,"later":1}`))
	want := Reply{Ack: 7, Close: []string{"a"}, Scope: &Document{Rev: 3, Content: json.RawMessage(`{"keys":[]}`)}, NextS: 2, Resync: true}
	if err != nil || !cmp.Equal(got, want) {
		t.Errorf("DecodeReply = %+v, %v, want %+v", got, err, want)
	}
	if _, err := DecodeReply(strings.NewReader(`{"ack":"7"}`)); err == nil || err.Error() != `field "ack" cannot be a string` {
		t.Errorf("DecodeReply = %v, want the field named", err)
	}
}

// FuzzDecode: whatever is decoded encodes to something that decodes to the same.
func FuzzDecode(f *testing.F) {
	f.Add([]byte(full))
	f.Add([]byte(`{"node":"n","seq":1,"relay_ok":false}`))
	f.Add([]byte(`{"node":"n","seq":18446744073709551615,"relay_ok":true,"cpu":1e300,"live":{}}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		b, err := Decode(strings.NewReader(string(body)))
		if err != nil {
			return
		}
		again, err := json.Marshal(b)
		if err != nil {
			t.Fatalf("encode %+v: %v", b, err)
		}
		if len(again) > MaxBody {
			return
		}
		back, err := Decode(strings.NewReader(string(again)))
		if err != nil {
			t.Fatalf("Decode(%s): %v", again, err)
		}
		third, _ := json.Marshal(back)
		if string(third) != string(again) {
			t.Errorf("%s became %s", again, third)
		}
	})
}
