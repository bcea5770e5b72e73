package ingest

import (
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/pion/webrtc/v4"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
)

// newWHIP is the HTTP side of an ingest that has no relay.
func newWHIP(t *testing.T, public ...string) *whip {
	t.Helper()
	udp, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s, err := New(t.Context(), Config{Connect: "https://relay.invalid/"}, new(testlog.Log).Logger())
	if err != nil {
		t.Fatal(err)
	}
	h := &whip{s: s, ctx: t.Context(), calls: newCalls(udp, public), conns: new(sync.WaitGroup), open: make(map[string]*call)}
	t.Cleanup(func() {
		h.conns.Wait()
		h.calls.close()
	})
	return h
}

// offer is what an encoder with these codecs sends.
func offer(t testing.TB, codecs ...string) string {
	t.Helper()
	var engine webrtc.MediaEngine
	for i, mime := range codecs {
		kind, codec := webrtc.RTPCodecTypeVideo, webrtc.RTPCodecCapability{MimeType: mime, ClockRate: 90_000}
		if mime == webrtc.MimeTypeH264 {
			codec.SDPFmtpLine = "level-asymmetry-allowed=1;packetization-mode=1;profile-level-id=640c1f"
		}
		if strings.HasPrefix(mime, "audio/") {
			kind, codec.ClockRate, codec.Channels = webrtc.RTPCodecTypeAudio, 48_000, 2
		}
		if err := engine.RegisterCodec(webrtc.RTPCodecParameters{PayloadType: webrtc.PayloadType(96 + i), RTPCodecCapability: codec}, kind); err != nil {
			t.Fatal(err)
		}
	}
	pc, err := webrtc.NewAPI(webrtc.WithMediaEngine(&engine)).NewPeerConnection(webrtc.Configuration{})
	if err != nil {
		t.Fatal(err)
	}
	defer pc.Close()
	for _, mime := range codecs {
		if _, err := pc.AddTransceiverFromKind(webrtc.NewRTPCodecType(mime[:5]), webrtc.RTPTransceiverInit{Direction: webrtc.RTPTransceiverDirectionSendonly}); err != nil {
			t.Fatal(err)
		}
	}
	desc, err := pc.CreateOffer(nil)
	if err != nil {
		t.Fatal(err)
	}
	return desc.SDP
}

// TestWHIPRefuses: who asks for what cannot be gets the status that says why.
func TestWHIPRefuses(t *testing.T) {
	h := newWHIP(t)
	good := offer(t, webrtc.MimeTypeH264, webrtc.MimeTypeOpus)
	for _, tc := range []struct {
		name, method, path, kind, body string
		want                           int
	}{
		{"a preflight request", "OPTIONS", "/whip/cam", "", "", 200},
		{"a browser's address bar", "GET", "/whip/cam", "", "", 204},
		{"another path", "POST", "/cam", "application/sdp", good, 404},
		{"another method", "PUT", "/whip/cam", "application/sdp", good, 405},
		{"another type", "POST", "/whip/cam", "application/json", good, 415},
		{"no SDP", "POST", "/whip/cam", "application/sdp", "hello", 400},
		{"nothing", "POST", "/cam/whip", "application/sdp", "", 400},
		{"too much", "POST", "/whip/cam", "application/sdp", good + strings.Repeat("a=x\r\n", maxSDP/5), 413},
		{"VP8", "POST", "/whip/cam", "application/sdp", offer(t, webrtc.MimeTypeVP8, webrtc.MimeTypeOpus), 422},
		{"two cameras", "POST", "/whip/cam", "application/sdp", offer(t, webrtc.MimeTypeH264, webrtc.MimeTypeH264), 422},
		{"a clock that stands still", "POST", "/whip/cam", "application/sdp", strings.ReplaceAll(good, "/90000", "/0"), 400},
		{"too many layers", "POST", "/whip/cam", "application/sdp", good + strings.Repeat("a=rid:x send\r\n", maxLayers+1), 422},
		{"no name", "POST", "/whip", "application/sdp; charset=utf-8", good, 404},
		{"the end of a session that is over", "DELETE", "/whip/cam/ABC", "", "", 404},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := httptest.NewRequest(tc.method, tc.path, strings.NewReader(tc.body))
			r.Header.Set("Content-Type", tc.kind)
			w := httptest.NewRecorder()
			h.ServeHTTP(w, r)
			if w.Code != tc.want {
				t.Errorf("status %d, want %d: %s", w.Code, tc.want, w.Body)
			}
			if w.Header().Get("Access-Control-Allow-Origin") != "*" {
				t.Error("a page cannot read why")
			}
		})
	}
}

// TestAnswer: it takes what the offer has, and names the public addresses instead of this machine's.
func TestAnswer(t *testing.T) {
	h := newWHIP(t, "192.0.2.7", "[2001:db8::7]:4000")
	c, err := h.calls.take(t.Context(), offer(t, webrtc.MimeTypeH264, webrtc.MimeTypeOpus))
	if err != nil {
		t.Fatal(err)
	}
	defer c.pc.Close()
	for text, want := range map[string]int{
		"a=ice-lite": 1, "a=recvonly": 2, "640c1f": 1, " 192.0.2.7 " + h.calls.port + " typ host": 1, " 2001:db8::7 4000 typ host": 1, "a=candidate": 2, "a=setup:passive": 2,
	} {
		if n := strings.Count(c.answer, text); n != want {
			t.Errorf("the answer has %q %d times, want %d:\n%s", text, n, want, c.answer)
		}
	}
}

// TestAnswerForFFmpeg: it is the server of DTLS, and tries the first candidate only.
func TestAnswerForFFmpeg(t *testing.T) {
	h := newWHIP(t)
	c, err := h.calls.take(t.Context(), strings.ReplaceAll(offer(t, webrtc.MimeTypeH264), "setup:actpass", "setup:passive"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.pc.Close()
	answer, err := h.calls.address(t.Context(), c.answer+"a=candidate:8 1 udp 1 2001:db8::7 9 typ host\r\na=candidate:9 1 udp 1 192.0.2.7 9 typ host\r\n")
	if _, first, _ := strings.Cut(answer, "a=candidate:"); err != nil || !strings.HasPrefix(first, "9 ") || !strings.Contains(answer, "a=setup:active") {
		t.Errorf("%v, want setup:active and the public IPv4 address first:\n%s", err, answer)
	}
}

// TestPatch follows RFC 9725, section 4.3.1.
func TestPatch(t *testing.T) {
	c := &call{ufrag: "abcd"}
	for _, tc := range []struct {
		kind, match, body string
		want              int
	}{
		{"application/trickle-ice-sdpfrag", `"abcd"`, "a=ice-ufrag:abcd\r\na=candidate:1 1 udp 1 192.0.2.1 9 typ host\r\n", http.StatusNoContent},
		{"application/trickle-ice-sdpfrag", `"abcd"`, "a=ice-ufrag:efgh\r\n", http.StatusUnprocessableEntity},
		{"application/trickle-ice-sdpfrag", "*", "a=ice-ufrag:efgh\r\n", http.StatusUnprocessableEntity},
		{"application/trickle-ice-sdpfrag", `"efgh"`, "", http.StatusPreconditionFailed},
		{"application/trickle-ice-sdpfrag", "", "", http.StatusPreconditionRequired},
		{"application/sdp", `"abcd"`, "", http.StatusUnsupportedMediaType},
	} {
		r := httptest.NewRequest("PATCH", "/", strings.NewReader(tc.body))
		r.Header.Set("Content-Type", tc.kind)
		r.Header.Set("If-Match", tc.match)
		if got, text := c.patch(r); got != tc.want {
			t.Errorf("%+v: status %d %s, want %d", tc, got, text, tc.want)
		}
	}
}

func TestSessionLocation(t *testing.T) {
	for _, path := range []string{"/whip", "/whip/cam", "/whip/a/b:c/", "/http%2Fcam/whip"} {
		for _, proxy := range []struct{ path, header string }{{"", ""}, {"/in/a", ""}, {"/in", "/in/"}, {"", "//other.example"}} {
			r := httptest.NewRequest("POST", path+"?token=t", nil)
			r.Header.Set("X-Forwarded-Prefix", proxy.header)
			bases := []string{proxy.path + path}
			if proxy.path == "" || proxy.header != "" {
				bases = append(bases, "/") // as OBS does
			}
			for _, base := range bases {
				request := httptest.NewRequest("POST", "https://ingest.example"+base, nil)
				got, err := request.URL.Parse(sessionLocation(r, "S"))
				if want := "https://ingest.example" + proxy.path + strings.TrimSuffix(path, "/") + "/S"; err != nil || got.String() != want {
					t.Errorf("%s behind %+v: session at %v, %v; want %s", path, proxy, got, err, want)
				}
			}
		}
	}
}

func TestWHIPEndpointOfAStreamKey(t *testing.T) {
	for path, want := range map[string]bool{"/whip/sk_x": true, "/sk_x": true, "/sk_x/whip": true, "/sk_x/session": false, "/cam": false} {
		if name, ok := endpoint(path); ok != want || ok && name != "sk_x" {
			t.Errorf("endpoint(%q) = %q, %t", path, name, ok)
		}
	}
}
