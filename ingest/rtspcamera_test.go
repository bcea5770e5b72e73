package ingest

import (
	"crypto/md5"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/bluenviron/gortsplib/v5/pkg/base"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testpack"
	"github.com/moqmesh/moqmesh/internal/test/testsend"
)

// TestCameraHabits: what cameras do differently costs no frame that can be decoded.
func TestCameraHabits(t *testing.T) {
	t.Parallel()
	refresh := encode(t, "-an -c:v libx264 -bf 0 -x264-params intra-refresh=1:slices=3")
	h265 := encode(t, "-an -c:v libx265 -x265-params log-level=error:info=0")
	const events = "\r\na=control:0\r\nm=application 0 RTP/AVP 107\r\na=rtpmap:107 vnd.onvif.metadata/90000"
	for name, tc := range map[string]struct {
		media    []testsend.Media
		sent     []testpack.Frame
		want     stream
		warnings []string
	}{
		"recovery points":   {make([]testsend.Media, 1), refresh.video[1:], stream{video: refresh.video[5:], keys: []int{0}}, []string{"before the first key frame"}},
		"a marker a slice":  {[]testsend.Media{{RTP: testpack.RTP{Markers: testpack.MarkUnits}}}, refresh.video, refresh, nil},
		"an empty sprop":    {[]testsend.Media{{RTP: testpack.RTP{Codec: testpack.H265}, Parameters: ";sprop-sps=;sprop-pps="}}, h265.video, h265, nil},
		"H.265, no markers": {[]testsend.Media{{RTP: testpack.RTP{Codec: testpack.H265, Markers: testpack.MarkNothing}}}, h265.video, h265, nil},
		"a data track":      {[]testsend.Media{{Parameters: events}}, refresh.video, refresh, []string{"vnd.onvif.metadata"}},
		"refused audio":     {[]testsend.Media{{}, {RTP: testpack.RTP{Codec: testpack.Opus}, Refuse: 404}}, refresh.video, refresh, []string{"Opus track with status 404"}},
	} {
		t.Run(name, func(t *testing.T) {
			got := new(streamSink)
			background(t, pullCamera(t, "cam=rtsp://%s/a", testsend.Camera{Media: tc.media}, got, tc.sent, nil))
			got.expect(t, tc.want, tc.warnings...)
		})
	}
}

// demandQOP lets in the password "right" by Digest, with a count that rises.
func demandQOP(qop string) func(method, authorization string) string {
	count := ""
	hash := func(parts ...string) string { return fmt.Sprintf("%x", md5.Sum([]byte(strings.Join(parts, ":")))) }
	return func(method, authorization string) string {
		got := make(map[string]string)
		for _, m := range regexp.MustCompile(`(\w+)="?([^",]*)`).FindAllStringSubmatch(authorization, -1) {
			got[m[1]] = m[2]
		}
		if got["nc"] > count && got["opaque"] == "o" && got["response"] == hash(hash("user:r:right"), "n", got["nc"], got["cnonce"], qop, hash(method, got["uri"])) {
			count = got["nc"]
			return ""
		}
		return `Digest realm="r", nonce="n", opaque="o", qop="` + qop + `"`
	}
}

// TestCameraAccess: a camera plays with its login, certificate and transport, or the error gives the true reason.
func TestCameraAccess(t *testing.T) {
	t.Parallel()
	cert, err := tls.LoadX509KeyPair(testcert.NewCA(t, "maker").Server(t, "camera.local").Write(t, t.TempDir(), "camera"))
	if err != nil {
		t.Fatal(err)
	}
	secure := testsend.Camera{TLS: &tls.Config{Certificates: []tls.Certificate{cert}}}
	pinned := func(der []byte) string { return fmt.Sprintf("cam?fingerprint=%X=rtsps://%%s/a", sha256.Sum256(der)) }
	sent := stream{video: []testpack.Frame{{Units: keyFrame()}, {PTS: 3000, DTS: 3000, Units: [][]byte{{0x41, 0x9A}}}}, keys: []int{0}}
	for name, tc := range map[string]struct {
		entry  string
		camera testsend.Camera
		want   error
	}{
		"qop":               {"cam=rtsp://user:right@%s/a", testsend.Camera{Challenge: demandQOP("auth")}, nil},
		"wrong password":    {"cam=rtsp://user:wrong@%s/a", testsend.Camera{Challenge: demandQOP("auth")}, errPassword},
		"another qop":       {"cam=rtsp://user:right@%s/a", testsend.Camera{Challenge: demandQOP("auth-int")}, errLoginMethod},
		"fingerprint":       {pinned(cert.Certificate[0]), secure, nil},
		"wrong fingerprint": {pinned(nil), secure, errors.New("fingerprint")},
		"no fingerprint":    {"cam=rtsps://%s/a", secure, errors.New("x509")},
		"UDP as fallback":   {"cam=rtsp://%s/a", testsend.Camera{OnlyUDP: true}, nil},
		"UDP by choice":     {"cam?transport=udp=rtsp://%s/a", testsend.Camera{OnlyUDP: true}, nil},
		"TCP by choice":     {"cam?transport=tcp=rtsp://%s/a", testsend.Camera{OnlyUDP: true}, errTransport},
		"no UDP with TLS":   {pinned(cert.Certificate[0]), testsend.Camera{OnlyUDP: true, TLS: secure.TLS}, errTransport},
	} {
		t.Run(name, func(t *testing.T) {
			got := new(streamSink)
			tc.camera.Media = make([]testsend.Media, 1)
			if play := pullCamera(t, tc.entry, tc.camera, got, sent.video); tc.want == nil {
				background(t, play)
				got.expect(t, sent)
			} else if err := play(); err == nil || !strings.Contains(err.Error(), tc.want.Error()) {
				t.Errorf("%v, want %v", err, tc.want)
			}
		})
	}
	for _, entry := range []string{"cam?fingerprint==rtsps://h/", "cam?fingerprint=" + strings.Repeat("00", 32) + "=rtsp://h/", "cam?transport=udp=rtsps://h/", "cam?transport=x=rtsp://h/"} {
		if _, err := parseSource(entry); err == nil {
			t.Errorf("%s is accepted", entry)
		}
	}
}

// TestDigest has the example of RFC 7616, section 3.9.1.
func TestDigest(t *testing.T) {
	for algorithm, want := range map[string]string{"MD5": "8ca523f5e9506fed4657c9700eebdbec", "SHA-256": "753927fa0e85d155564e2e272a28d1802ca10daf4496794697cf8db5856cb6c1"} {
		d := digest{user: url.UserPassword("Mufasa", "Circle of Life")}
		d.hear(&base.Response{StatusCode: base.StatusUnauthorized, Header: base.Header{"WWW-Authenticate": {
			`Digest realm="http-auth@example.org", qop="auth, auth-int", nonce="7ypf/xlj9XXwfDPEoM4URrv/xwf94BcCAzFZH4GiTo0v", algorithm=` + algorithm,
		}}})
		if got := d.answer("GET", "/dir/index.html", "f2/wE4q74E6zIJEtWaHKaf5wv/H5QzzpXusqGemxURZJ"); !strings.Contains(got, want) {
			t.Errorf("%s, want the response %s", got, want)
		}
	}
}
