package media

import (
	"bytes"
	"cmp"
	"testing"
)

func addH264(l *Live) *Stream {
	s := l.Add()
	s.SetVideo(H264)
	return s
}

// send writes seconds of key frames to streams.
func send(t *testing.T, from, to int64, streams ...*Stream) {
	t.Helper()
	for at := from * LiveClock; at < to*LiveClock; at += LiveClock / 10 {
		for _, s := range streams {
			if err := s.WriteVideo(at, at, keyFrame(1)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestLiveListsWhatArrives: a rendition that never starts holds up no other, and one that stops is not offered to players.
func TestLiveListsWhatArrives(t *testing.T) {
	c := new(collector)
	l := NewLive(c)
	low, high := addH264(l), addH264(l)
	for i, streams := range [][]*Stream{{low}, {low, high}, {high}, {low, high}} {
		send(t, int64(4*i), int64(4*i+4), streams...)
		if len(c.tracks) != len(streams) || c.lists != i+1 {
			t.Errorf("step %d: %d tracks in list %d, want %d", i, len(c.tracks), c.lists, len(streams))
		}
	}
	if n := len(c.samples[low.track]); n != 120 {
		t.Errorf("%d frames, want all 120", n)
	}
}

// TestLiveKeepsParameterSets: a second PPS reaches the decoder, and one within a group starts no new track.
func TestLiveKeepsParameterSets(t *testing.T) {
	c := new(collector)
	s, second, third := addH264(NewLive(c)), []byte{0x68, 0x53}, []byte{0x68, 0x73} // ids 1 and 2
	for i, units := range [][][]byte{{testSPS, testPPS, second}, {{0x65}}, {third, {0x41}}} {
		if err := s.WriteVideo(int64(i), int64(i), units); err != nil {
			t.Fatal(err)
		}
	}
	if got := c.samples[s.track]; c.lists != 1 || len(got) != 2 || !bytes.Contains(got[0].Payload, second) || !bytes.Contains(got[1].Payload, third) {
		t.Errorf("%d lists, samples %v", c.lists, got)
	}
}

// TestLiveAudioFormats: MP3 says its format in its frames, surround Opus gets a head, and nobody waits for a stream that was removed.
func TestLiveAudioFormats(t *testing.T) {
	c := new(collector)
	l := NewLive(c)
	mp3, opus := l.Add(), l.Add()
	l.Remove(l.Add())
	mp3.SetMP3()
	frame := append([]byte{0xFF, 0xFB, 0x14, 0xC0}, make([]byte, 92)...) // 32 kbit/s, 48 kHz, mono
	if err := cmp.Or(opus.SetOpus(6), mp3.WriteAudio(0, bytes.Repeat(frame, 2))); err != nil {
		t.Fatal(err)
	}
	if got := c.samples[mp3.track]; len(got) != 2 || got[1].PTS != 1152 || opus.track.Channels != 6 || !bytes.HasPrefix(opus.track.Description, []byte("OpusHead\x01\x06")) {
		t.Errorf("MP3 samples %v, Opus track %+v", got, opus.track)
	}
}
