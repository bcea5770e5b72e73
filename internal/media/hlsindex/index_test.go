package hlsindex

import (
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// written returns the frames of each group of a track that has ended.
func written(t testing.TB, b *moq.Broadcast, name string) (groups [][][]byte) {
	sub, err := b.Subscribe(moq.TrackKey{Name: name}, moq.SubscribeOptions{MaxAge: moq.Unlimited, Start: moq.Start{Kind: moq.StartAt}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer sub.Close()
	for g, ok, _ := sub.NextGroup(t.Context()); ok; g, ok, _ = sub.NextGroup(t.Context()) {
		var frames [][]byte
		for f, ok, _ := g.ReadFrame(t.Context()); ok; f, ok, _ = g.ReadFrame(t.Context()) {
			frames = append(frames, f.Payload)
		}
		groups = append(groups, frames)
	}
	return groups
}

var testTracks = []Track{{"v", true, 1000, []byte("video")}, {"a", false, 1000, []byte("audio")}}

// indexOf has an author cut so many groups of 2 s.
func indexOf(t testing.TB, groups int64) [][][]byte {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	a := NewAuthor(b, Options{})
	err := a.Tracks(testTracks[:1])
	for i := range 4 * groups {
		at := 500 * i
		err = errors.Join(err, a.Frame(time.UnixMilli(1e12+at), "v", Frame{uint64(i/4 + 1), int(i % 4), 0, at, at, at, at + 500, 1, 10, 0}))
	}
	if err := errors.Join(err, a.Close()); err != nil {
		t.Fatal(err)
	}
	return written(t, b, "video.hls")
}

// The frames are those of the draft, with our fields beside its own.
func TestWireFormat(t *testing.T) {
	const ours = `"track":"v","timescale":1000,`
	want := `{"offset":1,"records":[{"sequence":1,"group":1,"pts":0,` + ours + `"dts":0,"date":1000000000000,"init":"dmlkZW8="}]}
{"push":{"sequence":2,"group":2,"pts":2000,` + ours + `"dts":2000,"date":1000000002000,"previous":{"end":2000,"frames":4,"bytes":40}}}
{"push":{"sequence":3,"group":3,"pts":4000,"duration":0,` + ours + `"dts":4000,"date":1000000004000,"previous":{"end":4000,"frames":4,"bytes":40},"end":true}}
`
	got := ""
	for _, frame := range indexOf(t, 2)[0] {
		got += string(frame) + "\n"
	}
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// The newest group alone has the last minute, with the init segment, and no more than that and its own records.
func TestLateReader(t *testing.T) {
	groups := indexOf(t, 1000)
	var d Decoder
	var all []*Record
	for _, frame := range groups[len(groups)-1] {
		records, err := d.Decode(frame)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, records...)
	}
	if last := all[len(all)-1]; len(all) != 39 || last.Sequence != 1001 || !last.End || string(last.Init) != "video" {
		t.Errorf("%d records, the last %+v", len(all), last)
	}
}

func TestDecoderRefuses(t *testing.T) {
	frames := indexOf(t, 2)[0]
	for _, c := range [][2]string{
		{`"sequence":2`, `"sequence":3`}, {`"timescale":1000`, `"timescale":0`}, {`"end":2000`, `"end":0`}, {`"end":2000`, `"end":99000`},
		{`"dts":2000`, `"dts":-1`}, {`"frames":4`, `"frames":9999`}, {`"dts"`, `"discontinuity":2,"dts"`}, {`"push"`, `"offset":1,"push"`},
	} {
		var d Decoder
		if _, err := d.Decode(frames[0]); err != nil {
			t.Fatal(err)
		}
		if _, err := d.Decode([]byte(strings.Replace(string(frames[1]), c[0], c[1], 1))); err == nil {
			t.Errorf("a record with %s is accepted", c[1])
		}
	}
}

func TestRecordsOfAFrameAreBounded(t *testing.T) {
	m := message{Offset: new(uint64)}
	for i := range int64(maxRecords + 1) {
		m.Records = append(m.Records, Record{Sequence: uint64(i), Track: "v", Timescale: 1, DTS: i, Init: []byte{1}, Previous: Summary{End: i}})
	}
	for n, accepted := range map[int]bool{0: true, maxRecords: true, maxRecords + 1: false} {
		frame, _ := json.Marshal(message{Offset: m.Offset, Records: m.Records[:n]})
		if records, err := new(Decoder).Decode(frame); (err == nil) != accepted || accepted && len(records) != n {
			t.Errorf("%d of %d records, %v", len(records), n, err)
		}
	}
}

// A frame of the greatest size is refused before it takes many times that in memory.
func TestHugeListsAreRefused(t *testing.T) {
	const catalogStart, entry = `{"video":{"renditions":{"":{}`, `,"%x":{}`
	records := []byte(`{"offset":0,"records":[{}` + strings.Repeat(",{}", maxMessage/3-20) + "]}")
	catalog := []byte(catalogStart)
	for i := 0; len(catalog) < maxMessage-20; i++ {
		catalog = fmt.Appendf(catalog, entry, i)
	}
	catalog = append(catalog, "}}}"...)
	for name, read := range map[string]func() error{
		"index":   func() error { _, err := new(Decoder).Decode(records); return err },
		"catalog": func() error { _, err := ParseCatalog(catalog); return err },
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := read()
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; err == nil || used > 5*maxMessage {
			t.Errorf("%s: %d MB are allocated, and the error is %v", name, used/1e6, err)
		}
	}
}

// A checkpoint stays within what readers accept, however often a large init segment changes.
func TestLargeCheckpoint(t *testing.T) {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	a := NewAuthor(b, Options{})
	for i := range int64(groupRecords + 1) {
		init := []byte{0}
		if i >= groupRecords-13 {
			init = make([]byte, maxInit)
		}
		init[0] = byte(i)
		at := 2000 * i
		if err := errors.Join(a.Tracks([]Track{{"a", false, 1000, init}}),
			a.Frame(time.UnixMilli(at), "a", Frame{Group: uint64(i), DTS: at, PTS: at, Last: at + 999, End: at + 2000, Samples: 2, Size: 1})); err != nil {
			t.Fatal(err)
		}
	}
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}
	checkGroup(t, written(t, b, "audio.hls")[1], MinTarget)
}

// FuzzDecoder: whatever two groups hold, the list that they make is consecutive, and its segments have a duration.
func FuzzDecoder(f *testing.F) {
	groups := indexOf(f, 70)
	f.Add(indexOf(f, 2)[0][0], indexOf(f, 2)[0][1], groups[len(groups)-1][0])
	f.Fuzz(func(t *testing.T, checkpoint, push, later []byte) {
		_, _ = ParseCatalog(later)
		var first, second Decoder
		list, _ := first.Decode(checkpoint)
		more, _ := first.Decode(push)
		list, _ = Join(list, more, MinTarget, 10_000)
		more, _ = second.Decode(later)
		list, _ = Join(list, more, MinTarget, 10_000)
		for i := 1; i < len(list); i++ {
			if d := list[i-1].Length(list[i]); list[i].Sequence != list[i-1].Sequence+1 || d < 0 || d > time.Minute {
				t.Fatalf("record %d follows %d after %v", list[i].Sequence, list[i-1].Sequence, d)
			}
		}
	})
}

// checkGroup demands that readers accept a group of an index, and that no segment is too long.
func checkGroup(t *testing.T, frames [][]byte, target time.Duration) (all []*Record) {
	var d Decoder
	var last *Record
	for _, frame := range frames {
		records, err := d.Decode(frame)
		if err != nil {
			t.Fatalf("%v: %s", err, frame)
		}
		for _, r := range records {
			if last != nil && last.Length(r) >= target+time.Second/2 {
				both, _ := json.Marshal([]*Record{last, r})
				t.Fatalf("a segment of %v: %s", last.Length(r), both)
			}
			last, all = r, append(all, r)
		}
	}
	return all
}
