//go:build interop

package interop

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// smallShow has ffmpeg send a picture that four pages can show on a busy machine.
const smallShow = "-loglevel error -re -f lavfi -i testsrc2=size=160x90:rate=10 -re -f lavfi -i sine=sample_rate=48000 " +
	"-c:v libx264 -preset ultrafast -tune zerolatency -crf 10 -g 10 -pix_fmt yuv420p -c:a aac -b:a 32k -f flv"

// show is a public stream on one server, whose viewers each have a line of their own.
type show struct {
	*testfleet.Fleet
	stream  apitypes.Stream
	encoder *testproc.Process
	browser *testbrowser.Browser
}

func startShow(t *testing.T) *show {
	s := &show{browser: testbrowser.Shared(t), Fleet: testfleet.New(t, testfleet.Options{})}
	id := s.StartWithStream(t, controlapi.Fields{"public": true}).ID
	s.StartServices(t, s.Ingest, s.HLS)
	key := s.Call(t, http.MethodPost, "/v1/streams/"+id+"/keys", s.Account, "")["key"].(string)
	s.encoder = testproc.Start(t, "encoder", exec.Command(testproc.Tool(t, "ffmpeg"), append(strings.Fields(smallShow), "rtmp://"+s.Ingest.Addr+"/live/"+key)...))
	s.Must(t, http.MethodGet, "/v1/streams/"+id, s.Account, nil, &s.stream)
	testfleet.Await(t, s.stream.HLS, "#EXTM3U")
	return s
}

// watcher is a page that plays the show.
type watcher struct {
	testbrowser.Page
	subject  string
	quic     *udpproxy.Proxy // nil for HLS
	relay    string          // the address that quic leads to
	cutUntil atomic.Int64    // in Unix milliseconds

	mu      sync.Mutex
	reports []string // the bodies that it has posted
}

// cut interrupts the viewer's line, both for media and for reports, for five seconds longer than its buffer lasts.
func (w *watcher) cut(t *testing.T) {
	var ahead float64
	w.Evaluate(t, `(({ buffered, currentTime }) => buffered.length && buffered.end(buffered.length - 1) - currentTime)(document.querySelector("video, moq-player"))`, &ahead)
	d := time.Duration((5 + ahead) * float64(time.Second))
	w.cutUntil.Store(time.Now().Add(d).UnixMilli())
	if w.quic != nil {
		w.quic.Cut(d)
	}
}

// through returns a URL as it is reached over the viewer's line. While that is cut, requests hang.
func (w *watcher) through(t *testing.T, address string) string {
	target, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: target.Scheme, Host: target.Host})
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	proxy.ModifyResponse = w.keepOnLine
	server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Content-Type") == "application/cmcd" {
			w.keep(r)
		}
		time.Sleep(time.Until(time.UnixMilli(w.cutUntil.Load())))
		proxy.ServeHTTP(rw, r)
	}))
	t.Cleanup(server.Close)
	return server.URL + target.RequestURI()
}

// keepOnLine puts the viewer's line into the descriptors that the API sends. A player would otherwise escape from it.
func (w *watcher) keepOnLine(r *http.Response) error {
	if w.quic == nil || !strings.Contains(r.Header.Get("Content-Type"), "json") {
		return nil
	}
	body, err := io.ReadAll(r.Body)
	if err := errors.Join(err, r.Body.Close()); err != nil {
		return err
	}
	r.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(body, []byte(w.relay), []byte(w.quic.Addr()))))
	r.Header.Del("Content-Length")
	return nil
}

func (w *watcher) keep(r *http.Request) {
	body, _ := io.ReadAll(r.Body) // the API refuses one that is cut short
	r.Body = io.NopCloser(bytes.NewReader(body))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reports = append(w.reports, string(body))
}

func (w *watcher) posted() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.reports)
}

// expectValid has the SVTA's library check what the viewer has posted.
func (w *watcher) expectValid(t *testing.T) {
	t.Helper()
	bodies, err := json.Marshal(w.posted())
	if err != nil {
		t.Fatal(err)
	}
	check := testbrowser.Node(t, testbrowser.PeersDir, "cmcd.mjs")
	check.Stdin = bytes.NewReader(bodies)
	testproc.Run(t, "the validator of CMCD", check)
}

func (s *show) seat(t *testing.T, subject string) map[string]any {
	return s.Call(t, http.MethodPost, "/v1/tokens/viewer", s.Account, fmt.Sprintf(`{"stream":%q,"subject":%q}`, s.stream.ID, subject))
}

// inPlayer watches in <moq-player>, with the engine "codecs", "mse" or "hls".
func (s *show) inPlayer(t *testing.T, subject, engine string) *watcher {
	line, err := udpproxy.Listen(udpproxy.Config{Server: s.Origin.Addr})
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = line.Run(t.Context()) }) // until the test ends
	w := &watcher{subject: subject, quic: line, relay: s.Origin.Addr}
	descriptor, err := json.Marshal(s.seat(t, subject))
	if err != nil {
		t.Fatal(err)
	}
	playlist := ""
	if engine == "hls" {
		playlist = w.through(t, s.stream.HLS)
	}
	w.Page = s.browser.Open(t, "seated", map[string]string{
		"hls": playlist,
		"api": w.through(t, s.API+"/"), "engine": engine, "descriptor": strings.ReplaceAll(string(descriptor), s.Origin.Addr, line.Addr()),
	})
	w.Wait(t, "window.player?.stats.frames > 10", nil)
	return w
}

// inHLSJS watches without a token.
func (s *show) inHLSJS(t *testing.T, sid string) *watcher {
	w := &watcher{subject: "vw_public_sid_" + sid}
	w.Page = s.browser.Open(t, "hlsjs", map[string]string{"url": w.through(t, s.stream.HLS), "reports": w.through(t, s.stream.Reports), "sid": sid})
	awaitHLS(t, w.Page, "s.frames > 10")
	return w
}

// inShaka watches with a token in the address for reports.
func (s *show) inShaka(t *testing.T, subject string) *watcher {
	w := &watcher{subject: subject}
	reports := s.seat(t, subject)["reports"].(string)
	w.Page = s.browser.Open(t, "shakahls", map[string]string{"url": w.through(t, s.stream.HLS), "reports": w.through(t, reports)})
	awaitHLS(t, w.Page, "s.frames > 10")
	return w
}

// await waits until the answer about a viewer's own reports since a moment satisfies a condition.
func (s *show) await(t *testing.T, w *watcher, since func() time.Time, holds func(apitypes.ViewerDiagnosis) bool) {
	t.Helper()
	defer func() { t.Logf("%s has posted:\n%s", w.subject, strings.Join(w.posted(), "\n")) }()
	testproc.EventuallyWithin(t, time.Minute, "the answer about "+w.subject, func() error {
		query := url.Values{"subject": {w.subject}, "from": {since().UTC().Format(time.RFC3339)}}
		var d apitypes.ViewerDiagnosis
		if err := s.Ask(http.MethodGet, "/v1/streams/"+s.stream.ID+"/viewers/diagnosis?"+query.Encode(), s.Account, nil, &d); err != nil {
			return err
		}
		if !d.Viewer.Reports || !holds(d) {
			return fmt.Errorf("%+v", d)
		}
		t.Logf("%s: %s %+v %+v", w.subject, d.Summary, d.Findings, d.Viewer)
		return nil
	})
}

// awaitAll waits for several viewers at once, each in a subtest.
func (s *show) awaitAll(t *testing.T, watchers []*watcher, since func() time.Time, holds func(apitypes.ViewerDiagnosis) bool) {
	var waiting sync.WaitGroup
	for _, w := range watchers {
		waiting.Go(func() { t.Run(w.subject, func(t *testing.T) { s.await(t, w, since, holds) }) })
	}
	waiting.Wait()
}

// expectGood waits for a good answer. A busy machine can really freeze a page, so outside the long form the last seconds suffice.
func (s *show) expectGood(t *testing.T, began time.Time, watchers ...*watcher) {
	t.Helper()
	since := func() time.Time {
		if testtool.Long {
			return began
		}
		return time.Now().Add(-20 * time.Second)
	}
	s.awaitAll(t, watchers, since, func(d apitypes.ViewerDiagnosis) bool {
		return d.Verdict == apitypes.VerdictGood && d.Viewer.StartupMs > 0 && d.Viewer.WatchedS >= 4
	})
}

// expectFault waits for a freeze at a place. In the long form that has to be the answer, not just one of its findings.
func (s *show) expectFault(t *testing.T, began time.Time, place apitypes.Place, watchers ...*watcher) {
	t.Helper()
	s.awaitAll(t, watchers, func() time.Time { return began }, func(d apitypes.ViewerDiagnosis) bool {
		reported := d.Viewer.StalledS >= 2 || place == apitypes.PlaceDevice && d.Viewer.DroppedFrames > 0
		found := slices.ContainsFunc(d.Findings, func(f apitypes.Finding) bool { return f.Place == place && f.ImpairedS >= 2 })
		return reported && found && (d.Place == place || !testtool.Long)
	})
}

// TestPlayersReport: <moq-player>, hls.js and Shaka Player tell the API what they show, and it names the place of a fault.
//
// It is not parallel, because its pages play in real time.
func TestPlayersReport(t *testing.T) {
	s, began := startShow(t), time.Now()
	shaka, hlsjs := s.inShaka(t, "sam"), s.inHLSJS(t, "hal")
	codecs, mse := s.inPlayer(t, "cleo", "codecs"), s.inPlayer(t, "max", "mse")
	s.expectGood(t, began, shaka, hlsjs, codecs, mse)

	began = time.Now()
	hlsjs.cut(t)
	mse.cut(t)
	codecs.Evaluate(t, "window.blocked = true", nil)
	s.expectFault(t, began, apitypes.PlaceDevice, codecs) // while its audio plays, and the freeze goes on
	s.expectFault(t, began, apitypes.PlaceConnection, hlsjs, mse)

	mse.Evaluate(t, `location.href = "about:blank"`, nil)
	testproc.Eventually(t, "the report of a page that goes", func() error {
		if !strings.Contains(strings.Join(mse.posted(), "\n"), "sta=q") {
			return testproc.ErrNotYet
		}
		return nil
	})
	codecs.expectValid(t)
	mse.expectValid(t)
}

// TestPlayersReportMore has the other faults, each with new viewers, and what must not count as one.
func TestPlayersReportMore(t *testing.T) {
	testtool.LongOnly(t)
	s := startShow(t)
	for _, engine := range []string{"codecs", "mse"} {
		t.Run("pause and hide in "+engine, func(t *testing.T) {
			began, w := time.Now(), s.inPlayer(t, t.Name(), engine)
			plays := func() {
				w.Evaluate(t, "window.seen = player.stats.frames", nil)
				w.Wait(t, "player.stats.frames > seen + 35", nil)
			}
			w.Evaluate(t, "player.pause(), new Promise((wake) => setTimeout(wake, 3000)).then(() => player.play())", nil)
			plays()
			w.Hide(t, true)
			w.Evaluate(t, "new Promise((wake) => setTimeout(wake, 3000))", nil)
			w.Hide(t, false)
			plays()
			w.Evaluate(t, "player.remove()", nil)
			s.await(t, w, func() time.Time { return began }, func(d apitypes.ViewerDiagnosis) bool {
				return d.Verdict == apitypes.VerdictGood && d.Viewer.WatchedS >= 6 && d.Viewer.LastSeen.Sub(began) > 11*time.Second
			})
		})
		t.Run("a narrow line in "+engine, func(t *testing.T) {
			w, began := s.inPlayer(t, t.Name(), engine), time.Now()
			w.quic.Reshape(netpath.Shape{Delay: 20 * time.Millisecond, Rate: 80_000 / 8, Queue: 15_000})
			s.expectFault(t, began, apitypes.PlaceConnection, w)
		})
		t.Run("a slow processor in "+engine, func(t *testing.T) {
			w, began := s.inPlayer(t, t.Name(), engine), time.Now()
			w.Throttle(t, 100)
			defer w.Throttle(t, 1)
			s.expectFault(t, began, apitypes.PlaceDevice, w)
		})
	}
	t.Run("the browser's own HLS", func(t *testing.T) {
		began, w := time.Now(), s.inPlayer(t, "nat", "hls")
		s.expectGood(t, began, w)
		w.cut(t)
		s.expectFault(t, began, apitypes.PlaceConnection, w)
	})
	t.Run("a cut line", func(t *testing.T) {
		codecs, shaka, began := s.inPlayer(t, "cleo", "codecs"), s.inShaka(t, "sam"), time.Now()
		codecs.cut(t)
		shaka.cut(t)
		s.expectFault(t, began, apitypes.PlaceConnection, codecs, shaka)
	})
	t.Run("a stopped encoder", func(t *testing.T) {
		all := []*watcher{s.inPlayer(t, "carl", "codecs"), s.inPlayer(t, "mia", "mse"), s.inHLSJS(t, "hugo"), s.inShaka(t, "sue")}
		began := time.Now()
		s.encoder.Signal(syscall.SIGSTOP)
		resume := time.AfterFunc(8*time.Second, func() { s.encoder.Signal(syscall.SIGCONT) })
		defer resume.Stop()
		s.expectFault(t, began, apitypes.PlaceEncoder, all...)
	})
}

// TestPlayersOffTheAir: the end of a show is no fault, although hls.js stalls then, but an ingest that cuts the show short is.
func TestPlayersOffTheAir(t *testing.T) {
	testtool.LongOnly(t)
	t.Run("the encoder ends the show", func(t *testing.T) {
		s := startShow(t)
		w, began := s.inHLSJS(t, "hal"), time.Now()
		s.encoder.Process.Stop(syscall.SIGINT, testproc.Timeout)
		w.Wait(t, `document.querySelector("video").ended`, nil)
		s.await(t, w, func() time.Time { return began }, func(d apitypes.ViewerDiagnosis) bool {
			return d.Verdict == apitypes.VerdictGood && d.Viewer.StalledS >= 2
		})
	})
	t.Run("the ingest is stopped", func(t *testing.T) {
		s := startShow(t)
		all, began := []*watcher{s.inPlayer(t, "cleo", "codecs"), s.inHLSJS(t, "hal")}, time.Now()
		s.Ingest.Stop()
		s.awaitAll(t, all, func() time.Time { return began }, func(d apitypes.ViewerDiagnosis) bool {
			return d.Place == apitypes.PlaceRelay && strings.Contains(d.Summary, "shut down")
		})
	})
}
