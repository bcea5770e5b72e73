package events

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

var objects = []struct {
	in, want string
	skipped  int
}{
	{`[]`, `[]`, 0},
	{` [ {"M": 12.9, "data": { "a": "<" }}, {"T":17e11,"data":null}, {"L":[3,4],"data":1,"x":2} ]`,
		`[{"m":12,"data":{"a":"<"}},{"t":1700000000000,"data":null},{"l":[3,4],"data":1}]`, 0},
	{`[1,null,{"m":1},{"data":1},{"m":1,"M":1,"data":1},{"m":1,"t":1,"data":1},{"m":-1,"data":1},{"m":"1","data":1},
		{"m":1e300,"data":1},{"l":[1],"data":1},{"l":[1,-2],"data":1},
		{"m":1,"data":"` + "\xff" + `"},{"m":2,"data":2}]`,
		`[{"m":2,"data":2}]`, 12},
	{`[{"m":1,"data":"` + strings.Repeat("x", MaxData) + `"}]`, `[]`, 1},
}

func TestParse(t *testing.T) {
	for _, c := range objects {
		records, skipped, err := Parse([]byte(c.in))
		if got := string(Encode(records...)); err != nil || got != c.want || skipped != c.skipped {
			t.Errorf("Parse(%.80s) = %s, %d, %v; want %s, %d", c.in, got, skipped, err, c.want, c.skipped)
		}
	}
	long, many := "["+strings.Repeat(" ", MaxObject)+"]", "["+strings.Repeat("1,", MaxRecords)+"1]"
	for _, in := range []string{"", "{}", "null", "[", "[]x", long, many} {
		if _, _, err := Parse([]byte(in)); err == nil {
			t.Errorf("%.20q is taken for an object", in)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range objects[:3] {
		f.Add([]byte(c.in))
	}
	f.Add([]byte(`[{"m":1,"data":{"id":"a","type":"b","duration_ms":5,"value":[1]}}]`))
	f.Add([]byte(`[{"m":1,"data":{"scte35_payload":"/DARAAAAAAAAAP/wAAAAAHpPv/8="}}]`))
	f.Fuzz(func(t *testing.T, object []byte) {
		records, _, _ := Parse(object)
		again, skipped, err := Parse(Encode(records...))
		if err != nil || skipped > 0 || !reflect.DeepEqual(records, again) {
			t.Fatalf("%v comes back as %v, %d skipped, %v", records, again, skipped, err)
		}
		for _, r := range records {
			for _, eventType := range []string{EventType, SCTE35Type} {
				r.Identity(eventType)
				if d := r.Duration(eventType); d < 0 || d > MaxDuration {
					t.Fatalf("%s lasts %v", r.Data, d)
				}
			}
		}
	})
}

func text(size int) []byte { return []byte(`"` + strings.Repeat("<", size-2) + `"`) }

func TestLimitsOfAnEvent(t *testing.T) {
	name := strings.Repeat(`"`, MaxName)
	largest := Event{ID: name, Type: name, Duration: MaxDuration, Run: "r", Value: text(MaxValue)}
	r, err := largest.Record(time.Second)
	if got, ok := r.Event(); err != nil || !ok || !reflect.DeepEqual(got, largest) {
		t.Errorf("the largest event comes back as %.200v, %v", got, err)
	}
	for _, c := range []struct {
		Event
		at   time.Duration
		want error
	}{
		{Event{ID: "a", Type: "b"}, 0, nil},
		{Event{ID: "a", Type: "b"}, -1, ErrInvalid},
		{Event{Type: "b"}, 0, ErrInvalid},
		{Event{ID: "a", Type: name + "x"}, 0, ErrInvalid},
		{Event{ID: "a\n", Type: "b"}, 0, ErrInvalid},
		{Event{ID: "\xff", Type: "b"}, 0, ErrInvalid},
		{Event{ID: "a", Type: "b", Duration: MaxDuration + 1}, 0, ErrInvalid},
		{Event{ID: "a", Type: "b", Value: []byte("{")}, 0, ErrInvalid},
		{Event{ID: "a", Type: "b", Value: text(MaxValue + 1)}, 0, ErrTooLarge},
	} {
		if _, err := c.Record(c.at); !errors.Is(err, c.want) {
			t.Errorf("%.100v at %v: %v, want %v", c.Event, c.at, err, c.want)
		}
	}
}

func record(t *testing.T, id any, at, duration time.Duration, size int) Record {
	t.Helper()
	r, err := Event{ID: fmt.Sprint(id), Type: "t", Duration: duration, Value: text(size)}.Record(at)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestFullWindow(t *testing.T) {
	for _, size := range []int{2, MaxValue} {
		w := Window{EventType: EventType}
		var err error
		added := 0
		for ; err == nil; added++ {
			_, err = w.Add(0, record(t, added, time.Second, 0, size))
		}
		if !errors.Is(err, ErrFull) || added > MaxWindow+1 || w.size > MaxWindowSize {
			t.Fatalf("after %d records with %d bytes: %v", added, w.size, err)
		}
		if _, err := w.Add(time.Second, record(t, "new", time.Second, 0, size)); err != nil {
			t.Fatalf("records that have ended make no room: %v", err)
		}
		if w.Has(record(t, 0, 0, 0, 2)) || !w.Has(record(t, 2, 0, 0, 2)) {
			t.Error("others than the oldest records were evicted")
		}
	}
}

func TestReaderRemembersWhatIsRepeated(t *testing.T) {
	r := Reader{EventType: "other"}
	standing := Record{Data: []byte("1")}
	for i := range 5 * MaxRecords {
		fresh, _, err := r.Read(Encode(standing, Record{Time: time.Duration(i) * time.Millisecond, Data: []byte("2")}))
		if err != nil || len(fresh) != 1 && i > 0 {
			t.Fatalf("object %d has the new records %v, %v", i, fresh, err)
		}
	}
	if n := len(r.recent) + len(r.older); n > 4*MaxRecords {
		t.Errorf("the reader holds %d identities", n)
	}
}

// A writer takes an id again once its event no longer applies, so a reader must not drop it.
func TestReaderTakesAnIDAgain(t *testing.T) {
	const duration = 5 * time.Second
	r := Reader{EventType: EventType}
	for _, c := range []struct {
		at    time.Duration
		fresh bool
	}{
		{0, true}, {0, false}, {duration + Linger, false},
		{duration + Linger + time.Millisecond, true}, {0, false}, {duration + Linger + time.Millisecond, false},
		{time.Hour, true},
	} {
		record, err := Event{ID: "goal", Type: "goal", Duration: duration}.Record(c.at)
		if fresh := r.Fresh(record); err != nil || fresh != c.fresh {
			t.Errorf("at %v: fresh is %v, want %v; %v", c.at, fresh, c.fresh, err)
		}
	}
}
