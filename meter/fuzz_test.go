package meter

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// FuzzBeat: the API accepts every heartbeat, whatever the admin port and the API have sent.
func FuzzBeat(f *testing.F) {
	f.Add([]byte(`{"relay_id":"é","node":"https://x/","sessions":1,"publishers":{"tn_a":1},"live":["a","a",""],"sent_bytes":18446744073709551615,"admission":{"enabled":true,"busy":1e300,"since_s":1e300}}`))
	f.Fuzz(func(t *testing.T, answer []byte) {
		var g gauge
		var s admin.State
		if json.Unmarshal(answer, &s) != nil {
			return
		}
		g.take(reading{at: noon, relay: admin.State{Started: s.Started}})
		builder, orders := beatBuilder{node: "n"}, newOrders(1)
		orders.take(0, heartbeat.Beat{}, heartbeat.Reply{Close: slices.Clone(s.Live)}) // arbitrary replies
		orders.haveClosed(orders.toClose())
		body, err := json.Marshal(builder.beat(noon, g.take(reading{at: noon.Add(time.Nanosecond), relay: s}), orders.done(0)))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := heartbeat.Decode(bytes.NewReader(body)); err != nil {
			t.Fatalf("%.300s: %v", body, err)
		}
	})
}
