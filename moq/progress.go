package moq

import "time"

// progress is how much of a track or broadcast has arrived between two samples.
type progress struct {
	bytes    uint64
	encoded  uint64        // the bitrate by timestamps, see encodedRate
	covered  uint64        // the bytes that such a bitrate stands for, see meter.cover
	advanced bool          // readers that keep the order of frames got further
	lag      time.Duration // see meter.take
	overdue  time.Duration // see meter.follow
	stalled  bool          // a new route does not deliver what the old one does
	pending  bool          // readers wait for the answer to a request, a first frame or the rest of a group

	// The main track is the steady one that has brought the most bytes; 0 = none is steady. Others may pause while the
	// broadcast is fine, as a microphone does that is muted.
	mainBytes   uint64
	mainOverdue time.Duration

	// The largest track is the one that has brought the most bytes, steady or not. A full link delays it first.
	largestBytes uint64
	delay        time.Duration // see meter.delay

	sources [feedEnded]sourceBytes // during a hand-over, the bytes cross different links
}

// sourceBytes is what one source has delivered.
type sourceBytes struct {
	source Source
	bytes  uint64
}

// takeBytes moves the count of a feed, which can be nil, to its source.
func (p *progress) takeBytes(f *feed) {
	if f == nil || f.bytes == 0 {
		return
	}
	for i, s := range p.sources {
		if s.source == nil || s.source == f.source {
			p.sources[i] = sourceBytes{f.source, s.bytes + f.bytes}
			f.bytes = 0
			return
		}
	}
}

// add includes the progress of a track in that of its broadcast.
func (p *progress) add(track progress) {
	p.bytes += track.bytes
	p.encoded += track.encoded
	p.covered += track.covered
	p.advanced, p.stalled = p.advanced || track.advanced, p.stalled || track.stalled
	p.pending = p.pending || track.pending
	p.lag, p.overdue = max(p.lag, track.lag), max(p.overdue, track.overdue)
	if track.largestBytes > p.largestBytes {
		p.largestBytes, p.delay = track.largestBytes, track.delay
	}
	if track.mainBytes > p.mainBytes {
		p.mainBytes, p.mainOverdue = track.mainBytes, track.overdue
	}
}

const (
	// realTime is the share of real time, in percent, that timestamps have to keep. The rest allows
	// for clocks that drift.
	realTime = 90
	// nearRealTime is the same for the delay, which has to show a link that is only a little too narrow.
	nearRealTime = 98
	// pause is how long no data has to arrive until the publisher is thought to have paused. Shorter
	// silences are those of a link that loses packets.
	pause = time.Second
	// longestOverdue is how far a track can fall behind until it is thought to have stopped on purpose.
	longestOverdue = 5 * time.Second
)

// meter measures a track. Guarded by track.mu.
type meter struct {
	bytes   uint64        // of payload since the last sample
	total   uint64        // of payload before that
	waited  time.Duration // since the last sample that found data
	known   bool          // reached is valid
	reached uint64        // the timestamp up to which nothing was missing then
	lag     time.Duration // how far reached has fallen behind real time, pauses aside
	steady  bool          // frames have followed each other without a pause
	overdue time.Duration // like lag, but pauses count
	delay   time.Duration // like lag, but by nearRealTime
	cutOff  bool          // the last data ended within a frame, so the silence since then is no pause of the publisher
	encoded encodedRate
	unrated uint64 // bytes that have arrived while encoded had no rate
}

// cover returns the bytes that the bitrate of a sample stands for. A track's first bitrate also covers what has arrived before it.
func (m *meter) cover(p progress) (bytes uint64) {
	m.unrated += p.bytes
	if p.encoded == 0 {
		return 0
	}
	bytes, m.unrated = m.unrated, 0
	return bytes
}

// follow adds a sample, before take does. It returns how overdue the frames of a steady track are.
func (m *meter) follow(elapsed time.Duration, reached, timescale uint64) time.Duration {
	if !m.steady || m.overdue > longestOverdue {
		m.steady, m.overdue = m.known && reached > m.reached && m.waited < pause/2, 0
		return 0
	}
	m.overdue = max(0, m.overdue+elapsed*realTime/100-m.played(reached, timescale, elapsed))
	return m.overdue
}

// paused reports whether the publisher seems to have paused. On a link that is shared by many flows, each can wait for
// seconds until its next turn.
func (m *meter) paused() bool { return m.waited > pause && (!m.cutOff || m.waited > longestOverdue) }

// played returns the media time since the last sample that found data. Timestamps go back when frames are reordered
// for decoding, or a missing group arrives; no more than back of that counts.
func (m *meter) played(reached, timescale uint64, back time.Duration) time.Duration {
	seconds := (float64(reached) - float64(m.reached)) / float64(timescale)
	return time.Duration(min(max(seconds, -back.Seconds()), time.Hour.Seconds()) * float64(time.Second))
}

// take adds a sample. It returns the lag if that was there before and is still growing: after a
// hiccup the frames catch up.
func (m *meter) take(elapsed time.Duration, reached, timescale uint64) (lag time.Duration) {
	m.waited += elapsed
	if m.bytes == 0 && reached == m.reached {
		return 0
	}
	before := m.lag
	played := m.played(reached, timescale, m.waited)
	m.lag = max(0, m.lag+m.waited*realTime/100-played)
	m.delay = max(0, m.delay+m.waited*nearRealTime/100-played)
	if !m.known || m.waited > pause {
		m.lag = 0
	}
	if !m.known || m.paused() {
		m.delay = 0
	}
	m.bytes, m.waited, m.known, m.reached = 0, 0, true, reached
	if m.lag < before {
		return 0
	}
	return before
}

// sample returns the progress of the tracks that have readers: the sum of bytes, and the largest
// lag. elapsed is the time since the last call. With forgive the lag starts from 0.
func (b *Broadcast) sample(elapsed time.Duration, forgive bool) progress {
	p, stranded := b.sampleTracks(elapsed, forgive)
	for _, t := range stranded {
		b.retry(t, nil)
	}
	return p
}

// sampleTracks also returns the tracks that are to be requested again.
func (b *Broadcast) sampleTracks(elapsed time.Duration, forgive bool) (p progress, stranded []*Track) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, t := range b.tracks {
		t.mu.Lock()
		if forgive {
			t.meter.lag, t.meter.delay = 0, 0
		}
		one := t.sampleLocked(elapsed)
		for _, f := range t.feeds.in {
			p.takeBytes(f)
		}
		one.stalled = t.feeds.advance(elapsed, one.bytes) && !t.IsReplay()
		one.delay = max(one.delay, t.feeds.tryoutDelay()) // readers do not notice it, but the link may be full
		if t.feeds.retryDue(elapsed) {
			stranded = append(stranded, t)
		}
		t.mu.Unlock()
		p.add(one)
	}
	return p, stranded
}

func (t *Track) sampleLocked(elapsed time.Duration) progress {
	m := &t.meter
	reached, ok := t.reachedLocked()
	p := progress{bytes: m.bytes, advanced: ok && (!m.known || reached != m.reached)}
	if f := t.feeds.newest(); f != nil && t.holders > 0 && !t.complete {
		p.pending = !f.answered || !ok || f.open > 0
	}
	if !ok || t.info == nil || t.complete || t.readersLocked() == 0 {
		*m = meter{}
		return p
	}
	// A catalog has the timestamp 0 in all its frames, and a replay is not read in real time.
	overdue := m.follow(elapsed, reached, t.info.Timescale)
	if lag := m.take(elapsed, reached, t.info.Timescale); reached > 0 && !t.IsReplay() {
		p.lag, p.overdue = lag, overdue
		p.encoded = m.encoded.take(t.info.Timescale)
		if !m.paused() {
			p.delay = m.delay
		}
		if !m.paused() && m.cutOff {
			p.delay += m.waited
		}
	}
	m.cutOff = t.edgeLocked().pending > 0
	p.covered = m.cover(p)
	m.total += p.bytes
	p.largestBytes = m.total
	if m.steady {
		p.mainBytes = m.total
	}
	return p
}

// reachedLocked returns the timestamp of the last frame in the oldest group that is still arriving,
// or else in the newest. The newest alone would hide a narrow link, over which it is sent first.
func (t *Track) reachedLocked() (timestamp uint64, ok bool) {
	g := t.oldestArrivingLocked(0)
	if g == nil {
		return 0, false
	}
	_, timestamp = g.spanLocked()
	return timestamp, true
}

// oldestArrivingLocked returns the group that reachedLocked is about, or nil. It looks back no further than the group from.
func (t *Track) oldestArrivingLocked(from uint64) *Group {
	g := t.edgeLocked()
	open := 0
	for _, f := range t.feeds.in[:feedSecond] {
		if f != nil {
			open += f.open
		}
	}
	for i := len(t.framed) - 1; i >= 0 && open > 0 && t.framed[i].Sequence >= from; i-- {
		if older := t.framed[i]; older.arrivingLocked() {
			g, open = older, open-len(older.writers)
		}
	}
	return g
}
