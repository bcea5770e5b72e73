package evidence

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// nth returns the sample of an interval.
func nth(i int, stalledMs int64) Sample {
	from := int64(i) * Interval.Milliseconds()
	return Sample{From: from, To: from + Interval.Milliseconds(), Bytes: 100, StalledMs: stalledMs}
}

func spans(s Series) (out [][2]int64) {
	for _, sample := range s.Samples {
		out = append(out, [2]int64{sample.From / 1000, sample.To / 1000})
	}
	return out
}

func TestGoodSamplesAreMerged(t *testing.T) {
	for observer, want := range map[Observer][][2]int64{
		Relay:   {{0, 60}, {60, 75}, {75, 80}, {80, 85}, {85, 90}, {100, 105}},
		Session: {{0, 75}, {75, 80}, {80, 85}, {85, 90}, {100, 105}},
	} {
		s := Series{Observer: observer}
		for i := range 15 {
			s.Add(nth(i, 0))
		}
		for _, sample := range []Sample{nth(15, 900), nth(16, 900), nth(17, 0), nth(20, 0)} {
			s.Add(sample)
		}
		if diff := cmp.Diff(want, spans(s)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", observer, diff)
		}
	}
}

func TestRepeatedUploadCountsOnce(t *testing.T) {
	upload := Series{ID: "a", Observer: Relay, Samples: []Sample{nth(0, 0), nth(1, 700)}}
	var s Series
	s.Extend(upload)
	for i := range upload.Samples { // the API corrects the clock a little differently
		upload.Samples[i].From += 300
		upload.Samples[i].To += 300
	}
	s.Extend(upload)
	if total := s.Total(); total.Bytes != 200 || total.StalledMs != 700 {
		t.Errorf("the total is %+v", total)
	}
}

func TestCompactKeepsTotals(t *testing.T) {
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 0))
		s := Series{Observer: Session}
		for i := range 300 {
			s.Add(nth(i, int64(r.IntN(3)/2*r.IntN(5000))))
		}
		before, limit := s.Total(), 1+r.IntN(64)
		s.Compact(limit)
		ordered := slices.IsSortedFunc(s.Samples, func(a, b Sample) int { return int(a.To - b.To) })
		if len(s.Samples) > limit || s.Total() != before || !ordered {
			t.Fatalf("seed %d: %d samples for a limit of %d, with the total %+v, want %+v", seed, len(s.Samples), limit, s.Total(), before)
		}
	}
}

func TestOutboxHoldsOnlyGoodSamplesBack(t *testing.T) {
	o := NewOutbox(100)
	var taken []int
	for i := range 20 {
		sample := nth(i, 0)
		if i == 16 {
			sample.StalledMs = 800
		}
		o.Add(Series{ID: "a", Observer: Session, Samples: []Sample{sample}, Ended: i == 19})
		if len(o.Take(time.UnixMilli(sample.To))) > 0 {
			taken = append(taken, i)
		}
	}
	if diff := cmp.Diff([]int{0, 12, 16, 19}, taken); diff != "" || len(o.entries) > 0 {
		t.Errorf("%d series are left; taken after these samples (-want +got):\n%s", len(o.entries), diff)
	}
}

func TestOutboxKeepsWhatWasNotUploaded(t *testing.T) {
	o := NewOutbox(100)
	for i := range 1000 {
		o.Add(Series{ID: "a", Observer: Relay, Samples: []Sample{nth(i, 10)}})
		failed := o.Take(time.UnixMilli(nth(i, 0).To))
		o.Return(failed)
	}
	due := o.Take(time.UnixMilli(0))
	if len(due) != 1 || len(due[0].Samples) > MaxSamples || due[0].Total().StalledMs != 10_000 {
		t.Errorf("got %+v", due)
	}
}

func TestViewersLeaveRoomForStreams(t *testing.T) {
	o := NewOutbox(100)
	for i := range 200 {
		o.Add(Series{ID: strconv.Itoa(i), Observer: Session, Samples: []Sample{nth(0, 0)}})
	}
	o.Add(Series{ID: "stream", Observer: Relay, Samples: []Sample{nth(0, 0)}})
	due := o.Take(time.UnixMilli(5000))
	if len(due) != 91 || due[90].ID != "stream" || o.Refused() != 110 {
		t.Errorf("%d series are due, and %d were refused", len(due), o.Refused())
	}
}
