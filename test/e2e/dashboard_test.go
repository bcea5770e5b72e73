//go:build e2e

package e2e

import (
	"context"
	"flag"
	"fmt"
	"hash/crc32"
	"image"
	"image/color"
	"image/jpeg"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// Names that would break a page, if they were not text or did not wrap.
const (
	hostileName = `<img src=x onerror=alert(1)>"'&{{.}}`
	longName    = "AVeryLongNameWithoutAnyPlaceToBreakItAVeryLongNameWithoutAnyPlaceToBreakItAVeryLongNameWithoutAnyPlaceToBreakIt"
)

// reportedFleet is a real control API, to which the test reports in the name of relays and services.
type reportedFleet struct {
	t          *testing.T
	addr       string
	scope, key string
	streams    []reportedStream
	sessions   []string // ids of tokens
}

type reportedStream struct{ id, name string }

func (f *reportedFleet) post(ctx context.Context, path, key string, body, answer any) error {
	api := controlapi.Client{Base: &url.URL{Scheme: "http", Host: f.addr}, Key: key}
	_, err := api.Change(ctx, http.MethodPost, path, body, answer)
	return err
}

func (f *reportedFleet) must(path, key string, body any) (made struct {
	Scope, Key, ID string
	TokenID        string `json:"token_id"`
},
) {
	f.t.Helper()
	if err := f.post(f.t.Context(), path, key, body, &made); err != nil {
		f.t.Fatalf("%s: %v", path, err)
	}
	return made
}

// addStreams creates an account with live streams.
func (f *reportedFleet) addStreams(count int) {
	account := f.must("/v1/accounts", pagesKey, controlapi.Fields{"name": "Studio Nord " + hostileName})
	f.scope, f.key = account.Scope, account.Key
	for n := range count {
		name := fmt.Sprintf("stage/cam-%d", n)
		if odd := []string{"keynote", hostileName, longName}; n < len(odd) {
			name = odd[n]
		}
		id := f.must("/v1/streams", f.key, controlapi.Fields{"namespace": name, "public": n%2 == 1}).ID
		f.streams = append(f.streams, reportedStream{id, name})
		f.sessions = append(f.sessions, f.must("/v1/tokens/publisher", f.key, controlapi.Fields{"stream": id}).TokenID)
	}
}

// samples returns those of some intervals before now. shape changes the one that ended so many intervals ago.
func samples(now time.Time, intervals int, shape func(ago int, s *evidence.Sample)) (all []evidence.Sample) {
	series := evidence.Series{Observer: evidence.Ingest}
	for ago := intervals - 1; ago >= 0; ago-- {
		to := now.Add(-time.Duration(ago) * evidence.Interval)
		s := evidence.Sample{From: to.Add(-evidence.Interval).UnixMilli(), To: to.UnixMilli(), Frames: 150, Bytes: 2_500_000 + int64(ago/12*7919%9)*50_000}
		s.Packets, s.RTTMs, s.MinRTTMs = 2000, 40+int64(ago/12%7), 35
		shape(ago, &s)
		series.Add(s)
	}
	series.Compact(evidence.MaxSamples)
	return series.Samples
}

// ingestSeries returns what an ingest has measured of the stream n. The first three keep freezing.
func (f *reportedFleet) ingestSeries(now time.Time, n, intervals int) evidence.Series {
	encoder := &evidence.Encoder{
		Protocol: "srt", KeyIntervalS: 12,
		Tracks:   []evidence.EncoderTrack{{Kind: "video", Codec: "avc1.640028", Width: 1920, Height: 1080, FrameRate: 30}, {Kind: "audio", Codec: "mp4a.40.2", SampleRate: 48000, Channels: 2}},
		Warnings: []evidence.EncoderWarning{{Kind: "key_interval", Reason: "key frames are 12 s apart " + f.streams[n].name, Advice: "set the key frame interval to 2 s", Count: 4}},
	}
	return evidence.Series{
		ID: "ingest-" + f.streams[n].id, Observer: evidence.Ingest, Path: f.scope + "/" + f.streams[n].name, Transport: "srt", SeesNetwork: true, Encoder: encoder,
		Samples: samples(now, intervals, func(_ int, s *evidence.Sample) {
			if n < 3 {
				s.StalledMs, s.Frames, s.Bytes = 3000, 60, s.Bytes/3
			}
		}),
	}
}

// addViewers gives the first stream viewers, of whom one has a bad connection.
func (f *reportedFleet) addViewers(now time.Time) (all []evidence.Series) {
	for n := range 20 {
		subject := fmt.Sprint("viewer-", n)
		if odd := []string{"ann", hostileName, longName}; n < len(odd) {
			subject = odd[n]
		}
		token := f.must("/v1/tokens/viewer", f.key, controlapi.Fields{"stream": f.streams[0].id, "subject": subject}).TokenID
		f.sessions = append(f.sessions, token)
		all = append(all, evidence.Series{
			ID: "session-" + token, Observer: evidence.Session, Hop: "1", Token: token, Subject: subject, Transport: "webtransport", SeesNetwork: true, Ended: true,
			Samples: samples(now.Add(-time.Duration(n+60)*time.Second), 120, func(ago int, s *evidence.Sample) {
				if n == 0 && ago/4 == 10 {
					s.StalledMs, s.LostPackets, s.WaitedMs, s.DroppedGroups, s.RTTMs = 3500, 1000, 3500, 1, 600
				}
			}),
		})
	}
	return all
}

// report sends heartbeats, the reports of services and evidence, until the test ends.
func (f *reportedFleet) report() {
	thumbnails := httptest.NewServer(http.HandlerFunc(serveColour))
	f.t.Cleanup(thumbnails.Close)
	began := time.Now()
	series := f.addViewers(began)
	health := condition.Report{Disks: []condition.Disk{{Key: "usage", Free: 13 << 30, Size: 40 << 30}}, CertificateEnd: began.AddDate(0, 2, 0)}
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	f.t.Cleanup(func() {
		stop()
		running.Wait()
	})
	send := func(path string, body any) {
		if err := f.post(ctx, path, pagesKey, body, nil); err != nil && ctx.Err() == nil {
			f.t.Errorf("%s: %v", path, err)
		}
	}
	running.Go(func() {
		seq, measured := uint64(0), began
		for now := range timing.Ticks(ctx, time.Second) {
			seq++
			send("/v1/fleet/heartbeat", heartbeat.Beat{Node: "origin", Seq: seq, RelayOK: true, Live: &heartbeat.Live{Added: f.sessions}, Health: health})
			send("/v1/fleet/services/hls/report", apitypes.ServiceReport{Kind: apitypes.HLSService, URLs: []string{thumbnails.URL}})
			send("/v1/fleet/services/worker/report", apitypes.ServiceReport{Kind: apitypes.TranscodeService})
			intervals := int(now.Sub(measured) / evidence.Interval)
			if intervals == 0 {
				continue
			}
			measured = measured.Add(time.Duration(intervals) * evidence.Interval)
			for n := range f.streams {
				series = append(series, f.ingestSeries(measured, n, intervals))
			}
			send("/v1/fleet/evidence?node=origin", evidence.Report{Series: series})
			series = nil
		}
	})
}

// serveColour answers with a thumbnail in a colour of its own.
func serveColour(w http.ResponseWriter, r *http.Request) {
	_, name, _ := strings.Cut(r.URL.Path, "/tn_")
	hash, frame := crc32.ChecksumIEEE([]byte(name)), image.NewRGBA(image.Rect(0, 0, 160, 90))
	for i := range 160 * 90 {
		frame.Set(i%160, i/160, color.RGBA{byte(hash)/2 + byte(i/160), byte(hash>>8)/2 + byte(i%160/2), byte(hash>>16) / 2, 255})
	}
	_ = jpeg.Encode(w, frame, nil) // the browser may have left
}

// inspect checks that a page fits a phone and a desktop, and that the browser has no complaint about it.
func inspect(t *testing.T, p testbrowser.Page, name string) {
	t.Helper()
	if testtool.Long || savesArtifacts() {
		lookAt(t, p, name)
	}
	for _, width := range []int64{360, 1280} {
		p.Emulate(t, "light", width)
		fits(t, p, name, width)
	}
	if log := p.Console(t); strings.Contains(log, "uncaught") || strings.Contains(log, "error") {
		t.Errorf("%s: %s", name, log)
	}
}

func savesArtifacts() bool { return flag.Lookup("test.artifacts").Value.String() == "true" }

// TestDashboard looks at the pages of streams without any, and with 1,000 that are live.
func TestDashboard(t *testing.T) {
	t.Parallel()
	b, f := testbrowser.Shared(t), &reportedFleet{t: t, addr: startPagesAPI(t)}
	open := func(key, path string) testbrowser.Page { return b.OpenURL(t, "page", "http://:"+key+"@"+f.addr+path) }
	const complete = `document.readyState === "complete" && `
	p := open(pagesKey, "/operator#relay-edge")
	p.Become(t, complete+`document.querySelector(":target")?.id === "relay-edge"`)
	p.Click(t, `nav a[href$="operator"]`)
	p.Become(t, complete+`document.getElementById("empty") !== null`)
	inspect(t, p, "empty")
	f.addStreams(1000)
	f.report()

	p.Become(t, `document.querySelector("#totals")?.innerText.includes("1,000 of 1,000") && document.querySelectorAll("[data-fault]").length === 3`)
	p.Become(t, `document.querySelector("#cards li")?.id === "`+f.streams[0].id+`" && document.querySelector("#cards img")?.naturalWidth > 0`)
	p.Become(t, `document.getElementById("attention")?.innerText.includes("edge is down")`)
	inspect(t, p, "live")
	p.Click(t, "#new")
	p.Become(t, complete+`document.querySelectorAll("#rows tbody tr").length === 50`)
	inspect(t, p, "streams")
	p.Evaluate(t, `document.getElementById("namespace").value = "`+longName+`"`, nil)
	p.Click(t, "#create")
	p.Become(t, complete+`document.getElementById("refusal")?.innerText.includes("already has a stream named") === true`)
	p.Emulate(t, "light", 360)
	fits(t, p, "taken", 360)
	p.Screenshot(t, "taken")

	p = open(pagesKey, "/operator/streams?id="+f.streams[0].id)
	p.Become(t, `document.querySelector("#last-now").innerText.includes("Fault: encoder") && document.querySelector("#last-7d").innerText.includes("Fault")`)
	p.Become(t, `document.querySelector("#encoder").innerText.includes("H.264, 1920×1080, 30 fps")`)
	p.Evaluate(t, `document.querySelector("#plot-frames .readings").focus()`, nil)
	p.Press(t, "ArrowRight")
	expect(t, p, `[getComputedStyle(document.activeElement.firstElementChild).opacity, document.activeElement.querySelector("b").innerText.endsWith(" fps")]`, "1,true")
	inspect(t, p, "stream")

	// What is typed or selected outlasts an update that adds and removes things around it.
	p.Click(t, "#set-public")
	p.Evaluate(t, `document.getElementById("share").before(Object.assign(document.createElement("p"), { id: "gone" }), "text");
		document.getElementById("health").remove(); document.querySelector("#settings h2").remove(); document.getElementById("set-seats").value = "12";
		getSelection().selectAllChildren(document.getElementById("stream-title"))`, nil)
	p.Become(t, `document.getElementById("health") !== null && !document.getElementById("gone")`)
	expect(t, p, `[document.getElementById("set-public").checked, document.getElementById("set-seats").value, getSelection()]`, "true,12,keynote")

	p.Click(t, "#faulty")
	p.Click(t, "#find button")
	p.Become(t, complete+`document.querySelectorAll("#viewer-rows tbody tr").length === 1`)
	p.Click(t, "#viewer-rows a")
	p.Become(t, complete+`document.getElementById("answer")?.dataset.place === "viewer_connection"`)
	inspect(t, p, "viewer")

	for name, path := range map[string]string{
		"hostile": "/operator/streams?id=" + f.streams[1].id, "long": "/operator/streams?id=" + f.streams[2].id,
		"relays": "/operator/relays", "no-viewer": "/operator/viewer?id=" + f.streams[0].id + "&subject=x" + longName,
		"long-viewer": "/operator/viewer?id=" + f.streams[0].id + "&subject=" + longName,
	} {
		inspect(t, open(pagesKey, path), name)
	}
	p = open(f.key, "/account")
	inspect(t, p, "account")
	p.Click(t, "#cards a")
	p.Become(t, complete+`document.getElementById("answer")?.dataset.verdict === "fault"`)
	expect(t, p, textOf+`.includes("origin")`, "false") // the id of the relay
	inspect(t, p, "account-stream")
}
