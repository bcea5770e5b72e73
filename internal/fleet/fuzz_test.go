package fleet

import (
	"bytes"
	"encoding/json"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// FuzzBeats: whatever agents report, the fleet can be shown.
func FuzzBeats(f *testing.F) {
	f.Add([]byte(`{"node":"east-edge1","seq":1,"relay_ok":true,"send_mbps":1e308,"sessions":9223372036854775807,"publishers":{"a":9223372036854775807},"admission":{"since_s":1e308}}
{"node":"east-edge1","instance":"b","seq":18446744073709551615,"relay_ok":false,"at":"9999-12-31T23:59:59Z","publishers":{"a":9223372036854775807}}`))
	f.Fuzz(func(t *testing.T, beats []byte) {
		s, now := NewState(begin, load(t, "two.json")), begin
		for line := range bytes.Lines(beats) {
			now = now.Add(3 * time.Second)
			b, err := heartbeat.Decode(bytes.NewReader(line))
			if err != nil {
				continue
			}
			alerts, _ := s.Beat(now, b)
			for _, doc := range []any{s.Status(now), s.Overview(now), alerts} {
				if _, err := json.Marshal(doc); err != nil {
					t.Fatal(err)
				}
			}
		}
	})
}
