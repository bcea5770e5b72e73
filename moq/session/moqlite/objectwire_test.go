package moqlite

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

var sampleObject = []byte{10, 0x06, 200, 9, 0, 3, 0x4b, 0xb8, 5, 0x3e, 3}

// Relays of different releases have to agree on these bytes.
func TestObjectWire(t *testing.T) {
	o := moq.Object{ID: 9, Gap: 3, Priority: 200, Datagram: true, EndsGroup: true, Properties: []byte{0x3e, 3}}
	if got := appendObject(nil, &o, 3000, 5); !bytes.Equal(got, sampleObject) {
		t.Errorf("the object is % x, want % x", got, sampleObject)
	}
	h := subgroupHeader{1, 2, moq.Subgroup{ID: 3, Priority: 200, EndsGroup: true, Joined: true}}
	if got, want := h.append(nil), []byte{5, 0x05, 200, 1, 2, 3}; !bytes.Equal(got, want) {
		t.Errorf("the header is % x, want % x", got, want)
	}
}

// Passed on, these would make viewers close their sessions.
func TestInvalidObjects(t *testing.T) {
	for name, b := range map[string][]byte{
		"unknown status":        appendObject(nil, &moq.Object{Status: 2}, 0, 0),
		"status with payload":   appendObject(nil, &moq.Object{Status: moq.StatusEndOfGroup}, 0, 1),
		"status with timestamp": appendObject(nil, &moq.Object{Status: moq.StatusEndOfGroup, Stamped: true}, 0, 0),
		"half a property":       appendObject(nil, &moq.Object{Properties: []byte{0x01, 5}}, 0, 0),
		"huge header":           {0xbf, 0xff, 0xff, 0xff},
	} {
		if _, _, err := parseObject(b); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

func FuzzObjectWire(f *testing.F) {
	f.Add(sampleObject)
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, n, _ := parseSubgroupHeader(b, lite.V06); n > len(b) {
			t.Errorf("a header of %d bytes in %d", n, len(b))
		}
		if h, n, _ := parseObject(b); n > 0 {
			if again, _, err := parseObject(appendObject(nil, &h.Object, h.Timestamp, h.Size)); !reflect.DeepEqual(again, h) {
				t.Errorf("%+v becomes %+v (%v)", h, again, err)
			}
		}
	})
}
