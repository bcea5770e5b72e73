package media

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

func TestRecorderFillsHolesInAudio(t *testing.T) {
	init := &cmaf.Init{ID: 1, Timescale: 48000, Language: "es", Entry: cmaf.Box("Opus", make([]byte, 28), cmaf.Box("dOps", []byte{1: 2, 10: 0}))}
	var out bytes.Buffer
	r, err := NewRecorder(&out, map[string][]byte{"audio": init.Segment()})
	if err != nil {
		t.Fatal(err)
	}
	numbers := []int64{0, 1, 482, 2000}
	for _, n := range numbers {
		s := cmaf.Sample{DTS: 960 * n, PTS: 960 * n, Duration: 960, Key: true, Payload: []byte("\xf8beep")}
		if err := r.Add(time.Time{}, "audio", cmaf.AppendFragment(nil, 1, 1, []cmaf.Sample{s})); err != nil {
			t.Fatal(err)
		}
	}
	samples, err := init.Samples(nil, out.Bytes())
	var got []int64
	for i, s := range samples {
		if string(s.Payload) == "\xf8beep" && s.DTS == 960*int64(i) {
			got = append(got, int64(i))
		}
	}
	if err != nil || !slices.Equal(got, numbers) {
		t.Errorf("the packets are at %v, %v; want %v", got, err, numbers)
	}
}

func TestSilenceGrowsNoFasterThanTheInput(t *testing.T) {
	init := &cmaf.Init{ID: 1, Timescale: 48000, Entry: cmaf.Box("Opus", make([]byte, 28), cmaf.Box("dOps", []byte{1: 2, 10: 0}))}
	var out bytes.Buffer
	r, err := NewRecorder(&out, map[string][]byte{"audio": init.Segment()})
	for at := int64(0); at < 10*599*48000 && err == nil; at += 599 * 48000 {
		s := cmaf.Sample{DTS: at, PTS: at, Duration: 960, Key: true, Payload: []byte("\xf8beep")}
		err = r.Add(time.Time{}, "audio", cmaf.AppendFragment(nil, 1, 1, []cmaf.Sample{s}))
	}
	if samples, _ := init.Samples(nil, out.Bytes()); err != nil || len(samples) > 700*50 {
		t.Errorf("10 packets have become %d: %v", len(samples), err)
	}
}

func TestRecorderKeepsLanguageAspectAndColour(t *testing.T) {
	const pasp = "\x00\x00\x00\x04\x00\x00\x00\x03"
	inside := slices.Concat(cmaf.Box("vpcC", []byte{1, 11: 0}), cmaf.Box("pasp", []byte(pasp)), cmaf.Box("colr", []byte("nclx\x00\x09\x00\x10\x00\x09\x00")))
	for _, want := range []*cmaf.Init{
		{Video: true, Transfer: cmaf.TransferPQ, Entry: cmaf.VideoEntry("vp09", 64, 36, inside)},
		{Language: "es", Entry: cmaf.Box("Opus", make([]byte, 28), cmaf.Box("dOps", []byte{1: 2, 10: 0}))},
	} {
		want.ID, want.Timescale = 1, 48000
		var out bytes.Buffer
		if _, err := NewRecorder(&out, map[string][]byte{"track": want.Segment()}); err != nil {
			t.Fatal(err)
		}
		got, err := cmaf.ParseInit(out.Bytes())
		if err != nil || got.Language != want.Language || got.Transfer != want.Transfer || want.Video && string(got.EntryBox("pasp")) != pasp {
			t.Errorf("the head of %s says %+v, %v", want.Format(), got, err)
		}
	}
}
