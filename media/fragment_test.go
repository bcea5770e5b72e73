package media

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4/seekablebuffer"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// libraryFragment is marshalFragment by the MP4 library.
func libraryFragment(t testing.TB, sequence uint32, id int, samples []Sample) []byte {
	track := &fmp4.PartTrack{ID: id, BaseTime: uint64(samples[0].DTS)}
	for _, s := range samples {
		track.Samples = append(track.Samples, &fmp4.Sample{Duration: s.Duration, PTSOffset: int32(s.PTS - s.DTS), IsNonSyncSample: !s.Key, Payload: s.Payload})
	}
	var buf seekablebuffer.Buffer
	if err := (fmp4.Part{SequenceNumber: sequence, Tracks: []*fmp4.PartTrack{track}}).Marshal(&buf); err != nil {
		t.Fatal(err)
	}
	return buf.Bytes()
}

// randomSamples returns samples with numbers of every magnitude and sign. Half of the results have only key frames, and half no
// reordering, since a fragment leaves out the fields that none of its samples needs.
func randomSamples(rnd *rand.Rand) []Sample {
	number := func() int64 { return int64(rnd.Uint64()) >> rnd.IntN(64) }
	onlyKeys, reordered := rnd.IntN(2) == 0, rnd.IntN(2) == 0
	samples := make([]Sample, 1+rnd.IntN(1<<rnd.IntN(7)))
	for i := range samples {
		s := Sample{DTS: number(), Duration: uint32(number()), Key: onlyKeys || rnd.IntN(2) == 0, Payload: make([]byte, rnd.IntN(1<<rnd.IntN(12)))}
		s.PTS = s.DTS
		if reordered {
			s.PTS += number() << (32 * rnd.IntN(2)) // the field has 32 bits, and cuts some offsets to 0
		}
		for j := range s.Payload {
			s.Payload[j] = byte(rnd.Uint32())
		}
		samples[i] = s
	}
	return samples
}

func TestFragmentEqualsLibrary(t *testing.T) {
	for seed := range testtool.Rounds[uint64](1000, 10_000, 200_000) {
		rnd := rand.New(rand.NewPCG(seed, 0))
		sequence, id, samples := rnd.Uint32(), int(rnd.Int32()), randomSamples(rnd)
		got, want := marshalFragment(sequence, id, samples), libraryFragment(t, sequence, id, samples)
		if !bytes.Equal(got, want) {
			t.Fatalf("seed %d: the fragment begins with\n%.200x, want\n%.200x", seed, got, want)
		}
	}
}

// BenchmarkFragment encodes a frame of a stream of 2 Mbit/s.
func BenchmarkFragment(b *testing.B) {
	samples := []Sample{{DTS: 90_000, PTS: 93_000, Duration: 3000, Payload: make([]byte, 8<<10)}}
	b.Run("ours", func(b *testing.B) {
		for b.Loop() {
			marshalFragment(1, 1, samples)
		}
	})
	b.Run("library", func(b *testing.B) {
		for b.Loop() {
			libraryFragment(b, 1, 1, samples)
		}
	})
}
