package ingest

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/bluenviron/gortsplib/v5/pkg/format"
	"github.com/pion/rtcp"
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

// listedTrack returns a track that delivers to a list.
func listedTrack(t *testing.T, f format.Format) (*rtpTrack, *warnedList) {
	t.Helper()
	track, got := newRTPTrack(f), new(warnedList)
	if err := track.begin(media.NewLive(got).Add(), got); err != nil {
		t.Fatal(err)
	}
	return track, got
}

// TestRTPFrames: frames come out whole, without waiting once markers have proved right, and after a loss from the next key frame
// on. Timestamps wrap around.
func TestRTPFrames(t *testing.T) {
	const sets = testSPS + testPPS
	track, got := listedTrack(t, new(format.H264))
	for i, in := range []struct {
		frame         uint32
		marker, lost  bool
		payload, want string
	}{
		{1, true, false, "A\x9a1", ""}, // nobody could decode it
		{2, true, false, "\x78\x00\x07" + testSPS + "\x00\x04" + testPPS, ""},
		{2, false, false, "\x7c\x85\x88", ""},
		{2, true, false, "\x7c\x452", ""},
		{3, true, false, "", ""},                     // padding
		{4, false, false, "A\x9a4", sets + "e\x882"}, // its marker is missing
		{5, true, false, "A\x9a5", "A\x9a4A\x9a5"},
		{6, true, true, "A\x9a6", ""},
		{7, true, true, "e\x407", ""}, // the rest of a key frame
		{8, true, false, "e\x888", sets + "e\x888"},
		{9, true, false, "\x78\xff", ""}, // nonsense
		{10, true, false, "A\x9a0", ""},
	} {
		got.all = nil
		h := rtp.Header{SequenceNumber: uint16(i), Timestamp: 3000*in.frame - 10_000, Marker: in.marker}
		err := track.take(0, &rtp.Packet{Header: h, Payload: []byte(in.payload)}, in.lost)
		out := ""
		for _, s := range got.all {
			units, _ := media.H264.Split(s.Payload)
			if out += string(slices.Concat(units...)); s.PTS != 3000*int64(out[len(out)-1]-'1') {
				t.Errorf("packet %d: a frame at %d", i, s.PTS)
			}
		}
		if err != nil || out != in.want {
			t.Errorf("packet %d: %q, %v, want %q", i, out, err, in.want)
		}
	}
	if !track.out.NeedsKey() {
		t.Error("a packet was nonsense, and no key frame is awaited")
	}
}

// TestFrameWithoutEnd: a frame that never ends takes no more than any may.
func TestFrameWithoutEnd(t *testing.T) {
	for name, p := range map[string]*rtp.Packet{
		"slices":    {Payload: bytes.Repeat([]byte{0x65}, 64<<10)},
		"fragments": {Payload: bytes.Repeat([]byte{0x7C, 0x05}, 32<<10)},
		"padding":   {Header: rtp.Header{Padding: true, PaddingSize: 255}, Payload: []byte{0x7C, 0x05}},
	} {
		track, got := listedTrack(t, new(format.H264))
		err := track.take(0, &rtp.Packet{Payload: []byte{0x7C, 0x85, 0x88}}, false)
		for n := media.MaxFrame/p.MarshalSize() + 2; n > 0 && err == nil; n-- {
			p.SequenceNumber++
			err = track.take(0, p, false)
		}
		if err == nil && len(got.List()) == 0 {
			t.Errorf("%s are still taken", name)
		}
	}
}

// TestRTPSenderReport: the next sample says when it was captured.
func TestRTPSenderReport(t *testing.T) {
	track, got := listedTrack(t, &format.Opus{ChannelCount: 2})
	track.report = &rtcp.SenderReport{NTPTime: 10<<32 | 1<<31, RTPTime: 1<<32 - 24_000}
	err := track.take(3*time.Second, &rtp.Packet{Header: rtp.Header{Timestamp: 24_000}, Payload: []byte{0xFC}}, false)
	if err != nil || len(got.all) != 1 || got.all[0].PTS != 3*48_000 || !got.all[0].Captured.Equal(time.UnixMilli(11_500)) {
		t.Errorf("%+v, %v, want a sample at 3 s that was captured at 11.5 s", got.all, err)
	}
}
