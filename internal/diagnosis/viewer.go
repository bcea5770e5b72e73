package diagnosis

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

const (
	// minViewerHarmMs is the shortest freeze of a viewer that is a fault.
	minViewerHarmMs = 1000
	// hlsLagMs is how much later than the server an HLS player can stall, because it waits for whole segments.
	hlsLagMs = 10_000
	// frameMs is what a dropped frame is taken to cost.
	frameMs = 33
	// uncountedWaitMs is how much of a wait the last sample of a session can lack. A relay counts waits when it polls, once
	// in [evidence.JitterBuffer] or on a busy machine in twice that, and a session ends between two polls.
	uncountedWaitMs = int64(2 * evidence.JitterBuffer / time.Millisecond)
)

// transportHLS is the [evidence.Series.Transport] of a player that plays HLS.
const transportHLS = "hls"

// viewer has the series of one viewer, and judges them against the stream's.
type viewer struct {
	path              *Path
	now               time.Time
	sessions, players []*evidence.Series
}

func newViewer(series []evidence.Series) (v viewer) {
	for i := range series {
		switch s := &series[i]; {
		case len(s.Samples) == 0:
		case s.Observer == evidence.Session:
			v.sessions = append(v.sessions, s)
		case s.Observer == evidence.Player:
			v.players = append(v.players, s)
		}
	}
	return v
}

// Viewer judges one viewer. While its player reports, that decides whether there was a fault, since only the player knows its buffer.
// At other times the relay's measurements do.
func (p *Path) Viewer(q Question, series []evidence.Series) apitypes.Answer {
	v := newViewer(series)
	v.path, v.now = p, q.Now
	var found []fault
	for _, s := range v.players {
		found = append(found, faults(s, q.period(), minViewerHarmMs, v.harmAt(s), v.blame)...)
	}
	found = append(found, v.interruptionFaults(q.period())...)
	for _, s := range v.sessions {
		found = append(found, v.sessionFaults(s, q.period())...)
	}
	found = withoutMinor(joined(found), minViewerHarmMs)
	good := "The relay delivered the stream in time. The player did not report."
	if measured(v.players, q.period()) {
		good = "The video played without a freeze."
	}
	return answer(q, measured(slices.Concat(v.sessions, v.players), q.period()), found, good)
}

// witnesses returns the series that tell when the viewer watched: its players, and its sessions without reports. A session stays
// open while its player is paused or hidden.
func (v viewer) witnesses() []*evidence.Series {
	unreported := slices.DeleteFunc(slices.Clone(v.sessions), func(s *evidence.Series) bool {
		return measured(v.players, span{s.Samples[0].From, finalSample(s).To})
	})
	return slices.Concat(v.players, unreported)
}

// unreported leaves out the faults at times about which a player has reported.
func (v viewer) unreported(found []fault) []fault {
	return slices.DeleteFunc(found, func(f fault) bool { return look(v.now, v.players, f.span).covered })
}

// harmAt returns the measure of harm for a player. One that plays HLS also waits after a show, until its playlist ends.
func (v viewer) harmAt(player *evidence.Series) func(evidence.Sample) int64 {
	return func(s evidence.Sample) int64 {
		if s.StalledMs > 0 && player.Transport == transportHLS && v.path.justOver(spanOf(s)) {
			return 0
		}
		return screenHarm(s)
	}
}

// screenHarm returns for how long a player did not show what it should have.
func screenHarm(s evidence.Sample) int64 {
	harm := s.StalledMs
	if s.Stuttering() {
		harm = max(harm, min(s.DroppedFrames*frameMs, s.LengthMs()))
	}
	if s.Error != "" {
		harm = max(harm, minViewerHarmMs)
	}
	return harm
}

// sessionFaults returns the faults of a session, and of its relay, at times about which no player has reported.
func (v viewer) sessionFaults(s *evidence.Series, in span) []fault {
	in = span{max(in.from, s.Samples[0].From), min(in.to, v.presentUntil(s))}
	if in.length() <= 0 {
		return nil
	}
	found := faults(s, in, minViewerHarmMs, sessionHarm, v.blame)
	for _, edge := range v.path.byHop[s.Hop] {
		for _, f := range v.path.faultsAt(v.now, edge, in) {
			if reads(s, edge, f.span) && f.overlap(in) > f.length()/2 {
				found = append(found, f)
			}
		}
	}
	return v.unreported(found)
}

// presentUntil returns until when a session had its viewer. One that falls silent and never returns has left, as by closing a
// laptop. The last samples of an open session may still be on their way.
func (v viewer) presentUntil(s *evidence.Series) int64 {
	end := finalSample(s).To
	if !s.Ended {
		return end + Settle.Milliseconds()
	}
	if measured(slices.Concat(v.sessions, v.players), span{end + slackMs, end + Margin.Milliseconds()}) {
		return end
	}
	return silentSince(s)
}

// silentSince returns from when the data of a session waited nearly all the time until its end, or else that end.
func silentSince(s *evidence.Series) int64 {
	first, uncounted := len(s.Samples), uncountedWaitMs
	for first > 0 && s.Samples[first-1].WaitedMs >= (s.Samples[first-1].LengthMs()-uncounted)*9/10 {
		first, uncounted = first-1, 0
	}
	if sum(s.Samples[first:]).WaitedMs == 0 {
		return finalSample(s).To
	}
	if first > 0 && s.Samples[first-1].WaitedMs > 0 { // the silence began within that sample
		first--
	}
	return s.Samples[first].From
}

// sessionHarm returns for how long a relay could not deliver to a viewer.
func sessionHarm(s evidence.Sample) int64 {
	if s.DroppedGroups > 0 && s.Impaired() {
		return max(s.WaitedMs, groupMs)
	}
	return s.WaitedMs
}

// reads reports whether a session may have got the broadcast of a relay's series in a span. One that read transcoded video also
// got the source's audio.
func reads(session, edge *evidence.Series, in span) bool {
	samples := during(session, in.widened())
	return len(samples) == 0 || sum(samples).Transcoded || !edge.Samples[0].Transcoded
}

// servers returns the series of the relays or HLS servers that delivered to the viewer in a span. adjacent is false if those are
// unknown, and the series are of the stream's source.
func (v viewer) servers(at *evidence.Series, in span) (found []*evidence.Series, adjacent bool) {
	if at.Transport == transportHLS {
		found = v.path.byObserver[evidence.HLS]
	}
	for _, s := range v.sessions {
		open := span{s.Samples[0].From, finalSample(s).To}
		if !s.Ended {
			open.to += Settle.Milliseconds()
		}
		for _, edge := range v.path.byHop[s.Hop] {
			if open.overlap(in.widened()) > 0 && reads(s, edge, in) && !slices.Contains(found, edge) {
				found = append(found, edge)
			}
		}
	}
	if len(found) == 0 {
		return v.path.sources("", false), false
	}
	return found, true
}

// blame returns the cause of a harmful sample of a player or session.
func (v viewer) blame(at stall) cause {
	c := v.locate(at)
	if c.reason == slowDevice {
		return v.path.blameDamage(spanOf(at.sample()), c)
	}
	return c
}

// locate finds the cause of a harmful sample, supposing that the video which arrived could be decoded.
func (v viewer) locate(at stall) cause {
	in := spanOf(at.sample())
	if at.series.Transport == transportHLS {
		in.from -= hlsLagMs
	}
	servers, adjacent := v.servers(at.series, in)
	server, session := look(v.now, servers, in), look(v.now, v.sessions, in)
	offAir := look(v.now, v.path.interrupted(in), in)
	harm := max(at.harmAround(screenHarm), at.harmAround(sessionHarm))
	switch {
	case explains(offAir.signs.StalledMs, harm):
		return v.path.trace(v.now, offAir.worst)
	case explains(server.signs.StalledMs, harm): // the burst after a stall also makes a session wait
		return v.path.trace(v.now, server.worst)
	case explains(server.signs.PausedMs, harm):
		return cause{reason: overloaded, at: server.series}
	case server.stopped != nil && adjacent:
		return cause{reason: died, at: server.stopped}
	}
	if c, found := blameLastMile(at, server, session); found {
		return c
	}
	if server.signs.StalledMs > 0 {
		return v.path.trace(v.now, server.worst)
	}
	return blameByElimination(at, server, session, adjacent)
}

// blameLastMile finds a cause between the server and the screen that shows in a measurement.
func blameLastMile(at stall, server, session view) (c cause, found bool) {
	sample, connection := at.sample(), session.signs
	// A device that is too busy to read also makes the relay wait, so only loss and queueing speak against it.
	congested := connection.Lossy() || connection.Queueing()
	hadMedia := sample.StalledMs > 0 && 2*sample.BufferedStallMs >= sample.StalledMs
	onlyStuttered := sample.Stuttering() && sample.StalledMs < minViewerHarmMs
	switch {
	case (hadMedia || onlyStuttered) && !congested:
		return cause{reason: slowDevice, at: at.series}, true
	case server.signs.OutOfBandwidth(), server.signs.OutOfCPU() && !connection.Lossy():
		return cause{reason: overloaded, at: server.series}, true
	case connection.Impaired():
		return cause{reason: poorConnection, at: session.series}, true
	}
	return c, false
}

// blameByElimination finds the cause of a player's stall that no measurement of the fleet shows.
func blameByElimination(at stall, server, session view, adjacent bool) cause {
	c := cause{reason: unexplained, at: at.series, presumed: true}
	hls := at.series.Transport == transportHLS
	serverCleared := adjacent && server.covered
	switch {
	case server.awaited && !serverCleared:
		c.reason = awaited
	case !serverCleared || at.sample().StalledMs == 0:
	case hls || session.series != nil && !session.series.SeesNetwork:
		c.reason = poorConnection
	case session.covered:
		c.reason = slowDevice
	case session.awaited:
		c.reason = awaited
	}
	return c
}
