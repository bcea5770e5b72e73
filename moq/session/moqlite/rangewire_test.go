package moqlite

import (
	"reflect"
	"testing"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/fetchrange"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// FuzzRangeWire: whatever is accepted is the same after it has been passed on.
func FuzzRangeWire(f *testing.F) {
	end := fetchrange.Location{Group: 9000, ID: fetchrange.Last}
	request := fetchrange.Request{To: end, Backward: true, Limited: true}
	answer := fetchrange.Answer{End: end, Properties: moq.TrackProperties{Encoded: "\x04\x01"}}
	f.Add(rangeRequest{"live/cam", "video", request}.append(nil, wire.QUIC)[1:])
	f.Add(rangeAnswer{Answer: answer}.append(nil))
	f.Add(appendRangeObject(nil, 1000, ingress.ObjectHeader{Object: moq.Object{ID: 3, Subgroup: 1}, Size: 5}))
	f.Fuzz(func(t *testing.T, b []byte) {
		same := func(got, want any, err error) {
			t.Helper()
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%x is %+v, and then %+v, %v", b, want, got, err)
			}
		}
		if m, err := decodeRangeRequest(b, wire.QUIC); err == nil {
			message := wire.NewReader(wire.QUIC, m.append(nil, wire.QUIC))
			again, err := decodeRangeRequest(message.Bytes(1<<20), wire.QUIC)
			same(again, m, err)
		}
		if m, n, err := parseRangeAnswer(b, 0); n > 0 && err == nil {
			again, _, err := parseRangeAnswer(m.append(nil), 0)
			same(again, m, err)
		}
		if group, h, n, err := parseRangeObject(b); n > 0 && err == nil {
			groupAgain, again, _, err := parseRangeObject(appendRangeObject(nil, group, h))
			same([]any{groupAgain, again}, []any{group, h}, err)
		}
	})
}
