package diagnosis

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

const (
	intervals = 24
	// faulty is the interval in which the faults of the tests happen.
	faulty = 10
)

var start = time.Date(2027, 1, 5, 12, 0, 0, 0, time.UTC)

// scene is two minutes of a good stream, from an ingest over two relays to a viewer, which a test spoils.
type scene struct {
	ingest, origin, edge, session, player *evidence.Series
	others                                []*evidence.Series
}

func newSeries(observer evidence.Observer, node, hop, upstream string) *evidence.Series {
	s := &evidence.Series{
		ID: node + "/" + string(observer), Observer: observer, Node: node, Hop: hop, Path: "tn_a/cam", Subject: "alice", SeesNetwork: true, Ended: true,
	}
	for i := range intervals {
		from := start.Add(time.Duration(i) * evidence.Interval).UnixMilli()
		s.Samples = append(s.Samples, evidence.Sample{
			From: from, To: from + evidence.Interval.Milliseconds(), Bytes: 625_000, Frames: 150, Upstream: upstream,
			Network: evidence.Network{Packets: 500, LostPackets: 2, RTTMs: 40, MinRTTMs: 30},
		})
	}
	return s
}

func newScene() *scene {
	return &scene{
		ingest:  newSeries(evidence.Ingest, "ingest-7", "", ""),
		origin:  newSeries(evidence.Relay, "origin-7", "7001", evidence.Publisher),
		edge:    newSeries(evidence.Relay, "edge-7", "7002", "7001"),
		session: newSeries(evidence.Session, "edge-7", "7002", ""),
		player:  newSeries(evidence.Player, "", "", ""),
	}
}

// add puts another series into the scene.
func (s *scene) add(series *evidence.Series) *evidence.Series {
	s.others = append(s.others, series)
	return series
}

// addTranscoder has the viewer watch a rendition, and returns the series of the transcoder and of the rendition at both relays.
func (s *scene) addTranscoder() (worker, atOrigin, atEdge *evidence.Series) {
	worker = s.add(newSeries(evidence.Transcoder, "worker-7", "", "7001"))
	atOrigin = s.add(newSeries(evidence.Relay, "origin-7", "7001", evidence.Publisher))
	atEdge = s.add(newSeries(evidence.Relay, "edge-7", "7002", "7001"))
	for _, series := range []*evidence.Series{atOrigin, atEdge, s.session} {
		for i := range series.Samples {
			series.Samples[i].Transcoded = true
		}
	}
	s.edge.Samples = nil
	return worker, atOrigin, atEdge
}

// loseFrames has the uplink lose a second of video, and deliver the rest in time.
func (s *scene) loseFrames() {
	at(s.ingest).Frames, at(s.ingest).LostPackets = 120, 200
}

// split returns the series of the stream and of the viewer.
func (s *scene) split() (stream, viewer []evidence.Series) {
	for _, series := range append([]*evidence.Series{s.ingest, s.origin, s.edge, s.session, s.player}, s.others...) {
		if series.Observer.OfViewer() {
			viewer = append(viewer, *series)
		} else {
			stream = append(stream, *series)
		}
	}
	return stream, viewer
}

// at returns the sample of a series in which the fault happens.
func at(s *evidence.Series) *evidence.Sample { return &s.Samples[faulty] }

// freeze gives series a stall of 3 s.
func freeze(all ...*evidence.Series) {
	for _, s := range all {
		at(s).StalledMs = 3000
	}
}

// kill ends a series just before the fault, as the death of its process does.
func kill(all ...*evidence.Series) {
	for _, s := range all {
		s.Samples, s.Ended = s.Samples[:faulty-1], false
	}
}

// end closes series at the start of the faulty interval.
func end(all ...*evidence.Series) {
	for _, s := range all {
		s.Samples = s.Samples[:faulty]
	}
}

// interrupt ends the broadcast at the start of the faulty interval, for a reason as in [evidence.Sample.Switch]. It begins again,
// in new series, after some intervals.
func (s *scene) interrupt(why string, pause int) {
	for _, series := range []*evidence.Series{s.ingest, s.origin, s.edge} {
		again := *series
		again.ID, again.Samples = series.ID+"/again", series.Samples[faulty+pause:]
		s.add(&again)
		end(series)
	}
	s.ingest.Samples[faulty-1].Switch = why
}

// restartPublisher has a publisher without an ingest end its media, and begin again after some intervals.
func (s *scene) restartPublisher(pause int) {
	s.interrupt("", pause)
	s.ingest.Samples, s.others[0].Samples = nil, nil
	s.origin.Samples[faulty-1].Switch = evidence.Finished
}

// fallSilent has the viewer vanish in the faulty interval. Its session lasts one more interval, and ends with a sample
// of the given length and wait, in milliseconds.
func (s *scene) fallSilent(length, waited int64) {
	at(s.session).WaitedMs, s.session.Samples[faulty+1].WaitedMs = 4000, 5000
	at(s.session).From-- // a relay's intervals differ a little
	last := &s.session.Samples[faulty+2]
	last.To, last.WaitedMs = last.From+length, waited
	s.session.Samples, s.player.Samples = s.session.Samples[:faulty+3], s.player.Samples[:faulty]
}

// watchHLS has the viewer watch in an HLS player, and returns the series of the HLS server.
func (s *scene) watchHLS() *evidence.Series {
	s.session.Samples, s.player.Transport = nil, "hls"
	return s.add(newSeries(evidence.HLS, "hls-7", "", "7001"))
}

// later is an operator's question about the whole scene, the next day.
func later() Question {
	return Question{From: start, To: start.Add(time.Hour), Now: start.Add(24 * time.Hour), Operator: true, Region: func(string) string { return "east" }}
}
