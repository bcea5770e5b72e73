package ingest

import (
	"bytes"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluenviron/gortmplib/pkg/message"
	"github.com/bluenviron/gortsplib/v5/pkg/base"
	"github.com/bluenviron/gortsplib/v5/pkg/format"
	"github.com/pion/rtp"
	"github.com/pion/sdp/v3"
	"github.com/pion/webrtc/v4"
)

func FuzzRTMP(f *testing.F) {
	f.Add(multitrack(200))
	f.Add(slices.Concat(prelude("cam?token=a"), header(4, message.TypeVideo, 0, 200), make([]byte, 128),
		chunks(message.TypeAbortMessage, 0, word(4)), chunks(message.TypeSetChunkSize, 0, word(10<<20)), video(0, videoConfig)))
	f.Fuzz(func(t *testing.T, sent []byte) {
		if n := allocated(func() { _, _ = replay(t, sent) }); n > 4<<20+uint64(len(sent))<<11 {
			t.Errorf("%d bytes allocated for an input of %d", n, len(sent))
		}
	})
}

// FuzzRTMPMedia keeps the chunks intact, to get further into the messages.
func FuzzRTMPMedia(f *testing.F) {
	f.Add(true, videoConfig, videoFrame+idr(3))
	f.Add(true, secondConfig, secondFrame+idr(3))
	f.Add(true, "\x90av01\x81\x00\x0c\x00\x0a\x0a\x00\x00\x00\x02\xaf\xff\x9b\x5f\x20\x08", "\x91av01\x32\x01\x10")
	f.Add(true, "\x96\x20avc1\x07\x00\x00\x16"+avcC, "\x97\x02abc\x06\x13avc1\x07\x00\x00\x07"+idr(3))
	f.Add(false, "\x90.mp3", "\x97\x00a\x01.mp3\xff\xfb\x14\x00"+strings.Repeat("\x00", 92))
	f.Add(false, aac48, aacFrame)
	f.Add(false, "\x90OpusOpusHead\x01\x02\x00\x00\x80\xbb\x00\x00\x00\x00\x00", "\x91Opus\xfc\xff")
	f.Fuzz(func(t *testing.T, isVideo bool, config, frame string) {
		send := audio
		if isVideo {
			send = video
		}
		_, _ = replay(t, slices.Concat(prelude("cam"), send(0, config), send(0, frame), send(40, frame)))
	})
}

func FuzzStreamID(f *testing.F) {
	for _, id := range []string{"cam?token=a", "publish:cam:user:a", "#!::r=cam,m=publish,s=a", "%23!%3A%3Ar=cam"} {
		f.Add(id)
	}
	f.Fuzz(func(t *testing.T, id string) {
		if name, _, _ := streamID(id); strings.Contains(name, "?") {
			t.Errorf("the name %q, which is logged, has a query", name)
		}
	})
}

// FuzzRTP takes packets that are separated by "|": sequence number, timestamp and marker in three bytes, and the payload.
func FuzzRTP(f *testing.F) {
	f.Add([]byte("\x00\x01\x00\x78\x00\x07" + testSPS + "\x00\x04" + testPPS + "|\x00\x03\x01\x5c\x45b|\x00\x02\x00\x5c\x85a|\x00\x09\x03\x41c"))
	f.Fuzz(func(t *testing.T, packets []byte) {
		track, _ := listedTrack(t, new(format.H264))
		q, now := &reorderBuffer{maxWait: 2 * time.Second}, time.Unix(0, 0)
		for b := range bytes.SplitSeq(packets, []byte("|")) {
			if now = now.Add(time.Second); len(b) < 3 {
				continue
			}
			p := &rtp.Packet{Header: rtp.Header{SequenceNumber: uint16(b[0])<<8 | uint16(b[1]), Timestamp: uint32(b[2] >> 1), Marker: b[2]&1 != 0}, Payload: b[3:]}
			if q.put(now, p, func(p *rtp.Packet, lost bool) error {
				return track.take(0, p, lost)
			}) != nil {
				return
			}
		}
	})
}

// FuzzWHIP covers what we read ourselves of a request. It starts no session, which would use the addresses in an offer.
func FuzzWHIP(f *testing.F) {
	f.Add("/whip/cam/A", offer(f, webrtc.MimeTypeH264, webrtc.MimeTypeOpus))
	f.Fuzz(func(t *testing.T, path, body string) {
		before, _ := cutLast(path)
		if name, _ := endpoint(before); !strings.Contains(path, name) {
			t.Errorf("the name in %q is %q", path, name)
		}
		c := new(call)
		if desc := new(sdp.SessionDescription); desc.UnmarshalString(body) == nil {
			_, _ = codecsOf(desc)
			c.ufrag = attribute(desc, "ice-ufrag")
		}
		r := httptest.NewRequest("PATCH", "/", strings.NewReader(body))
		r.Header.Set("Content-Type", "application/trickle-ice-sdpfrag")
		r.Header.Set("If-Match", c.tag())
		c.patch(r)
	})
}

// FuzzCamera takes a description that also serves as a challenge, and the payloads of video packets separated by "|".
func FuzzCamera(f *testing.F) {
	f.Add("v=0\r\nm=video 0 RTP/AVP 96\r\na=rtpmap:96 H264/90000\r\nm=audio 0 RTP/AVP 0\r\n", testSPS+"|"+testPPS+"|\x65\x88\x84|\x41\x9a\x20")
	f.Add(`Digest realm="a", nonce="b", qop="auth"`+"\nm=video 0 RTP/AVP 96\na=rtpmap:96 H265/90000\na=fmtp:96 sprop-pps=RAHA,\na=lang:de", "")
	f.Fuzz(func(t *testing.T, description, payloads string) {
		login := digest{user: url.User("user")}
		login.hear(&base.Response{StatusCode: base.StatusUnauthorized, Header: base.Header{"WWW-Authenticate": {description}}})
		login.answer("PLAY", "/", "")
		_, extras, _ := repairDescription([]byte(description))
		for _, f := range []format.Format{&format.H264{PacketizationMode: 1}, new(format.H265)} {
			track, _ := listedTrack(t, f)
			for _, x := range extras {
				track.out.Preset(x.parameters)
			}
			for i, p := range strings.Split(payloads, "|") {
				_ = track.take(0, &rtp.Packet{Header: rtp.Header{SequenceNumber: uint16(i), Timestamp: uint32(i), Marker: true}, Payload: []byte(p)}, false)
			}
		}
	})
}
