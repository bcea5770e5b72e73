package quality

import (
	"reflect"
	"testing"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// TestEveryFieldIsStored fails when a sample gets a field that is not packed.
func TestEveryFieldIsStored(t *testing.T) {
	var sample evidence.Sample
	for i, f := range reflect.VisibleFields(reflect.TypeOf(sample)) {
		switch field := reflect.ValueOf(&sample).Elem().FieldByIndex(f.Index); field.Kind() {
		case reflect.Int64:
			field.SetInt(1000 + int64(i))
		case reflect.Float64:
			field.SetFloat(float64(i) / 100)
		case reflect.String:
			field.SetString(f.Name)
		case reflect.Bool:
			field.SetBool(true)
		case reflect.Struct:
		default:
			t.Fatalf("%s has a new kind", f.Name)
		}
	}
	want := []evidence.Series{{ID: "a", Observer: evidence.Player, Subject: "anna", Samples: []evidence.Sample{sample, {From: 5, To: 6}}}}
	text, err := pack(want)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := unpack(text, "anna"); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, want)
	}
}

// TestStoredFormat reads a row whose sample has the fields of this release, and one of a later release at bit 20.
func TestStoredFormat(t *testing.T) {
	got, err := unpack(`[{"id":"a","observer":"relay","packed":"CgXBgMCAkCAHA2P0AwE=","words":["publisher"]}]`, "")
	want := evidence.Sample{From: 10, To: 15, Bytes: 7, StalledMs: 3, Upstream: evidence.Publisher, Load: evidence.Load{Busy: 0.5}}
	if err != nil || len(got) != 1 || !reflect.DeepEqual(got[0].Samples, []evidence.Sample{want}) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func FuzzSamples(f *testing.F) {
	f.Add([]byte{10, 5, 1, 7})
	f.Add([]byte{10, 5, 0x80, 0x80, 0x80, 0x80, 0x80, 0x20, 9})
	f.Fuzz(func(t *testing.T, packed []byte) {
		if all, err := (packedSeries{Packed: packed, Words: []string{"a"}}).samples(); err == nil && len(all) > len(packed)/3 {
			t.Errorf("%d samples in %d bytes", len(all), len(packed))
		}
	})
}
