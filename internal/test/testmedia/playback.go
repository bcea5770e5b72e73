package testmedia

import (
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/web"
)

// PlayerState is what the page film.js says.
type PlayerState struct {
	Latency, Behind                   float64
	Frames, Pictures, Sounding, Quiet int
	Playing, Sound                    bool
	Relay, State                      string
}

// Formats are the ways in which a broadcast gets from ffmpeg into the player.
var Formats = []struct {
	Name    string
	Options []string // for [LiveSource]
	Without string   // what the page film.js takes away from the browser
}{
	{"MP4", []string{"-f", "mp4", "-movflags", "empty_moov+default_base_moof", "-frag_duration", "1"}, ""},
	{"MPEG-TS", []string{"-f", "mpegts"}, ""},
	{"a browser without WebCodecs", []string{"-f", "mpegts"}, "VideoDecoder,AudioDecoder"},
}

// ExpectPlayback demands that our player shows a broadcast, with sound: the fake microphone beeps once a second.
func ExpectPlayback(t *testing.T, b *testbrowser.Browser, r *testrelay.Relay, name string) {
	t.Helper()
	p := b.Open(t, "film", map[string]string{"src": r.URL("https") + name, "certificate": r.Fingerprint})
	p.Wait(t, "window.film && window.film().frames > 30 && window.film().pictures > 20 && window.film().sounding > 0", nil)
	var got PlayerState
	p.Evaluate(t, "window.film()", &got)
	t.Logf("%+v", got)
}

// tapDecoders notes in window.decoded the timestamps, in seconds, of what any player gives to WebCodecs. It runs in the page, then
// in its workers.
const tapDecoders = `{
	const channel = globalThis.tap = new BroadcastChannel("decoded"), inPage = "window" in globalThis;
	const note = ([kind, at]) => inPage ? window.decoded[kind].push(at) : channel.postMessage([kind, at]);
	if (inPage) {
		window.decoded = { video: [], audio: [] };
		channel.onmessage = ({ data }) => note(data);
	}
	for (const [kind, { prototype }] of [["video", VideoDecoder], ["audio", AudioDecoder]]) {
		const { decode } = prototype;
		prototype.decode = function (chunk) {
			note([kind, chunk.timestamp / 1e6]);
			return decode.call(this, chunk);
		};
	}
}
true`

var (
	consoleError = regexp.MustCompile("(?m)^(error|uncaught): .*")
	// A player whose WebTransport handshake takes half a second also tries wss, and then ws. A test's relay serves no wss, and Chromium
	// logs that attempt as an error, which no script can prevent.
	refusedWSS = regexp.MustCompile(`(?m)^error: WebSocket connection to 'wss://127\.0\.0\.1:.*net::ERR_SSL_PROTOCOL_ERROR$`)
)

// firstError returns the first line of a page's console that shows a fault; "" = none.
func firstError(console string) string {
	return consoleError.FindString(refusedWSS.ReplaceAllString(console, ""))
}

// ExpectComplete demands that each page decodes 95 % of the video and the audio of 10 s of encodedFilm, without an error in its
// console. The first second, in which players catch up, does not count.
func ExpectComplete(t *testing.T, pages map[string]testbrowser.Page) {
	t.Helper()
	for _, p := range pages {
		p.Evaluate(t, tapDecoders, nil)
		p.EvaluateInWorkers(t, tapDecoders)
	}
	for name, p := range pages {
		for kind, rate := range map[string]float64{"video": 30, "audio": 48000.0 / 1024} {
			times := "window.decoded." + kind
			p.Wait(t, fmt.Sprintf("%s.at(-1) - %[1]s[0] > 11.2", times), nil)
			var n float64
			p.Evaluate(t, fmt.Sprintf("new Set(%s.filter((at) => Math.abs(at - %[1]s[0] - 6) < 5)).size", times), &n)
			t.Logf("%s: %.0f %% of the %s", name, 10*n/rate, kind)
			if n < 0.95*10*rate {
				t.Errorf("%s: too little %s", name, kind)
			}
		}
		if found := firstError(p.Console(t)); found != "" {
			t.Errorf("%s: %s", name, found)
		}
	}
}

// PublisherPage embeds our publisher as its README says, and returns the page's address. The attributes are those of its query.
func PublisherPage(t *testing.T) string {
	t.Helper()
	mux := http.NewServeMux()
	mux.Handle("GET /moqmesh/", http.StripPrefix("/moqmesh/", http.FileServerFS(web.Files)))
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, req *http.Request) {
		var attributes strings.Builder
		for name := range req.URL.Query() {
			fmt.Fprintf(&attributes, " %s=\"%s\"", name, html.EscapeString(req.URL.Query().Get(name)))
		}
		fmt.Fprintf(w, "<!doctype html><script type=module src=moqmesh/moq-publisher.js></script>\n<moq-publisher%s></moq-publisher>", attributes.String())
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}
