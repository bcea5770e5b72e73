package ingest

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/bluenviron/gortsplib/v5/pkg/description"
	"github.com/bluenviron/gortsplib/v5/pkg/format"
	"github.com/pion/rtp"
)

// A frame of AC-3 in 5.1, and one of MP2 in stereo, both at 48 kHz.
var (
	ac3Frame = append([]byte("\x0b\x77\x00\x00\x00\x40\xe1"), make([]byte, 121)...)
	mp2Frame = append([]byte("\xff\xfd\x44\x00"), make([]byte, 188)...)
)

// carriedAudio is a track, and how long each of its samples is.
type carriedAudio struct {
	codec          string
	rate, channels int
	duration       uint32
}

func (want carriedAudio) expect(t *testing.T, got *warnedList, payload []byte) {
	t.Helper()
	if len(got.all) != 2 || len(got.List()) > 0 {
		t.Fatalf("%d samples with the warnings %v, want 2", len(got.all), got.List())
	}
	last := got.all[1]
	found := carriedAudio{got.track.Codec, got.track.SampleRate, got.track.Channels, last.Duration}
	if found != want || last.PTS-got.all[0].PTS != int64(want.duration) || !bytes.Equal(last.Payload, payload) {
		t.Errorf("%+v with the samples %v, want %+v", found, got.all, want)
	}
}

func TestRTMPCarriesAudioForATranscoder(t *testing.T) {
	for name, c := range map[string]struct {
		header  string
		payload []byte
		want    carriedAudio
	}{
		"A-law":         {"\x72", make([]byte, 160), carriedAudio{"alaw", 8000, 1, 160}},
		"stereo mu-law": {"\x83", make([]byte, 320), carriedAudio{"ulaw", 8000, 2, 160}},
		"AC-3":          {"\x91ac-3", ac3Frame, carriedAudio{"ac-3", 48_000, 6, 1536}},
		"MP2":           {"\x2f", mp2Frame, carriedAudio{"mp2", 48_000, 2, 1152}},
	} {
		t.Run(name, func(t *testing.T) {
			got := new(warnedList)
			tracks := newRTMPTracks(got)
			for i := range time.Duration(2) {
				if err := tracks.take(false, i*20*time.Millisecond, c.header[0], slices.Concat([]byte(c.header[1:]), c.payload)); err != nil {
					t.Fatal(err)
				}
			}
			c.want.expect(t, got, c.payload)
		})
	}
}

func TestRTPCarriesAudioForATranscoder(t *testing.T) {
	for name, c := range map[string]struct {
		format  format.Format
		packets [][]byte // of one frame
		payload []byte
		want    carriedAudio
	}{
		"G.711": {&format.G711{MULaw: true, SampleRate: 8000, ChannelCount: 1}, [][]byte{make([]byte, 160)}, make([]byte, 160), carriedAudio{"ulaw", 8000, 1, 160}},
		"AC-3 in fragments": {
			&format.AC3{SampleRate: 48_000, ChannelCount: 6}, [][]byte{append([]byte{1, 2}, ac3Frame[:100]...), append([]byte{3, 2}, ac3Frame[100:]...)},
			ac3Frame, carriedAudio{"ac-3", 48_000, 6, 1536},
		},
		"MP2": {&format.MPEG1Audio{}, [][]byte{append(make([]byte, 4), mp2Frame...)}, mp2Frame, carriedAudio{"mp2", 48_000, 2, 1152}},
	} {
		t.Run(name, func(t *testing.T) {
			track, got := listedTrack(t, c.format)
			for n, payload := range slices.Repeat(c.packets, 2) {
				stamp := n / len(c.packets) * int(c.want.duration) * c.format.ClockRate() / c.want.rate
				if err := track.take(0, &rtp.Packet{Header: rtp.Header{SequenceNumber: uint16(n), Timestamp: uint32(stamp)}, Payload: payload}, false); err != nil {
					t.Fatal(err)
				}
			}
			c.want.expect(t, got, c.payload)
		})
	}
}

func TestCameraIsAskedForPlayableAudio(t *testing.T) {
	g711, opus := &format.G711{SampleRate: 8000, ChannelCount: 1}, &format.Opus{ChannelCount: 2}
	for want, offered := range map[format.Format][]format.Format{opus: {g711, opus}, g711: {&format.G722{}, g711}} {
		if got, _ := new(camera).choose(&description.Media{Formats: offered}); got != want {
			t.Errorf("got %T, want %T", got, want)
		}
	}
}
