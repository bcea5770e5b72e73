package interop

import (
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/web"
)

// publisherPage embeds our publisher as its README says, and returns the page's address. The attributes are those of its query.
func publisherPage(t *testing.T) string {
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

// TestPublisher publishes Chromium's fake camera with our element, over both transports, and plays it with our player.
func TestPublisher(t *testing.T) {
	t.Parallel()
	b, site := startBrowser(t), publisherPage(t)
	r := startRelay(t, relayConfig{})
	for _, transport := range []string{"WebTransport", "WebSocket"} {
		t.Run(transport, func(t *testing.T) {
			name := unique("page") + ".hang"
			attributes := url.Values{"src": {r.url("https") + name}, "certificate": {r.fingerprint}, "source": {"camera"}, "height": {"360"}}
			if transport == "WebSocket" {
				attributes.Set("src", r.url("http")+name) // browsers have no WebTransport there
			}
			p := b.openURL(t, "publisher", site+"/?"+attributes.Encode())
			p.become(t, publisher+`.stats.transport === "`+transport+`"`)
			r.awaitAnnounced(t, name)
			plays(t, b, r, name)
			var stats struct {
				Pictures, Dropped int
				Sound             bool
			}
			p.evaluate(t, publisher+".stats", &stats)
			t.Logf("%+v", stats)
			p.screenshot(t, "publisher")
			p.evaluate(t, publisher+".stop()", nil)
			eventually(t, "the broadcast is gone", func() error {
				if list, err := r.get("/announced"); err != nil || strings.Contains(list, name) {
					return fmt.Errorf("%w: %q, %w", errNotYet, list, err)
				}
				return nil
			})
		})
	}
}

// TestPublisherForOthers: @moq/watch plays what our element publishes, and moq export records it.
func TestPublisherForOthers(t *testing.T) {
	t.Parallel()
	b, r, name := startBrowser(t), startRelay(t, relayConfig{}), unique("page")+".hang"
	attributes := url.Values{"src": {r.url("https") + name}, "certificate": {r.fingerprint}, "source": {"camera"}, "height": {"360"}}
	b.openURL(t, "publisher", publisherPage(t)+"/?"+attributes.Encode())
	r.awaitAnnounced(t, name)
	expectPictures(t, b.open(t, "watch", map[string]string{"url": r.url("http"), "name": name, "transport": "webtransport"}))
	export(t, r, name)
}

// TestPublisherRefused: a page that may not publish a name says so, never that it is live, and releases the camera.
func TestPublisherRefused(t *testing.T) {
	t.Parallel()
	b, site := startBrowser(t), publisherPage(t)
	r := startRelay(t, relayConfig{public: "open/**"})
	for _, scheme := range []string{"https", "http"} {
		attributes := url.Values{"src": {r.url(scheme) + "closed/cam.hang"}, "certificate": {r.fingerprint}, "height": {"180"}}
		p := b.openURL(t, "publisher", site+"/?"+attributes.Encode())
		p.evaluate(t, `(() => {
			const devices = navigator.mediaDevices, ask = devices.getUserMedia.bind(devices);
			devices.getUserMedia = async (wanted) => window.camera = await ask(wanted);
			`+publisher+`.addEventListener("live", () => { window.live = true; });
			`+publisher+`.publish("camera");
		})()`, nil)
		p.become(t, publisher+`.shadowRoot.getElementById("state").textContent.includes("not allowed") && !window.live && !camera.active`)

		var active bool
		p.evaluate(t, `Promise.all([`+publisher+`.publish("camera"), `+publisher+`.stop()]).then(() => camera.active)`, &active)
		if active {
			t.Error("the camera stays on after a stop during the request for permission")
		}
	}
}

const publisher = `document.querySelector("moq-publisher")`

// plays demands that our player shows a broadcast, with sound: the fake microphone beeps once a second.
func plays(t *testing.T, b *browser, r *relay, name string) {
	t.Helper()
	p := b.open(t, "film", map[string]string{"src": r.url("https") + name, "certificate": r.fingerprint})
	p.wait(t, "window.film && window.film().frames > 30 && window.film().pictures > 20 && window.film().sounding > 0", nil)
	var got shown
	p.evaluate(t, "window.film()", &got)
	t.Logf("%+v", got)
}

// export lets moq write a broadcast to a file, and ffmpeg judge that.
func export(t *testing.T, r *relay, name string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "out.mp4")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	cmd := moq(t, r, "moqt", "", name, "export", "fmp4")
	cmd.Stdout = file
	p := start(t, "export", cmd)
	eventually(t, "moq export writes pictures and sound", func() error {
		m, err := probe(t, path)
		if err == nil && (m.packets["video"] < 60 || m.packets["audio"] < 60) {
			err = fmt.Errorf("%w: %v", errNotYet, m.packets)
		}
		return err
	})
	p.stop()
	m, err := probe(t, path)
	if err != nil || m.video != "h264" || m.audio != "opus" || m.width < 320 || m.channels != 2 {
		t.Errorf("moq export wrote %+v, %v", m, err)
	}
	if out, err := exec.CommandContext(t.Context(), tool(t, "ffmpeg"), "-v", "error", "-i", path, "-f", "null", "-").CombinedOutput(); err != nil {
		t.Errorf("ffmpeg: %v\n%s", err, out)
	}
}
