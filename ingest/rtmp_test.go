package ingest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/bluenviron/gortmplib/pkg/amf0"
	"github.com/bluenviron/gortmplib/pkg/message"

	"github.com/moqmesh/moqmesh/internal/media/rtmpchunk"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// The parameter sets of H.264 at 64x48, and the bodies of RTMP messages.
const (
	testSPS, testPPS = "\x67\x42\xc0\x0a\xda\x11\xe4", "\x68\xce\x0f\xc8"
	avcC             = "\x01\x42\xc0\x0a\xff\xe1\x00\x07" + testSPS + "\x01\x00\x04" + testPPS

	videoConfig, videoFrame = "\x17\x00\x00\x00\x00" + avcC, "\x17\x01\x00\x00\x00"
	aac48, aac44, aacFrame  = "\xaf\x00\x11\x90", "\xaf\x00\x12\x10", "\xaf\x01\x21"
	// Of track 1, in enhanced RTMP.
	secondConfig, secondFrame, secondMetadata = "\x96\x00avc1\x01" + avcC, "\x96\x03avc1\x01", "\xd6\x04avc1\x01\x05"
)

func idr(size int) string { return word(size) + strings.Repeat("\x65", size) }

func word(n int) string { return string(binary.BigEndian.AppendUint32(nil, uint32(n))) }

// header starts a message in a chunk stream.
func header(stream byte, kind message.Type, ms, size int) []byte {
	b := slices.Concat([]byte{stream}, []byte(word(min(ms, rtmpchunk.ExtendedTimestamp))[1:]+word(size)[1:]), []byte{byte(kind), 1, 0, 0, 0})
	if ms >= rtmpchunk.ExtendedTimestamp {
		b = append(b, word(ms)...)
	}
	return b
}

// chunks encodes a message in chunks of the default size.
func chunks(kind message.Type, ms int, body string) []byte {
	b := header(3, kind, ms, len(body))
	between := append([]byte{0xC3}, b[12:]...)
	return append(b, bytes.Join(slices.Collect(slices.Chunk([]byte(body), 128)), between)...)
}

func video(ms int, body string) []byte { return chunks(message.TypeVideo, ms, body) }
func audio(ms int, body string) []byte { return chunks(message.TypeAudio, ms, body) }

func command(name string, args ...any) []byte {
	b, _ := append(amf0.Data{name, 1.0}, args...).Marshal()
	return chunks(message.TypeCommandAMF0, 0, string(b))
}

// prelude is what an encoder sends between the handshake and its media.
func prelude(key string) []byte {
	return append(command("connect", amf0.Object{{Key: "app", Value: "live"}, {Key: "tcUrl", Value: "rtmp://host/live"}}), command("publish", nil, key, "live")...)
}

var handshake = append([]byte{rtmpchunk.Plain}, make([]byte, rtmpchunk.Handshake-1)...)

// replay publishes what an encoder sends after the handshake.
func replay(t *testing.T, sent []byte) (*moq.Broadcast, error) {
	t.Helper()
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	w, err := media.NewWriter(b)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	c, err := acceptRTMP(io.MultiReader(bytes.NewReader(handshake), bytes.NewReader(sent)), io.Discard)
	if err != nil {
		return b, err
	}
	streamKey(c.URL)
	return b, c.receive(listening{w}, func() {})
}

// multitrack has two renditions with two key frames each, at times that need extended timestamps, and audio that changes its rate.
func multitrack(size int) []byte {
	const at = rtmpchunk.ExtendedTimestamp - 500
	return slices.Concat(prelude("cam"), video(0, videoConfig), video(0, secondConfig), video(0, secondMetadata), audio(0, aac48),
		video(at, secondFrame+idr(10)), video(at, videoFrame+idr(size)), audio(at, aacFrame),
		video(at+1000, secondFrame+idr(10)), video(at+1000, videoFrame+idr(size)), audio(at+1000, aac44), audio(at+1000, aacFrame),
		command("deleteStream", nil, 1.0))
}

// TestRTMPMultitrack: each video track becomes a rendition, also with frames of 3 MB, ten times a key frame in HD.
func TestRTMPMultitrack(t *testing.T) {
	b, err := replay(t, multitrack(3e6))
	if !errors.Is(err, errFinished) {
		t.Fatalf("ended with %v, want %v", err, errFinished)
	}
	catalog, names := catalogs(t, b)
	if len(names) != 2 || !bytes.Contains(catalog, []byte(`"sampleRate":44100`)) {
		t.Errorf("want two renditions and the new sample rate in %s", catalog)
	}
	for name := range names {
		if g := frames(t, b, name); len(g[1]) != 1 || len(g[2]) != 1 {
			t.Errorf("%s lacks group 1 or 2", name)
		}
	}
}

// allocated returns how many bytes f allocates.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// TestRTMPLimits: false and excessive sizes end the session before much is allocated.
func TestRTMPLimits(t *testing.T) {
	const huge = 10 << 20
	chunkSize := func(n int) []byte { return chunks(message.TypeSetChunkSize, 0, word(n)) }
	nested := chunks(message.TypeCommandAMF0, 0, strings.Repeat("\x03\x00\x01a", huge/4))
	many := prelude("cam")
	for stream := range byte(60) {
		many = append(append(many, header(3+stream, message.TypeVideo, 0, huge)...), (videoFrame + idr(128))[:128]...)
	}
	for name, tc := range map[string]struct {
		sent []byte
		want string
	}{
		"a deeply nested command":     {nested, "limit"},
		"the same while publishing":   {append(prelude("cam"), nested...), "limit"},
		"frames without a key":        {video(0, videoFrame+idr(rtmpchunk.MaxPrelude)), "before the publish command"},
		"a chunk that does not come":  {slices.Concat(prelude("cam"), chunkSize(huge), header(3, message.TypeVideo, 0, huge)), "EOF"},
		"empty chunks":                {chunkSize(0), "chunk size"},
		"messages that never end":     {many, "incomplete"},
		"a NAL unit of 4 GB":          {slices.Concat(prelude("cam"), video(0, videoConfig), video(0, videoFrame+word(-1))), "EOF"},
		"a token in a faulty command": {command("connect", amf0.Object{{Key: "tcUrl", Value: "rtmp://host/cam?token=secret"}}), "invalid connect command"},
	} {
		var err error
		n := allocated(func() { _, err = replay(t, tc.sent) })
		if err == nil || !strings.Contains(err.Error(), tc.want) || strings.Contains(err.Error(), "secret") || n > 2<<20 {
			t.Errorf("%s: %v after allocating %d bytes, want %q", name, err, n, tc.want)
		}
	}
}

// warnedList has the pictures and warnings of a source.
type warnedList struct {
	pictureList
	media.Warnings
}

func (l *warnedList) Warn(w media.Warning) { l.Add(w) }

// TestRTMPFaultCostsOneMessage: the pictures around it arrive, and there is one warning.
func TestRTMPFaultCostsOneMessage(t *testing.T) {
	late := videoFrame + idr(300)
	falseSize := media.Warning{
		Kind: media.WarnDamaged, Reason: "video: a NAL unit is longer than its frame",
		Advice: "look for loss or damage on the way from the encoder, and with SRT raise the latency",
	}
	for name, tc := range map[string]struct {
		sent     []byte
		pictures int
		want     media.Warning
	}{
		"Nellymoser":             {audio(0, "\x62abc"), 2, warnAudioCodec("Nellymoser")},
		"Speex":                  {audio(0, "\xb2abc"), 2, warnAudioCodec("Speex")},
		"VP6":                    {video(0, "\x14abcdef"), 2, warnVideoCodec("VP6")},
		"Sorenson":               {video(0, "\x12abcdef"), 2, warnVideoCodec("Sorenson H.263 (flv1)")},
		"an unknown number":      {video(0, "\x1fabcdef"), 2, warnVideoCodec("number 15")},
		"an unknown FourCC":      {video(0, "\x91a\n\xffbcdef"), 2, warnVideoCodec(`"a\n\xffb"`)},
		"audio without body":     {audio(0, ""), 2, warnMessage},
		"a ModEx cut off":        {video(0, "\x97\x09abc\x01avc1"), 2, warnMessage},
		"a track cut off":        {video(0, "\x96\x13avc1\x00\x00\x01\x00abc"), 2, warnMessage},
		"huge parameters":        {video(0, videoConfig+idr(rtmpchunk.MaxCommand)), 2, warnMessage},
		"FLAC":                   {audio(0, "\x91fLaCabc"), 2, warnAudioCodec("FLAC")},
		"a short OpusHead":       {audio(0, "\x90OpusOpusHead\x01\x06"), 2, warnAudioConfig("Opus")},
		"AAC without parameters": {audio(0, aacFrame), 2, warnAudioConfig("AAC")},
		"AMF3 data":              {chunks(15, 0, "\x00\x02\x00\x01a"), 2, warnData("RTMP data in AMF3")},
		"a command frame":        {video(0, "\x57\x00"), 2, warnMessage},
		"a false size":           {video(0, videoFrame+word(-1)), 2, falseSize},
		"older librtmp": {append(header(3, message.TypeVideo, rtmpchunk.ExtendedTimestamp, len(late)),
			bytes.Join(slices.Collect(slices.Chunk([]byte(late), 128)), []byte{0xC3})...), 3, media.Warning{}},
	} {
		c, err := acceptRTMP(bytes.NewReader(slices.Concat(handshake, prelude("cam"), video(0, videoConfig),
			video(rtmpchunk.ExtendedTimestamp-40, late), tc.sent, video(rtmpchunk.ExtendedTimestamp+40, late), command("deleteStream", nil, 1.0))), io.Discard)
		var got warnedList
		if err == nil {
			err = c.receive(&got, func() {})
		}
		var want []media.WarningCount
		if tc.want.Kind != "" {
			want = append(want, media.WarningCount{Warning: tc.want, Count: 1})
		}
		if !errors.Is(err, errFinished) || len(got.all) != tc.pictures || !slices.Equal(got.List(), want) {
			t.Errorf("%s: %v after %d pictures, with %v", name, err, len(got.all), got.List())
		}
	}
}

// TestRTMPWithMP3: a frame of MPEG-1 layer 3 at 128 kbit/s and 48 kHz is carried.
func TestRTMPWithMP3(t *testing.T) {
	frame := "\x2f\xff\xfb\x94\x00" + strings.Repeat("\x00", 380)
	b, _ := replay(t, slices.Concat(prelude("cam"), audio(0, frame), audio(24, frame)))
	if len(frames(t, b, "audio")) == 0 {
		t.Error("no audio")
	}
}
