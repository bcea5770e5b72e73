package moqlite

import (
	"reflect"
	"testing"

	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// FuzzSetupExtensions reads any valid SETUP, and demands that what it finds is written and read again unchanged.
func FuzzSetupExtensions(f *testing.F) {
	const v = lite.V05
	bodyWith := func(x setupExtensions) []byte {
		framed := wire.NewReader(v.Encoding(), x.addTo(lite.Setup{Hop: 7, Objects: true}.Append(nil, v), v))
		return framed.Bytes(lite.MaxSetup)
	}
	f.Add(bodyWith(setupExtensions{}))
	f.Add(bodyWith(setupExtensions{renews: true, requiredPath: new("room/alice")}))
	f.Add(bodyWith(setupExtensions{requiredPath: new("")}))
	f.Add(bodyWith(setupExtensions{tracks: true, ranges: true, skips: true}))
	f.Fuzz(func(t *testing.T, body []byte) {
		if _, err := lite.DecodeSetup(body, v); err != nil {
			return
		}
		want := extensionsOf(body, v)
		if got := extensionsOf(bodyWith(want), v); !reflect.DeepEqual(got, want) {
			t.Errorf("extensionsOf(%x) = %+v, but %+v when that is written again", body, want, got)
		}
	})
}
