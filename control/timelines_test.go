package control

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// reportShow has the archive "one" report a timeline of two runs, whose last frame came at a time. It returns the timeline's id.
func (i *instance) reportShow(broadcast, name string, last time.Time, open bool) string {
	report := apitypes.ArchiveReport{Epoch: "x", Now: now()}
	for n, run := range []string{name + "-primary", name + "-standby"} {
		first := last.Add(time.Duration(n-2) * time.Minute)
		summary := apitypes.RunSummary{ID: replay.RecordingID(broadcast, run), Broadcast: broadcast, Run: run, First: first, Last: last, Bytes: 100}
		part := apitypes.TimelinePart{Name: name, Open: open, First: first, Last: first.Add(time.Minute), PositionMs: int64(n) * 60_000, DurationMs: 60_000}
		report.Runs = append(report.Runs, apitypes.ReportedRun{RunSummary: summary, Started: now(), Timelines: []apitypes.TimelinePart{part}})
	}
	body, _ := json.Marshal(report)
	i.call("POST", "/v1/archives/one/report", testMeter, string(body)).want(200)
	return replay.TimelineID(broadcast, name)
}

func TestTimelinesBelongToTheirAccount(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	_, other := i.account()
	stream := i.stream(key, `{"namespace":"cam"}`)
	id := i.reportShow(scope+"/cam", "show", now(), false)
	i.reportRun(scope + "/door")
	i.reportArchiveAddress()
	for caller, want := range map[string]int{key: 2, testOperator: 2, other: 0} {
		if page := read[apitypes.TimelinePage](i.call("GET", "/v1/timelines?scope="+scope, caller, "").want(200)); len(page.Timelines) != want {
			t.Errorf("%+v, want %d", page, want)
		}
	}
	i.call("GET", "/v1/timelines", testOperator, "").wantCode(400, codeInvalid)
	i.call("GET", "/v1/recordings?timeline="+id+"&stream="+stream, key, "").wantCode(400, codeInvalid)
	for _, wrong := range []string{"tl_missing", "rc_a", stream, scope} {
		i.call("DELETE", "/v1/timelines/"+wrong, key, "").wantCode(404, codeNotFound)
	}
	got := read[apitypes.Timeline](i.call("GET", "/v1/timelines/"+id, key, "").want(200))
	runs := read[apitypes.RecordingPage](i.call("GET", "/v1/recordings?timeline="+id, key, "").want(200)).Recordings
	if got.Stream != stream || got.Duration != 120 || got.Runs != 2 || got.Bytes != 200 || len(runs) != 2 {
		t.Errorf("%+v with the runs %+v", got, runs)
	}
	for _, c := range []struct {
		method, path, body string
		status             int
	}{
		{"GET", "timelines?stream=" + stream, "", 200},
		{"GET", "recordings?timeline=" + id, "", 200},
		{"GET", "timelines/" + id, "", 200},
		{"POST", "timelines/" + id + "/clip", "", 200},
		{"PATCH", "timelines/" + id, `{"public":false}`, 204},
		{"DELETE", "timelines/" + id, "", 202},
	} {
		i.call(c.method, "/v1/"+c.path, other, c.body).wantCode(404, codeNotFound)
		i.call(c.method, "/v1/"+c.path, key, c.body).want(c.status)
	}
	i.call("POST", "/v1/timelines/"+id+"/clip", key, "").wantCode(404, codeNotFound)
	if trail := i.call("GET", "/v1/changes", testOperator, "").body; !strings.Contains(trail, scope+"/timelines/"+id) {
		t.Errorf("the audit trail lacks the deletion:\n%s", trail)
	}
}

func TestClipsOfTimelines(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	i.stream(key, `{"namespace":"cam"}`)
	last := time.UnixMilli(1_798_000_000_000).UTC()
	ended, waiting := i.reportShow(scope+"/cam", "ended", last, false), i.reportShow(scope+"/cam", "waiting", last, true)
	i.reportRun(scope + "/cam")
	i.call("POST", "/v1/timelines/"+ended+"/clip", key, "").wantCode(503, codeNotConfigured)
	i.reportArchiveAddress()
	i.reportService("hls", hlsServer)
	for body, want := range map[string]bool{"": true, `{"to":"5"}`: false} {
		playlist := read[apitypes.Clip](i.call("POST", "/v1/timelines/"+ended+"/clip", key, body).want(200)).HLS
		if strings.HasSuffix(playlist, "/cam/.rewind/~ended/index.m3u8") != want || !want && playlist != "" {
			t.Errorf("the playlist for %q is %q", body, playlist)
		}
	}
	for _, c := range []struct{ id, body, query, grant string }{
		{ended, "", "timeline=ended", "ended...timeline"},
		{ended, `{"from":"-30"}`, "from=-30&timeline=ended", "ended.e30000000..timeline"},
		{waiting, `{"from":"-30"}`, "from=1m30.002s&timeline=waiting&to=2m0.002s", "waiting.s90002000.s120002000.timeline"},
		{waiting, `{"from":"-1h"}`, "from=0s&timeline=waiting&to=2m0.002s", "waiting.s0.s120002000.timeline"},
		{waiting, "", "timeline=waiting&to=2m0.002s", "waiting..s120002000.timeline"},
		{"tl_a", `{"follow":true}`, "run=r1", "r1.hang"}, // its archive reports no timelines
	} {
		u, _ := url.Parse(read[apitypes.Clip](i.call("POST", "/v1/timelines/"+c.id+"/clip", key, c.body).want(200)).URL)
		query := u.Query()
		claims, _, err := i.s.docs.Snapshot().Verify(time.Now(), query.Get("jwt"))
		query.Del("jwt")
		asked, _ := url.QueryUnescape(query.Encode())
		if granted := strings.Join(claims.Subscribe.Strings(), " "); err != nil || asked != c.query || granted != "cam/.rewind/"+c.grant {
			t.Errorf("%+v: asks for %s, grants %s: %v", c, asked, granted, err)
		}
	}
}

func TestClipBeyondTheEndIsRefused(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	i.stream(key, `{"namespace":"cam"}`)
	show := "timelines/" + i.reportShow(scope+"/cam", "show", time.Date(2026, 12, 29, 18, 30, 0, 0, time.UTC), false)
	run := "recordings/" + replay.RecordingID(scope+"/cam", "show-standby")
	i.reportArchiveAddress()
	for _, c := range []struct{ of, from, refusal string }{
		{show, "119", ""}, {show, "-1h", ""}, {show, "2026-12-29T18:29:59Z", ""}, {run, "2026-12-29T18:29:59Z", ""},
		{show, "120", "before 2m0s"}, {show, "2026-12-29T18:31:00Z", "before 2026-12-29T18:30:00Z"}, {run, "2026-12-29T18:31:00Z", "before 2026-12-29T18:30:00Z"},
	} {
		got := i.call("POST", "/v1/"+c.of+"/clip", key, `{"from":"`+c.from+`"}`)
		if (got.status == 200) != (c.refusal == "") || !strings.Contains(got.body, c.refusal) {
			t.Errorf("%+v: %d %s", c, got.status, got.body)
		}
	}
}

func TestMediaThatNoTimelineHasIsOffered(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	i.stream(key, `{"namespace":"cam"}`)
	i.reportService("archive", apitypes.ServiceReport{Kind: apitypes.ArchiveService, Archive: "one", URLs: []string{"https://archive.example/"}})
	first := now().Add(-time.Hour)
	run := apitypes.ReportedRun{
		RunSummary: apitypes.RunSummary{ID: "rc_a", Broadcast: scope + "/cam", Run: "a", First: first, Last: first.Add(37 * time.Second), Bytes: 100}, Started: now(),
		Timelines: []apitypes.TimelinePart{{Name: "show", First: first, Last: first.Add(30 * time.Second), DurationMs: 30_000, LeftOutMs: 7250}},
	}
	report, _ := json.Marshal(apitypes.ArchiveReport{Epoch: "x", Now: now(), Runs: []apitypes.ReportedRun{run}})
	i.call("POST", "/v1/archives/one/report", testMeter, string(report)).want(200)

	id := replay.TimelineID(scope+"/cam", "show")
	if runs := read[apitypes.RecordingPage](i.call("GET", "/v1/recordings?timeline="+id, key, "").want(200)).Recordings; len(runs) != 1 || runs[0].LeftOut != 7.25 {
		t.Errorf("runs: %+v", runs)
	}
	for form, want := range map[string]string{"item=" + id: `name="from" value="-7.250"`, "item=rc_a&from=-7.250": "off_air=1"} {
		if page := i.submit(testOperator, "same-origin", "recording", form).want(200).body; !strings.Contains(page, want) {
			t.Errorf("the page for %s lacks %s", form, want)
		}
	}
}
