package diagnosis

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// cases have the answers for the stream and the viewer: "good", or the place and the ids of its ends.
var cases = []struct {
	name           string
	spoil          func(*scene)
	stream, viewer string
}{
	{"nothing", func(*scene) {}, "good", "good"},
	{"a hiccup that the player's buffer hides", func(s *scene) { at(s.edge).StalledMs = 200 }, "good", "good"},
	{"jitter in every sample", func(s *scene) {
		for i := range s.edge.Samples {
			s.edge.Samples[i].StalledMs = 60
		}
	}, "good", "good"},
	{"a link, behind an origin with a hiccup", func(s *scene) {
		at(s.origin).StalledMs = 300
		freeze(s.edge, s.player)
	}, "link origin-7 edge-7", "link origin-7 edge-7"},
	{"the end of a link's stall, behind an origin with a hiccup", func(s *scene) {
		freeze(s.edge, s.player)
		s.edge.Samples[faulty+1].StalledMs, s.origin.Samples[faulty+1].StalledMs = 800, 200
	}, "link origin-7 edge-7", "link origin-7 edge-7"},
	{"a device, behind an edge with a hiccup", func(s *scene) {
		at(s.edge).StalledMs = 30
		s.player.Samples[faulty-1].StalledMs, s.player.Samples[faulty-1].BufferedStallMs = 500, 500
		at(s.player).StalledMs, at(s.player).BufferedStallMs = 3000, 3000
	}, "good", "viewer_device"},
	{"a slow transcoder whose input has a hiccup", func(s *scene) {
		worker, _, _ := s.addTranscoder()
		at(worker).StalledMs, at(worker).DroppedGroups = 75, 4
	}, "transcoder worker-7", "good"},
	{"loss that does no harm", func(s *scene) { at(s.session).LostPackets = 100 }, "good", "good"},
	{"a link that stalls for less than the player's buffer", func(s *scene) { freeze(s.edge) }, "link origin-7 edge-7", "good"},
	{"an encoder that hangs", func(s *scene) { freeze(s.ingest, s.origin, s.edge, s.player) }, "encoder ingest-7", "encoder ingest-7"},
	{"a lossy uplink", func(s *scene) {
		freeze(s.ingest, s.origin, s.edge, s.player)
		at(s.ingest).LostPackets = 200
	}, "uplink ingest-7", "uplink ingest-7"},
	{"an uplink that loses frames, at which a decoder freezes", func(s *scene) {
		s.loseFrames()
		freeze(s.player)
		at(s.player).BufferedStallMs = 3000
	}, "uplink ingest-7", "uplink ingest-7"},
	{"an uplink that loses frames, at which a transcoder freezes", func(s *scene) {
		s.loseFrames()
		_, atOrigin, atEdge := s.addTranscoder()
		freeze(atOrigin, atEdge, s.player)
	}, "uplink ingest-7", "uplink ingest-7"},
	{"a device, behind an uplink whose losses are repaired", func(s *scene) {
		s.loseFrames()
		at(s.ingest).Frames, at(s.player).DroppedFrames = 149, 90
	}, "good", "viewer_device"},
	{"a cut uplink, whose loss shows only afterwards", func(s *scene) {
		freeze(s.ingest, s.origin, s.edge, s.player)
		s.ingest.Samples[faulty+1].StalledMs, s.ingest.Samples[faulty+1].Packets = 5000, 0
		s.ingest.Samples[faulty+2].LostPackets = 400
	}, "uplink ingest-7", "uplink ingest-7"},
	{"an encoder that falls silent for good", func(s *scene) {
		freeze(s.ingest, s.origin, s.edge, s.player)
		s.ingest.Samples = s.ingest.Samples[:faulty+1]
	}, "unknown ingest-7", "unknown ingest-7"},
	{"an encoder that is killed, for which viewers wait", func(s *scene) {
		freeze(s.origin, s.edge, s.player)
		at(s.ingest).Switch = evidence.Closed
		at(s.ingest).To -= 1000
		s.ingest.Samples, s.ingest.Ended = s.ingest.Samples[:faulty+1], true
	}, "encoder ingest-7", "encoder ingest-7"},
	{"an encoder that is killed, for which relays wait through several samples", func(s *scene) {
		for _, waiting := range []*evidence.Series{s.origin, s.edge, s.player} {
			at(waiting).StalledMs, waiting.Samples[faulty+1].StalledMs, waiting.Samples[faulty+2].StalledMs = 2000, 5000, 2500
		}
		at(s.ingest).Switch = evidence.Closed
		at(s.ingest).To -= 2500
		s.ingest.Samples, s.ingest.Ended = s.ingest.Samples[:faulty+1], true
	}, "encoder ingest-7", "encoder ingest-7"},
	{"an encoder behind a proxy", func(s *scene) {
		freeze(s.ingest, s.origin, s.edge, s.player)
		s.ingest.SeesNetwork = false
	}, "unknown ingest-7", "unknown ingest-7"},
	{"a publisher without an ingest", func(s *scene) {
		s.ingest.Samples = nil
		freeze(s.origin, s.edge, s.player)
		at(s.origin).WaitedMs = 2500
	}, "uplink origin-7", "uplink origin-7"},
	{"a standby encoder that hangs", func(s *scene) { freeze(s.add(newSeries(evidence.Ingest, "spare-7", "", ""))) }, "good", "good"},
	{"the main encoder hangs beside a standby", func(s *scene) {
		s.add(newSeries(evidence.Ingest, "spare-7", "", ""))
		freeze(s.ingest, s.origin, s.edge, s.player)
	}, "encoder ingest-7", "encoder ingest-7"},
	{"the link from the ingest", func(s *scene) { freeze(s.origin, s.edge, s.player) }, "link ingest-7 origin-7", "link ingest-7 origin-7"},
	{"a link", func(s *scene) { freeze(s.edge, s.player) }, "link origin-7 edge-7", "link origin-7 edge-7"},
	{"a link to another edge", func(s *scene) { freeze(s.add(newSeries(evidence.Relay, "far-7", "7003", "7001"))) }, "link origin-7 far-7", "good"},
	{"a link, with a player that does not report", func(s *scene) {
		freeze(s.edge)
		s.player.Samples = nil
	}, "link origin-7 edge-7", "link origin-7 edge-7"},
	{"a link that is cut for longer than the origin waits", func(s *scene) {
		freeze(s.edge, s.player)
		for i := faulty + 1; i < intervals; i++ {
			s.edge.Samples[i].StalledMs, s.player.Samples[i].StalledMs = 5000, 0
		}
		s.origin.Samples = s.origin.Samples[:faulty+3]
	}, "link origin-7 edge-7", "link origin-7 edge-7"},
	{"a paused origin", func(s *scene) {
		at(s.origin).PausedMs = 3500
		freeze(s.edge, s.player)
	}, "relay origin-7", "relay origin-7"},
	{"an edge without CPU", func(s *scene) {
		at(s.edge).Busy = 0.99
		freeze(s.edge, s.player)
	}, "relay edge-7", "relay edge-7"},
	{"an edge whose own link is full", func(s *scene) {
		at(s.edge).Congested, at(s.session).LostPackets = 0.9, 200
		freeze(s.player)
	}, "relay edge-7", "relay edge-7"},
	{"an origin that dies", func(s *scene) {
		kill(s.origin)
		freeze(s.edge, s.player)
	}, "relay origin-7", "relay origin-7"},
	{"an edge that dies", func(s *scene) {
		kill(s.edge, s.session)
		freeze(s.player)
	}, "good", "relay edge-7"},
	{"an edge that dies before it has said that its viewer reads a rendition", func(s *scene) {
		_, _, atEdge := s.addTranscoder()
		kill(atEdge, s.session)
		s.session.Samples = s.session.Samples[:1]
		s.session.Samples[0].Transcoded = false
		freeze(s.player)
	}, "good", "relay edge-7"},
	{"a burst after a stall, which the viewer's connection takes a while to carry", func(s *scene) {
		freeze(s.edge)
		s.session.Samples[faulty+1].WaitedMs, s.player.Samples = 2000, nil
	}, "link origin-7 edge-7", "link origin-7 edge-7"},
	{"an origin that reports nothing", func(s *scene) {
		s.origin.Samples = nil
		freeze(s.edge, s.player)
	}, "unknown edge-7", "unknown edge-7"},
	{"an encoder behind an origin that reports nothing", func(s *scene) {
		s.origin.Samples = nil
		freeze(s.ingest, s.edge, s.player)
	}, "encoder ingest-7", "encoder ingest-7"},
	{"a slow transcoder", func(s *scene) {
		worker, atOrigin, atEdge := s.addTranscoder()
		at(worker).DroppedGroups = 3
		freeze(atOrigin, atEdge, s.player)
	}, "transcoder worker-7", "transcoder worker-7"},
	{"an encoder before a transcoder", func(s *scene) {
		worker, atOrigin, atEdge := s.addTranscoder()
		worker.Samples[faulty+1].DroppedGroups = 3
		freeze(s.ingest, s.origin, worker, atOrigin, atEdge, s.player)
	}, "encoder ingest-7", "encoder ingest-7"},
	{"a lossy viewer", func(s *scene) {
		at(s.session).LostPackets = 250
		freeze(s.player)
	}, "good", "viewer_connection"},
	{"a viewer that the relay waits for, and that does not report", func(s *scene) {
		at(s.session).WaitedMs = 3000
		s.player.Samples = nil
	}, "good", "viewer_connection"},
	{"a viewer who closes the laptop", func(s *scene) {
		at(s.session).WaitedMs, s.session.Samples[faulty+1].WaitedMs = 2000, 5000
		s.session.Samples, s.player.Samples = s.session.Samples[:faulty+2], s.player.Samples[:faulty]
	}, "good", "good"},
	{"a vanished viewer whose session times out before the relay's next poll", func(s *scene) {
		s.fallSilent(189, 0)
	}, "good", "good"},
	{"a vanished viewer whose session times out between two polls", func(s *scene) { s.fallSilent(1381, 1000) }, "good", "good"},
	{"a silent connection that recovers before the viewer leaves", func(s *scene) {
		s.fallSilent(3000, 500)
	}, "good", "viewer_connection"},
	{"a viewer without reports who leaves just after a poor connection", func(s *scene) {
		s.fallSilent(189, 0)
		s.player.Samples, s.session.Samples[faulty+1].WaitedMs = nil, 2000
	}, "good", "viewer_connection"},
	{"a viewer without reports who has seen the encoder stall, and later closes the laptop", func(s *scene) {
		freeze(s.ingest, s.origin, s.edge)
		silence := s.session.Samples[intervals-1]
		silence.WaitedMs = 5000
		s.session.Samples = s.session.Samples[:intervals-1]
		s.session.Samples, s.player.Samples = []evidence.Sample{s.session.Total(), silence}, nil // as it is stored
	}, "encoder ingest-7", "encoder ingest-7"},
	{"a device that freezes with media in its buffer", func(s *scene) {
		freeze(s.player)
		at(s.player).BufferedStallMs, at(s.session).WaitedMs = 3000, 1000
	}, "good", "viewer_device"},
	{"a device that drops frames", func(s *scene) { at(s.player).DroppedFrames = 90 }, "good", "viewer_device"},
	{"an HLS player that runs dry", func(s *scene) {
		s.watchHLS()
		freeze(s.player)
	}, "good", "viewer_connection"},
	{"an HLS player that stalls a segment after the encoder", func(s *scene) {
		freeze(s.ingest, s.origin, s.edge, s.watchHLS())
		s.player.Samples[faulty+2].StalledMs = 2000
	}, "encoder ingest-7", "encoder ingest-7"},
	{"an HLS player that waits for the playlist to end after the show", func(s *scene) {
		end(s.ingest, s.origin, s.edge, s.watchHLS())
		s.player.Samples[faulty+1].StalledMs, s.player.Samples[faulty+2].StalledMs = 5000, 2800
	}, "good", "good"},
	{"the same after the show of a publisher without an ingest", func(s *scene) {
		s.ingest.Samples = nil
		end(s.origin, s.edge, s.watchHLS())
		s.origin.Samples[faulty-1].Switch = evidence.Finished
		s.player.Samples[faulty+1].StalledMs = 5000
	}, "good", "good"},
	{"an HLS player whose server has left a show that goes on", func(s *scene) {
		end(s.watchHLS())
		s.player.Samples[faulty+3].StalledMs = 5000
	}, "good", "unknown"},
	{"an HLS player that stalls in the recording, long after the show", func(s *scene) {
		end(s.ingest, s.origin, s.edge, s.watchHLS())
		s.player.Samples[intervals-1].StalledMs = 5000
	}, "good", "unknown"},
	{"an encoder that is killed, and returns after the ingest has given up", func(s *scene) {
		s.interrupt(evidence.Closed, 3)
		freeze(s.player)
	}, "encoder ingest-7", "encoder ingest-7"},
	{"an encoder that closes its connection, and begins another show later", func(s *scene) { s.interrupt(evidence.Closed, 13) }, "good", "good"},
	{"a show that ends properly, and another", func(s *scene) { s.interrupt("", 1) }, "good", "good"},
	{"a publisher without an ingest that begins again at once", func(s *scene) {
		s.restartPublisher(1)
		freeze(s.player)
	}, "encoder origin-7", "encoder origin-7"},
	{"the same with another show half a minute later", func(s *scene) { s.restartPublisher(6) }, "good", "good"},
	{"a show that ends properly at an ingest, and so at its relay", func(s *scene) {
		s.interrupt("", 1)
		s.origin.Samples[faulty-1].Switch = evidence.Finished
	}, "good", "good"},
	{"an ingest that is restarted", func(s *scene) {
		s.interrupt(evidence.Stopped, 2)
		freeze(s.player)
	}, "relay ingest-7", "relay ingest-7"},
	{"a server that is stopped, which the player takes for the end", func(s *scene) {
		s.interrupt(evidence.Stopped, intervals-faulty)
		end(s.session, s.player)
	}, "relay ingest-7", "relay ingest-7"},
	{"a server that is stopped after the viewer has left", func(s *scene) {
		s.interrupt(evidence.Stopped, intervals-faulty)
		s.session.Samples, s.player.Samples = s.session.Samples[:faulty-2], s.player.Samples[:faulty-2]
	}, "relay ingest-7", "good"},
	{"an ingest that is stopped while a publisher without one stands by", func(s *scene) {
		end(s.ingest)
		s.ingest.Samples[faulty-1].Switch = evidence.Stopped
		s.origin.Samples = []evidence.Sample{s.origin.Total()} // as it is stored
	}, "good", "good"},
	{"a standby's ingest that is stopped", func(s *scene) {
		spare := s.add(newSeries(evidence.Ingest, "spare-7", "", ""))
		end(spare)
		spare.Samples[faulty-1].Switch = evidence.Stopped
	}, "good", "good"},
	{"a viewer who waits for a key frame after the connection has recovered", func(s *scene) {
		at(s.session).LostPackets = 250
		at(s.player).StalledMs, s.player.Samples[faulty+1].StalledMs, s.player.Samples[faulty+2].StalledMs = 5000, 5000, 3000
	}, "good", "viewer_connection"},
	{"a player that makes up stalls, without a session", func(s *scene) {
		s.session.Samples = nil
		freeze(s.player)
	}, "good", "unknown"},
}

// brief returns an answer in the form of the cases. An answer with several findings has them all.
func brief(a apitypes.Answer) string {
	if a.Verdict != apitypes.VerdictFault {
		return string(a.Verdict)
	}
	var all []string
	for _, f := range a.Findings {
		all = append(all, strings.Join(strings.Fields(string(f.Place)+" "+f.Upstream+" "+f.Node), " "))
	}
	return strings.Join(all, ", ")
}

func TestPlaces(t *testing.T) {
	for _, c := range cases {
		s := newScene()
		c.spoil(s)
		stream, viewer := s.split()
		if got := brief(Stream(later(), stream)); got != c.stream {
			t.Errorf("%s: the stream's answer is %q, want %q", c.name, got, c.stream)
		}
		if got := brief(Viewer(later(), stream, viewer)); got != c.viewer {
			t.Errorf("%s: the viewer's answer is %q, want %q", c.name, got, c.viewer)
		}
	}
}

func TestEveryFindingHasEvidenceAndAdvice(t *testing.T) {
	for _, c := range cases {
		s := newScene()
		c.spoil(s)
		stream, viewer := s.split()
		for _, f := range append(Stream(later(), stream).Findings, Viewer(later(), stream, viewer).Findings...) {
			if f.Summary == "" || len(f.Evidence) == 0 || f.Advice == "" || f.ImpairedS <= 0 || !f.From.Before(f.To) {
				t.Errorf("%s: %+v", c.name, f)
			}
		}
	}
}

func TestAccountsLearnNoIdsOrLoads(t *testing.T) {
	q := later()
	q.Operator = false
	for _, c := range cases {
		s := newScene()
		c.spoil(s)
		stream, viewer := s.split()
		text, err := json.Marshal([]any{Stream(q, stream), Viewer(q, stream, viewer), Describe(q, viewer)})
		if err != nil {
			t.Fatal(err)
		}
		for _, secret := range []string{"-7", `"700`, "% of its"} {
			if strings.Contains(string(text), secret) {
				t.Errorf("%s: found %q in %s", c.name, secret, text)
			}
		}
	}
}

func TestWording(t *testing.T) {
	s := newScene()
	freeze(s.edge, s.player)
	at(s.edge).LostPackets, at(s.edge).RTTMs = 250, 700
	stream, viewer := s.split()
	f := Viewer(later(), stream, viewer).Findings[0]
	got := strings.Join(append([]string{f.Summary}, f.Evidence...), "\n")
	const want = `The link from the relay origin-7 to the relay edge-7 held the stream up.
The relay origin-7 received the stream in time.
The relay edge-7 was without video for 3.0 s.
50 % of the packets to the relay edge-7 were lost.
The round trip rose from 30 to 700 ms.
The player reported frozen video for 3.0 s.`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// A relay whose samples are still in its outbox is neither dead nor cleared.
func TestEvidenceOnItsWayIsAwaited(t *testing.T) {
	s := newScene()
	kill(s.origin)
	freeze(s.edge)
	stream, _ := s.split()
	q := later()
	q.Now = time.UnixMilli(at(s.edge).To)
	if a := Stream(q, stream); a.Place != apitypes.PlaceUnknown || !strings.Contains(a.Summary, "too early") {
		t.Errorf("got %+v", a)
	}
}

func TestOnlyThePeriodCounts(t *testing.T) {
	s := newScene()
	freeze(s.edge)
	stream, _ := s.split()
	q := later()
	for from, want := range map[time.Duration]apitypes.Verdict{0: apitypes.VerdictFault, time.Minute: apitypes.VerdictGood, 5 * time.Minute: apitypes.VerdictNoData} {
		q.From = start.Add(from)
		if got := Stream(q, stream).Verdict; got != want {
			t.Errorf("from %v: %s, want %s", from, got, want)
		}
	}
}

func TestFigures(t *testing.T) {
	s := newScene()
	freeze(s.edge, s.player)
	stream, viewer := s.split()
	want := apitypes.QualityPoint{Start: start, StalledS: 3, Bitrate: 1_000_000, FrameRate: 30, Loss: 0.004, RTTMs: 40}
	for _, points := range [][]apitypes.QualityPoint{NewPath(later().Now, stream).Points(later(), time.Minute), ViewerPoints(later(), viewer, time.Minute)} {
		if len(points) != 2 || points[0] != want || points[1].StalledS != 0 {
			t.Errorf("got %+v, want two, and first %+v", points, want)
		}
	}
	v := Describe(later(), viewer)
	if v.Subject != "alice" || v.Node != "edge-7" || v.Region != "east" || v.WatchedS != 120 || v.StalledS != 3 || !v.Reports || !v.FirstSeen.Equal(start) {
		t.Errorf("got %+v", v)
	}
}

func TestLengthOfAnInterruption(t *testing.T) {
	for pause, want := range map[int]float64{3: 14.5, intervals - faulty: 59.5} {
		s := newScene()
		s.interrupt(evidence.Stopped, pause)
		stream, _ := s.split()
		if a := Stream(later(), stream); a.ImpairedS != want || !strings.Contains(a.Summary, "shut down") {
			t.Errorf("got %+v, want %v s", a, want)
		}
		if len(stream[0].Samples) != faulty || s.ingest.Samples[:faulty+1][faulty].StalledMs > 0 {
			t.Error("the evidence was changed")
		}
	}
}

// The evidence that a show has resumed takes a while to arrive, so the most recent time off the air does not count yet.
func TestInterruptionThatMayBeOver(t *testing.T) {
	s := newScene()
	s.interrupt(evidence.Stopped, intervals-faulty)
	stream, _ := s.split()
	q := later()
	for since, want := range map[time.Duration]float64{time.Second: 0, streamSettle + 10*time.Second: 9.5} {
		q.Now = start.Add(faulty*evidence.Interval + since)
		if a := Stream(q, stream); a.ImpairedS != want {
			t.Errorf("after %v: got %+v, want %v s", since, a, want)
		}
	}
}

// A session stays open while its player is paused or hidden.
func TestTimeWatched(t *testing.T) {
	s := newScene()
	end(s.player)
	unreported := s.add(newSeries(evidence.Session, "edge-7", "7002", ""))
	unreported.Samples = unreported.Samples[intervals-2:]
	if _, viewer := s.split(); Describe(later(), viewer).WatchedS != 60 {
		t.Errorf("got %+v, want the player's 50 s, and the 10 s of a session without reports", Describe(later(), viewer))
	}
}

// Whatever observers claim, such as routes that form a loop, there is an answer.
func TestRandomEvidence(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		s := newScene()
		s.addTranscoder()
		stream, viewer := s.split()
		for _, all := range [][]evidence.Series{stream, viewer} {
			for i := range all {
				scramble(r, &all[i])
			}
		}
		for _, a := range []apitypes.Answer{Stream(later(), stream), Viewer(later(), stream, viewer)} {
			if (a.Verdict == apitypes.VerdictFault) != (len(a.Findings) > 0) || a.Summary == "" {
				t.Fatalf("seed %d: %+v", seed, a)
			}
		}
	}
}

func scramble(r *rand.Rand, s *evidence.Series) {
	sometimes := func(most int64) int64 { return r.Int64N(4) / 3 * r.Int64N(most) }
	first := r.IntN(len(s.Samples) + 1)
	s.Samples, s.Ended = s.Samples[first/2:first+r.IntN(len(s.Samples)-first+1)], r.IntN(2) == 0
	for i := range s.Samples {
		sample := &s.Samples[i]
		sample.StalledMs, sample.PausedMs, sample.WaitedMs = sometimes(6000), sometimes(2000), sometimes(6000)
		sample.DroppedGroups, sample.DroppedFrames, sample.LostPackets = sometimes(5), sometimes(200), sometimes(600)
		sample.Busy, sample.Congested = float64(sometimes(100))/100, float64(sometimes(100))/100
		sample.Upstream = []string{"", evidence.Publisher, "7001", "7002"}[r.IntN(4)]
		sample.Switch = []string{"", evidence.Closed, evidence.Lost, evidence.Stopped}[sometimes(4)]
	}
}
