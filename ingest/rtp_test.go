package ingest

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtp"

	"github.com/moqmesh/moqmesh/media"
)

// TestReorderBuffer: packets come out once and in order, and those behind a lost one do not wait for ever.
func TestReorderBuffer(t *testing.T) {
	const ms = time.Millisecond
	type step struct {
		at     time.Duration
		number uint16
		want   []int // negative: something is missing before it
	}
	for name, steps := range map[string][]step{
		"in order":             {{0, 65535, []int{65535}}, {0, 0, []int{0}}},
		"shuffled":             {{0, 7, []int{7}}, {0, 9, nil}, {0, 10, nil}, {0, 8, []int{8, 9, 10}}},
		"twice":                {{0, 7, []int{7}}, {0, 7, nil}, {0, 9, nil}, {0, 9, nil}, {0, 8, []int{8, 9}}, {0, 8, nil}},
		"lost":                 {{0, 7, []int{7}}, {0, 9, nil}, {99 * ms, 10, nil}, {100 * ms, 11, []int{-9, 10, 11}}, {101 * ms, 8, nil}},
		"two lost":             {{0, 7, []int{7}}, {0, 9, nil}, {0, 12, nil}, {100 * ms, 13, []int{-9}}, {200 * ms, 14, []int{-12, 13, 14}}},
		"goes on elsewhere":    {{0, 7, []int{7}}, {0, 30_000, []int{-30_000}}, {0, 30_001, []int{30_001}}},
		"goes on further back": {{0, 30_000, []int{30_000}}, {0, 7, []int{-7}}},
	} {
		t.Run(name, func(t *testing.T) {
			q := &reorderBuffer{maxWait: 100 * ms}
			began := time.Unix(1_800_000_000, 0)
			for i, s := range steps {
				var got []int
				if err := q.put(began.Add(s.at), &rtp.Packet{Header: rtp.Header{SequenceNumber: s.number}}, func(p *rtp.Packet, lost bool) error {
					n := int(p.SequenceNumber)
					if lost {
						n = -n
					}
					got = append(got, n)
					return nil
				}); err != nil {
					t.Fatal(err)
				}
				if !slices.Equal(got, s.want) {
					t.Errorf("step %d: %v come out, want %v", i, got, s.want)
				}
			}
		})
	}
}

// TestDepacketizer: pictures that are cut in packets come out whole, and after a loss only from the next key frame on.
func TestDepacketizer(t *testing.T) {
	packet := func(timestamp uint32, marker bool, payload ...byte) *rtp.Packet {
		return &rtp.Packet{Header: rtp.Header{Timestamp: timestamp, Marker: marker}, Payload: payload}
	}
	type out struct {
		Stamp uint32
		Units [][]byte
	}
	var got []out
	f := newDepacketizer()
	for _, in := range []struct {
		p    *rtp.Packet
		lost bool
	}{
		{packet(1, true, 0x41, 1), false},                          // nobody could decode it
		{packet(2, false, 0x78, 0, 2, 0x67, 1, 0, 1, 0x68), false}, // two parameter sets in one packet
		{packet(2, false, 0x7C, 0x85, 1, 2), false},                // a key frame in two
		{packet(2, true, 0x7C, 0x45, 3), false},
		{packet(3, true), false},           // padding
		{packet(4, false, 0x41, 4), false}, // its marker is missing
		{packet(5, true, 0x41, 5), false},
		{packet(6, true, 0x41, 6), true}, // it needs what is lost
		{packet(7, true, 0x41, 7), false},
		{packet(8, true, 0x65, 8), false},
		{packet(9, true, 0x41, 9), false},
		{packet(10, true, 0xFF), false}, // nonsense
		{packet(11, true, 0x41, 11), false},
	} {
		if err := f.add(in.p, in.lost, func(timestamp uint32, units [][]byte) error {
			got = append(got, out{timestamp, units})
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	want := []out{
		{2, [][]byte{{0x67, 1}, {0x68}, {0x65, 1, 2, 3}}}, {4, [][]byte{{0x41, 4}}}, {5, [][]byte{{0x41, 5}}}, {8, [][]byte{{0x65, 8}}}, {9, [][]byte{{0x41, 9}}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if !f.waiting {
		t.Error("a picture was nonsense, and no key frame is awaited")
	}
}

// TestPictureWithoutEnd: a picture that never ends takes no more than any may.
func TestPictureWithoutEnd(t *testing.T) {
	f := newDepacketizer()
	p := &rtp.Packet{Payload: make([]byte, 64<<10)}
	p.Payload[0], p.Payload[1] = 0x7C, 0x05
	for range media.MaxFrame/len(p.Payload) + 1 {
		if err := f.add(p, false, nil); err != nil {
			return
		}
	}
	t.Error("it is still taken")
}

// TestAlign: sound that left the encoder together with a picture is played with it, whatever took longer on the way. Stamps wrap
// around.
func TestAlign(t *testing.T) {
	const second = 1 << 32 // in a sender's report
	video, audio := &rtpClock{rate: 90_000}, &rtpClock{rate: 48_000}
	video.at(200*time.Millisecond, 1<<32-90_000) // sent at 10 s
	audio.at(100*time.Millisecond, 48_000)       // sent at 10 s
	video.report(11*second, 0)
	audio.report(10*second, 48_000)
	if before := audio.at(0, 2*48_000); before != 11*media.LiveClock/10 {
		t.Errorf("sound of a second later is played at %d", before)
	}
	align([]*rtpClock{video, audio})
	if v, a := video.at(0, 90_000), audio.at(0, 3*48_000); v != a || v != 22*media.LiveClock/10 {
		t.Errorf("picture at %d, sound at %d, want both 2 s after the first picture", v, a)
	}
}

// TestInexactReports: ten minutes of reports that are up to 20 ms off move no clock after the first, and a real drift is followed.
func TestInexactReports(t *testing.T) {
	for _, drift := range []time.Duration{0, time.Millisecond} { // of the audio, each second
		random := rand.New(rand.NewPCG(1, 2))
		all := []*rtpClock{{rate: 90_000}, {rate: 48_000}}
		var first int64
		for n := range int64(600) {
			for i, c := range all {
				c.at(0, uint32(n*c.rate))
				wall := time.Duration(n+1)*time.Second + time.Duration(int64(i)*n)*drift + time.Duration(random.IntN(41)-20)*time.Millisecond
				c.report(uint64(wall.Seconds()*(1<<32)), uint32(n*c.rate))
				align(all)
			}
			if n == 0 {
				first = all[0].shift + all[1].shift
			}
		}
		if moved := all[0].shift + all[1].shift - first; drift == 0 && moved != 0 {
			t.Errorf("the clocks have moved by %d ms", moved/90)
		}
		if off := all[1].shift - all[0].shift - at(600*drift); off < -minDrift || off > minDrift {
			t.Errorf("with a drift of %v, the audio is %d ms off", drift, off/90)
		}
	}
}
