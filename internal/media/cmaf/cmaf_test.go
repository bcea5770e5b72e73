package cmaf

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4/seekablebuffer"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"
	"github.com/google/go-cmp/cmp"
)

func testInit(t testing.TB) []byte {
	var buf seekablebuffer.Buffer
	track := &fmp4.InitTrack{ID: 7, TimeScale: 90_000, Codec: &codecs.VP9{Width: 64, Height: 36, BitDepth: 8}}
	if err := (&fmp4.Init{Tracks: []*fmp4.InitTrack{track}}).Marshal(&buf); err != nil {
		t.Fatal(err)
	}
	return buf.Bytes()
}

var testSamples = []Sample{
	{DTS: 1 << 33, PTS: 1<<33 + 6000, Duration: 3000, Key: true, Payload: []byte("key")},
	{DTS: 1<<33 + 3000, PTS: 1 << 33, Duration: 3003, Payload: []byte("reordered")},
}

// TestRoundTrip: we and another library read what AppendFragment writes.
func TestRoundTrip(t *testing.T) {
	init, err := ParseInit(testInit(t))
	if err != nil || init.ID != 7 || !init.Video || init.Timescale != 90_000 || string(init.Entry[4:8]) != "vp09" {
		t.Fatalf("ParseInit = %+v, %v", init, err)
	}
	frame := AppendFragment(nil, 5, 7, testSamples)
	if len(frame) != FragmentSize(testSamples) {
		t.Errorf("%d bytes, FragmentSize says %d", len(frame), FragmentSize(testSamples))
	}
	got, err := init.Samples(nil, AppendFragment(AppendFragment(nil, 5, 7, testSamples[:1]), 6, 7, testSamples[1:]))
	if diff := cmp.Diff(testSamples, got); err != nil || diff != "" {
		t.Errorf("two fragments: %v\n%s", err, diff)
	}
	var parts fmp4.Parts
	if err := parts.Unmarshal(frame); err != nil {
		t.Fatal(err)
	}
	want := fmp4.Parts{{SequenceNumber: 5, Tracks: []*fmp4.PartTrack{{ID: 7, BaseTime: 1 << 33, Samples: []*fmp4.Sample{
		{Duration: 3000, PTSOffset: 6000, Payload: []byte("key")},
		{Duration: 3003, PTSOffset: -3000, IsNonSyncSample: true, Payload: []byte("reordered")},
	}}}}}
	if diff := cmp.Diff(want, parts); diff != "" {
		t.Error(diff)
	}
	for n := range len(frame) {
		if _, err := init.Samples(nil, frame[:n]); err == nil {
			t.Errorf("a frame cut after %d of %d bytes is accepted", n, len(frame))
		}
	}
}

// emptyRun returns a moof whose trun has so many samples of 10 units, without fields and without bytes.
func emptyRun(track, count uint32) []byte {
	words := func(all ...uint32) (b []byte) {
		for _, w := range all {
			b = binary.BigEndian.AppendUint32(b, w)
		}
		return b
	}
	return Box("moof", Box("traf", Box("tfhd", words(tfhdDuration, track, 10)), Box("trun", words(0, count))))
}

// The limit holds for a frame as a whole, and for samples that are skipped.
func TestSamplesOfAllFragmentsCount(t *testing.T) {
	init, err := ParseInit(testInit(t))
	if err != nil {
		t.Fatal(err)
	}
	for _, track := range []uint32{7, 8} {
		frame := slices.Concat(AppendFragment(nil, 1, 7, testSamples), emptyRun(track, MaxSamples/2), emptyRun(track, MaxSamples/2-2))
		if got, err := init.Samples(nil, frame); err != nil || len(got) != 2 {
			t.Errorf("track %d, at the limit: %d samples, %v", track, len(got), err)
		}
		if _, err := init.Samples(nil, append(frame, emptyRun(track, 1)...)); err == nil {
			t.Errorf("track %d: a frame of %d samples is accepted", track, MaxSamples+1)
		}
	}
}

// Samples that take no bytes take no time either. One by one, these would take minutes.
func TestEmptyRuns(t *testing.T) {
	const frames = 200_000
	moof, track := Child(emptyRun(7, MaxSamples), "moof"), &Track{ID: 7}
	for range frames {
		if err := ParseFragment(moof, 0, &MediaData{}, []*Track{track}, nil); err != nil {
			t.Fatal(err)
		}
	}
	if want := int64(frames * MaxSamples * 10); track.DTS != want {
		t.Errorf("the next DTS is %d, want %d", track.DTS, want)
	}
}

// FuzzSamples: no input crashes the reader, or yields more bytes than it has.
func FuzzSamples(f *testing.F) {
	f.Add(testInit(f), AppendFragment(nil, 1, 7, testSamples))
	f.Fuzz(func(t *testing.T, head, frame []byte) {
		init, err := ParseInit(head)
		if err != nil {
			return
		}
		samples, _ := init.Samples(nil, frame)
		size := 0
		for _, s := range samples {
			size += len(s.Payload)
		}
		if size > len(frame) {
			t.Errorf("%d bytes of samples in a frame of %d", size, len(frame))
		}
	})
}
