package control

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// show is a stream that has existed for a day, and the last half minute of which is measured.
type show struct {
	*instance
	scope, key, id string
	began          time.Time
}

func (i *instance) show(tables tables, name string) show {
	i.t.Helper()
	s := show{instance: i, began: time.Now().Add(-30 * time.Second)}
	s.scope, s.key = i.account()
	s.id = i.stream(s.key, `{"namespace":"`+name+`"}`)
	tables.exec(fmt.Sprintf(`UPDATE streams SET created_ms = created_ms - 86400000 WHERE id = '%s'`, s.id))
	return s
}

// samples returns six samples like usual, of which edit changes the third.
func (s show) samples(usual evidence.Sample, edit func(*evidence.Sample)) (all []evidence.Sample) {
	for n := range int64(6) {
		usual.From = s.began.UnixMilli() + n*evidence.Interval.Milliseconds()
		usual.To = usual.From + evidence.Interval.Milliseconds()
		all = append(all, usual)
	}
	if edit != nil {
		edit(&all[2])
	}
	return all
}

func (s show) atRelay(name, hop, upstream string, edit func(*evidence.Sample)) evidence.Series {
	usual := evidence.Sample{Bytes: 1 << 20, Frames: 150, Upstream: upstream, Network: evidence.Network{Packets: 1000}}
	return evidence.Series{ID: name, Observer: evidence.Relay, Hop: hop, Path: s.scope + "/" + name, SeesNetwork: true, Samples: s.samples(usual, edit)}
}

func (s show) session(subject, hop string, edit func(*evidence.Sample)) evidence.Series {
	usual := evidence.Sample{Bytes: 1 << 20, Network: evidence.Network{Packets: 1000, RTTMs: 20, MinRTTMs: 15}}
	return evidence.Series{
		ID: subject, Observer: evidence.Session, Hop: hop, Token: tokenid.New(s.id, "x"), Subject: subject, Transport: "webtransport",
		SeesNetwork: true, Samples: s.samples(usual, edit),
	}
}

func lossy(s *evidence.Sample) { s.LostPackets, s.WaitedMs = 400, 3000 }

func stalled(s *evidence.Sample) { s.StalledMs = 3000 }

func reportOf(series ...evidence.Series) string {
	body, _ := json.Marshal(evidence.Report{At: time.Now().UnixMilli(), Series: series})
	return string(body)
}

func (i *instance) measureAt(node string, series ...evidence.Series) {
	i.t.Helper()
	i.call("POST", "/v1/fleet/evidence?node="+node, testMeter, reportOf(series...)).want(204)
}

// saved waits until all evidence that was uploaded before is in the store. Rows are saved in the order of their arrival.
func (s show) saved() {
	s.t.Helper()
	marker := s.instance.show(openTables(s.t.(*testing.T), s.s.cfg.Store), "marker")
	s.measureAt("marker", marker.atRelay("marker", "1", evidence.Publisher, nil), marker.session("good", "1", nil), marker.session("bad", "1", lossy))
	eventually(s.t, "the evidence is saved", func() bool {
		answer := marker.diagnosis(marker.key)
		return answer.Verdict == apitypes.VerdictGood && answer.Viewers.Total == 2
	})
}

func (s show) diagnosis(key string) apitypes.StreamDiagnosis {
	s.t.Helper()
	return read[apitypes.StreamDiagnosis](s.call("GET", "/v1/streams/"+s.id+"/diagnosis", key, "").want(200))
}

type viewerPage struct {
	Viewers []apitypes.Viewer
	Next    string
}

func (s show) viewers(query string) viewerPage {
	s.t.Helper()
	return read[viewerPage](s.call("GET", "/v1/streams/"+s.id+"/viewers?"+query, s.key, "").want(200))
}

func startShow(t *testing.T) show {
	cfg := settings(t)
	return start(t, cfg).show(openTables(t, cfg.Store), "cam")
}

func TestAnswersOfAStreamAndItsViewers(t *testing.T) {
	s := startShow(t)
	if got := s.diagnosis(s.key); got.Verdict != apitypes.VerdictNoData || len(s.viewers("").Viewers) != 0 {
		t.Errorf("before any evidence: %+v", got)
	}
	ingest := evidence.Series{
		ID: "1", Observer: evidence.Ingest, Path: s.scope + "/cam", Samples: s.samples(evidence.Sample{Bytes: 625_000, Frames: 150}, nil),
		Encoder: &evidence.Encoder{Protocol: "srt", Warnings: []evidence.EncoderWarning{{Kind: "key_interval", Reason: "a key frame every 12 s"}}},
	}
	newer := strings.ReplaceAll(reportOf(ingest), `"from"`, `"unknown":{},"from"`)
	s.call("POST", "/v1/fleet/upload?service=ingest", testMeter, `{"evidence":`+newer+`}`).want(200)
	s.measureAt("origin", s.atRelay("cam", "1", evidence.Publisher, nil), s.session("anna", "1", nil), s.session("b&o b", "1", lossy))
	s.saved()

	got := s.diagnosis(s.key)
	if got.Verdict != apitypes.VerdictGood || got.Viewers.Total != 2 || got.Viewers.Faults[apitypes.PlaceConnection] != 1 {
		t.Errorf("stream: %+v", got)
	}
	if len(got.Points) == 0 || got.Points[0].Bitrate != 1_000_000 || got.Encoder == nil {
		t.Errorf("chart %+v of encoder %+v", got.Points, got.Encoder)
	}
	status := read[apitypes.StreamStatus](s.call("GET", "/v1/streams/"+s.id+"/status", s.key, "").want(200))
	if status.Health.Verdict != apitypes.VerdictGood || status.Format == nil || len(status.Format.Warnings) != 1 {
		t.Errorf("status: %+v", status)
	}
	bob := "subject=" + url.QueryEscape("b&o b")
	for _, query := range []string{"faulty=true", bob} {
		if page := s.viewers(query).Viewers; len(page) != 1 || page[0].Subject != "b&o b" || page[0].Place != apitypes.PlaceConnection {
			t.Errorf("viewers with %s: %+v", query, page)
		}
	}
	first := s.viewers("limit=1")
	second := s.viewers("limit=1&after=" + url.QueryEscape(first.Next))
	if len(first.Viewers) != 1 || len(second.Viewers) != 1 || first.Viewers[0].Subject == second.Viewers[0].Subject || second.Next != "" {
		t.Errorf("pages: %+v, then %+v", first, second)
	}
	viewer := read[apitypes.ViewerDiagnosis](s.call("GET", "/v1/streams/"+s.id+"/viewers/diagnosis?"+bob, s.key, "").want(200))
	if viewer.Place != apitypes.PlaceConnection || viewer.Advice == "" || viewer.Viewer.Loss == 0 || len(viewer.Points) == 0 {
		t.Errorf("viewer: %+v", viewer)
	}
	before := "to=" + s.began.Add(-time.Minute).UTC().Format(time.RFC3339)
	if page := s.viewers(before); len(page.Viewers) != 0 {
		t.Errorf("viewers before the show: %+v", page)
	}
	for _, query := range []string{"from=yesterday", "from=2031-01-02&to=2031-01-01", "after=x"} {
		s.call("GET", "/v1/streams/"+s.id+"/viewers?"+query, s.key, "").want(400)
	}
}

func TestLongestSubjectHasAnAnswer(t *testing.T) {
	s := startShow(t)
	subject := strings.Repeat("𠮷", 128)
	s.call("POST", "/v1/tokens/viewer", s.key, `{"stream":"`+s.id+`","subject":"`+subject+`"}`).want(200)
	session := s.session(subject, "1", nil)
	session.ID = "1"
	s.measureAt("origin", session)
	s.saved()
	if page := s.viewers("subject=" + url.QueryEscape(subject)).Viewers; len(page) != 1 || page[0].Subject != subject {
		t.Errorf("the viewers with that subject are %+v", page)
	}
}

func TestAccountsSeeNeitherOthersNorTheFleet(t *testing.T) {
	s := startShow(t)
	const origin, edge, originHop, edgeHop = "secret-origin", "secret-edge", "7771234567", "7779876543"
	busy := func(sample *evidence.Sample) { sample.StalledMs, sample.Busy = 3000, 0.97 }
	s.measureAt(origin, s.atRelay("cam", originHop, evidence.Publisher, nil))
	s.measureAt(edge, s.atRelay("cam", edgeHop, originHop, busy), s.session("anna", edgeHop, nil))
	s.saved()
	_, stranger := s.account()
	timestamp := regexp.MustCompile(`T[\d:.]+Z`) // its seconds can be 30.97
	for _, call := range []string{"/diagnosis", "/viewers", "/viewers/diagnosis?subject=anna", "/status"} {
		path := "/v1/streams/" + s.id + call
		s.call("GET", path, stranger, "").want(404)
		own := s.call("GET", path, s.key, "").want(200).body
		if !strings.Contains(own, `"verdict":"fault"`) {
			t.Errorf("%s has no fault: %s", call, own)
		}
		own = timestamp.ReplaceAllString(own, "")
		for _, secret := range []string{origin, edge, originHop, edgeHop, "97 %", "97%", "0.97", "127.0.0.1"} {
			if strings.Contains(own, secret) {
				t.Errorf("%s shows %s to an account: %s", call, secret, own)
			}
		}
		if all := s.call("GET", path, testOperator, "").want(200).body; call != "/status" && !strings.Contains(all, edge) {
			t.Errorf("%s does not name the relay to an operator: %s", call, all)
		}
	}
}

func TestJoinedRelayReportsOnlyForItself(t *testing.T) {
	cfg := fleetSettings(t)
	s := start(t, cfg).show(openTables(t, cfg.Store), "cam")
	request := s.applicant("south", "edge.south.example")
	s.joinAs(request).want(200)
	s.measureAt("origin", s.atRelay("cam", "1", evidence.Publisher, nil))

	s.call("POST", "/v1/fleet/evidence?node=origin", request.Key, reportOf()).want(403)
	s.call("POST", "/v1/fleet/upload?service=edge", request.Key, `{"evidence":`+reportOf()+`}`).want(401)
	ingest, player := s.atRelay("cam", "", "", stalled), s.session("forged", "2", stalled)
	ingest.Observer, player.Observer = evidence.Ingest, evidence.Player
	own := s.atRelay("cam", "2", "1", stalled) // it has the id of the origin's series, and claims its node
	own.Node = "origin"
	s.call("POST", "/v1/fleet/evidence?node=edge", request.Key, reportOf(ingest, player, own)).want(204)
	s.saved()
	got := s.diagnosis(testOperator)
	if len(got.Findings) != 1 || got.Findings[0].Node != "edge" || got.Viewers.Total != 0 {
		t.Errorf("got %+v, want one fault at the relay that has joined, and no viewer", got)
	}
}

func TestEvidenceIsChecked(t *testing.T) {
	s := startShow(t)
	s.call("POST", "/v1/fleet/evidence", testMeter, reportOf()).want(400)
	s.call("POST", "/v1/fleet/evidence?node=a", testMeter, `{"series":7}`).want(400)
	s.call("POST", "/v1/fleet/evidence?node=a", testMeter, reportOf(make([]evidence.Series, evidence.MaxSeries+1)...)).want(400)

	s.call("POST", "/v1/fleet/evidence?node=a", testMeter, `{"series":[7,{"samples":[`+strings.Repeat("{},", 1<<17)+`{}]}]}`).want(204)
	internal := instance{t: t, url: "http://" + s.s.Addrs()["internal"]}
	if metrics := internal.call("GET", "/metrics", "", "").body; !strings.Contains(metrics, `evidence_refused_total{reason="invalid"} 2`) {
		t.Errorf("want 2 invalid series in:\n%s", metrics)
	}

	publisher, clip := s.session("publisher", "1", nil), s.session("clip", "1", nil)
	publisher.Token, clip.Token = tokenid.New(s.id, tokenid.ForPublisher("x")), tokenid.New(s.id, tokenid.ForClip("x"))
	s.measureAt("a", publisher, clip, evidence.Series{}, s.atRelay("camera", "1", evidence.Publisher, stalled), s.session("anna", "1", nil))

	slow := s
	slow.began = s.began.Add(-3 * time.Hour)
	report := evidence.Report{At: time.Now().Add(-3 * time.Hour).UnixMilli(), Series: []evidence.Series{slow.atRelay("cam/left", "2", evidence.Publisher, nil)}}
	body, _ := json.Marshal(report)
	s.call("POST", "/v1/fleet/evidence?node=slow-clock", testMeter, string(body)).want(204)
	s.saved()
	if got := s.diagnosis(s.key); got.Verdict != apitypes.VerdictGood || got.Viewers.Total != 1 {
		t.Errorf("got %+v, want only the broadcast below the stream, and anna", got)
	}
}

func TestNameTakesNoEvidenceAlong(t *testing.T) {
	s := startShow(t)
	tables := openTables(t, s.s.cfg.Store)
	s.measureAt("origin", s.atRelay("cam", "1", evidence.Publisher, stalled))
	other := s.instance.show(tables, "cam")
	s.saved()
	if mine, theirs := s.diagnosis(s.key), other.diagnosis(other.key); mine.Verdict != apitypes.VerdictFault || theirs.Verdict != apitypes.VerdictNoData {
		t.Errorf("%s for the stream, and %s for its namesake in another account", mine.Verdict, theirs.Verdict)
	}
	s.call("DELETE", "/v1/streams/"+s.id, s.key, "").want(204)
	s.call("GET", "/v1/streams/"+s.id+"/diagnosis", s.key, "").want(404)
	s.id = s.stream(s.key, `{"namespace":"cam"}`)
	s.measureAt("late", s.atRelay("cam", "2", evidence.Publisher, stalled))
	s.saved()
	if got := s.diagnosis(s.key); got.Verdict != apitypes.VerdictNoData {
		t.Errorf("the next stream of the name: %+v", got)
	}
}

func TestEvidenceIsSavedAtShutdown(t *testing.T) {
	s := startShow(t)
	s.measureAt("origin", s.atRelay("cam", "1", evidence.Publisher, stalled))
	s.stop()
	s.instance = start(t, s.s.cfg)
	if got := s.diagnosis(s.key); got.Verdict != apitypes.VerdictFault {
		t.Errorf("after a restart: %+v", got)
	}
}

func TestWatchLink(t *testing.T) {
	cfg := settings(t)
	cfg.PublicURL = "https://tv.example/"
	i := start(t, cfg)
	scope, key := i.account()
	ctx := context.WithValue(t.Context(), callerKey{}, caller{scope: scope})
	stream := i.stream(key, `{"namespace":"cam","seats":2}`)
	seat := read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`"}`).want(200))
	page := "https://tv.example/watch/" + stream + "#token="
	if seat.Watch != page+seat.Token {
		t.Errorf("link of a seat: %s", seat.Watch)
	}
	if _, _, err := i.s.viewers.watchLink(ctx, stream, "", apitypes.MaxLinkLife+time.Second); err == nil {
		t.Error("a link outlasts the signing key")
	}
	link, ends, err := i.s.viewers.watchLink(ctx, stream, "", apitypes.MaxLinkLife)
	if err != nil || time.Until(ends) < apitypes.MaxLinkLife-time.Minute {
		t.Fatalf("link until %v: %v", ends, err)
	}
	renewed := read[Descriptor](i.call("POST", "/v1/tokens/refresh", strings.TrimPrefix(link, page), "").want(200))
	if renewed.ExpiresAt != ends.Unix() {
		t.Errorf("renewed until %d, want %d", renewed.ExpiresAt, ends.Unix())
	}
	if _, _, err := i.s.viewers.watchLink(ctx, stream, "", time.Hour); err != errNoSeatForLink {
		t.Errorf("without a free seat: %v", err)
	}
}
