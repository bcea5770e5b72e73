package control

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

func TestFindingAViewerOnThePage(t *testing.T) {
	s := startShow(t)
	series := []evidence.Series{s.atRelay("cam", "1", evidence.Publisher, nil)}
	for _, name := range []string{"gina", "Gina-2", "regina", "50%", "500", "a_b", "axb", `c\d`, "Émile"} {
		series = append(series, s.session(name, "1", nil))
	}
	series = append(series, s.session("ginger", "1", func(s *evidence.Sample) { lossy(s); s.DroppedGroups = 1 }))
	s.measureAt("origin", series...)
	s.saved()
	for search, want := range map[string]string{
		"GINA": "Gina-2 gina", "Gina-2": "Gina-2", "gIn": "Gina-2 gina ginger", "50%25": "50%", "a_": "a_b", "C%5C": `c\d`, url.QueryEscape("ÉM"): "Émile",
		"gin&faulty=on": "ginger", "ina": "", "!": "",
	} {
		page := s.open(testOperator, "/streams?id="+s.id+"&subject="+search).want(200).lacks("cannot be shown now")
		found := regexp.MustCompile(`class="named" title="([^"]*)" href="viewer`).FindAllStringSubmatch(page.body, -1)
		if len(found) != len(strings.Fields(want)) {
			t.Errorf("%s finds %q, want %s", search, found, want)
		}
		for _, name := range strings.Fields(want) {
			page.finds(`title="(` + regexp.QuoteMeta(name) + `)" href="viewer`)
		}
	}
	if page := s.viewers("subject=GINA").Viewers; len(page) != 0 {
		t.Errorf("the API's subject is not exact: %+v", page)
	}
	s.open(testOperator, "/viewer?id="+s.id+"&subject=ginger").lacks("1 dropped groups").reads("1 dropped group")
	s.open(testOperator, "/viewer?id="+s.id+"&subject=gnia").reads("has had no viewer named gnia in the last 7 days", "List its viewers")
}

func TestWholeNameIsFoundFirst(t *testing.T) {
	s := startShow(t)
	series := []evidence.Series{s.session("ann", "1", nil)}
	for n := range 12 {
		series = append(series, s.session(fmt.Sprint("ann", n), "1", nil))
	}
	s.measureAt("origin", series...)
	s.saved()
	page := s.open(testOperator, "/streams?id="+s.id+"&subject=ann")
	if first := page.finds(`title="([^"]*)" href="viewer`); first != "ann" {
		t.Errorf("the first row is %s", first)
	}
	next, _, _ := strings.Cut(page.finds(`id="next" href="([^"]*)"`), "#")
	s.open(testOperator, "/"+next).lacks(`title="ann"`).reads("ann0")
}

// encode reports half a minute of a stream's encoder, which stalls if edit says so.
func (i *steppedAPI) encode(scope, name string, edit func(*evidence.Sample), warnings ...evidence.EncoderWarning) {
	i.t.Helper()
	s := show{began: time.Now().Add(-30 * time.Second)}
	usual := evidence.Sample{Bytes: 625_000, Frames: 150, Network: evidence.Network{Packets: 2000, RTTMs: 40, MinRTTMs: 35}}
	i.measureAt("origin", evidence.Series{
		ID: name, Observer: evidence.Ingest, Path: scope + "/" + name, Transport: "srt", SeesNetwork: true, Samples: s.samples(usual, edit),
		Encoder: &evidence.Encoder{Protocol: "srt", Warnings: warnings},
	})
	if err := i.s.recorder.Flush(i.t.Context(), time.Now()); err != nil {
		i.t.Fatal(err)
	}
}

func TestTroubledStreamsNeedAttention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startStepped(t, settings(t))
		scope, key := i.account()
		_, stranger := i.account()
		var ids, tokens []string
		for n := range 8 {
			ids = append(ids, i.stream(key, fmt.Sprintf(`{"namespace":"cam%d"}`, n)))
			tokens = append(tokens, i.tokenID("publisher", key, `{"stream":"`+ids[n]+`"}`))
		}
		sessions := map[string][]string{"origin": tokens}
		i.pass(time.Minute, sessions)
		i.encode(scope, "cam0", nil)
		i.encode(scope, "cam7", stalled)
		for n := 1; n < 7; n++ {
			i.encode(scope, fmt.Sprint("cam", n), nil, evidence.EncoderWarning{Kind: "key_interval", Reason: "few key frames"})
		}
		i.pass(15*time.Second, sessions)
		for _, page := range []answer{i.open(testOperator, ""), i.visit(key, "")} {
			page.lacks("Nothing.").reads("Good 1 warning", "Needs attention cam7 Fault: encoder cam1 Few key frames", "cam4 Few key frames. 2 more live streams")
		}
		i.visit(stranger, "").want(200).lacks("Needs attention")
		i.open(testOperator, "/streams?id="+ids[7]).reads("cam7 Fault: encoder Private")
		i.open(testOperator, "/streams?id="+ids[1]).reads("cam1 Good 1 warning Private")
	})
}

func TestPageOfAStreamThatHasJustBegun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startStepped(t, settings(t))
		scope, key := i.account()
		path := "/streams?id=" + i.stream(key, `{"namespace":"cam"}`)
		i.open(testOperator, path).reads("never live")
		i.pass(time.Minute, nil)
		i.encode(scope, "cam", nil)
		i.pass(5*time.Second, nil)
		page := i.open(testOperator, path).lacks("never live", "Last encoder")
		page.reads("State starting")
		if bars := page.finds(`(?s)id="plot-bitrate".*?viewBox="0 0 (\d+)`) + " " + page.finds(`data-format="minute">([^<]*)`); bars != "60 23:57" {
			t.Errorf("the chart has the bars and first tick %s, want five minutes in bars of 5 s", bars)
		}
		i.pass(time.Minute, nil)
		i.open(testOperator, path).lacks("starting")
	})
}

func TestPlayersPageBeginsAtTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(25 * time.Second)
		cfg := settings(t)
		cfg.FleetFile = write(t, "fleet.json", pricedFleet)
		i := startStepped(t, cfg)
		i.open(testOperator, "/players").reads("since 1 Jan 00:00:25")
		time.Sleep(20 * time.Minute)
		i.open(testOperator, "/players").reads("since 1 Jan 00:10:00")
	})
}

func TestTakenNameKeepsTheForm(t *testing.T) {
	i := start(t, settings(t))
	i.account()
	scope, key := i.account()
	i.stream(key, `{"namespace":"<cam>"}`)
	page := i.submit(testOperator, "same-origin", "add-stream", "record=on&namespace=%3Ccam%3E&scope="+scope).want(409).lacks("<cam>", `name="public" checked`)
	if got := page.finds(`role="alert"><p><bdi>([^<]*)`); got != `This account already has a stream named "<cam>".` {
		t.Errorf("the page says %s", got)
	}
	page.finds(`name="namespace" value="(&lt;cam&gt;)"`)
	page.finds(`value="(` + scope + `)" selected`)
	page.finds(`name="record" (checked)`)
}
