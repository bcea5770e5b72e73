package media

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq"
)

// Priorities of tracks: without a catalog nobody plays, and gaps in sound are noticed before those in pictures.
const (
	catalogPriority = 100
	audioPriority   = 80
	videoPriority   = 60
)

const (
	// maxAge is how long relays keep groups, for viewers who are late.
	maxAge = 30 * time.Second
	// keySkew is how far apart the key frames of renditions may be and still start groups of the same number.
	keySkew = 200 * time.Millisecond
	// Audio follows the groups of video within these bounds. Players lose audio in very short groups.
	minAudioGroup, maxAudioGroup = 400 * time.Millisecond, 30 * time.Second
	// msfInterval is how often the MSF catalog is repeated. Shaka Player can miss the first object of a track.
	msfInterval = time.Second
	// maxNames is after how many changes of format the names of tracks are used again, so that they do not pile up.
	maxNames = 1000
)

// Writer publishes samples as tracks of a broadcast, with their catalogs. Each key frame starts a group. Renditions whose key
// frames all coincide have the same group numbers, and audio starts its groups at the same times, so that players can join and change
// quality there. Audio alone has a group a second. One goroutine uses a Writer.
type Writer struct {
	// Warn is called, from within the methods, for each sample that is dropped or gets another time; nil = nobody listens.
	Warn func(Warning)
	// HLSTarget is the target duration of HLS segments, 2 to 10 s; 0 = that of the first video group. HLSPart is the part target
	// of Low-Latency HLS, from 0.2 s; 0 = 0.5 s. Set them before the first call of Tracks.
	HLSTarget, HLSPart time.Duration
	// MSFVersion is the version that the MSF catalog states: "1", "draft-01" or "draft-02"; "" = "1". No value suits all players.
	MSFVersion string
	// Restamped says that the samples come from a [Restamper], so that nothing is corrected twice.
	Restamped bool
	// DataTracks are listed in the first catalogs, so that players subscribe before the first message: names for
	// [Writer.Message], and [EventTrack]. Set them before the first call of Tracks.
	DataTracks []string

	b         *moq.Broadcast
	run       string // set by the first call of Tracks
	hang, msf catalogTrack
	tracks    []*outgoing
	retired   []*outgoing // replaced by others that have not started yet
	names     map[string]int
	strays    Restamper
	index     *indexer // set with run
	failed    error    // of a held sample that Restart has published
	line      timeline
	clock     wallClock
	sync      *hangSync // nil until the first groups have been measured
	data      dataTracks
	newest    boundary // the video group with the highest number; zero = none yet

	bitrateGrown bool // with the last sample
}

// boundary is the start of a video group.
type boundary struct {
	number uint64
	pts    time.Duration
}

// catalogTrack has a group for each version of a catalog.
type catalogTrack struct {
	*moq.TrackWriter
	next    uint64
	written time.Time
}

func (c *catalogTrack) write(now time.Time, catalog []byte) error {
	if err := c.WriteGroup(c.next, moq.Frame{Payload: catalog}); err != nil {
		return fmt.Errorf("write catalog: %w", err)
	}
	c.next, c.written = c.next+1, now
	return nil
}

// NewWriter publishes into b, which is announced by the caller.
func NewWriter(b *moq.Broadcast) (*Writer, error) {
	w := &Writer{b: b, names: make(map[string]int)}
	w.strays = Restamper{Next: w.place, Warn: w.warn}
	info := moq.TrackInfo{Priority: catalogPriority, Timescale: 1_000_000}
	var err error
	if w.hang.TrackWriter, err = b.Create(HangCatalog, info); err != nil {
		return nil, fmt.Errorf("create catalog: %w", err)
	}
	if w.msf.TrackWriter, err = b.Create(MSFCatalog, info); err != nil {
		return nil, fmt.Errorf("create catalog: %w", err)
	}
	return w, nil
}

// Tracks says what follows. A track keeps its name if at most its parameter sets change. Otherwise it gets another, so that no
// player feeds a decoder with what it was not made for.
func (w *Writer) Tracks(now time.Time, all []*Track) error {
	if len(all) > MaxTracks {
		return errTracks
	}
	if err := w.strays.Tracks(all); err != nil {
		return err
	}
	if err := w.createDeclared(all); err != nil {
		return err
	}
	if w.run == "" {
		w.run, w.index = replay.NewRun(now), newIndexer(w)
	}
	w.retire()
	var next []*outgoing
	for _, t := range playableFirst(all) {
		if o := w.continued(t, all); o != nil && !slices.Contains(next, o) {
			o.source, next = t, append(next, o)
			continue
		}
		o := &outgoing{Track: t, source: t, name: w.name(t), warn: w.warn, index: w.index}
		if transcoded.Required(t.Codec) {
			o.report(WarnCodec, "most browsers, HLS and restreams get "+transcoded.CodecName(t.Codec)+" only from a transcoder",
				"send AAC, or switch on transcoding for this stream")
		}
		priority := uint8(audioPriority)
		if t.Video {
			priority = videoPriority
		}
		var err error
		if o.w, err = w.b.Create(o.name, moq.TrackInfo{Priority: priority, MaxAge: maxAge, Timescale: uint64(t.Timescale)}); err != nil {
			return fmt.Errorf("create track %s: %w", o.name, err)
		}
		next = append(next, o)
	}
	for _, o := range w.tracks {
		if !slices.Contains(next, o) {
			w.retired = append(w.retired, o)
		}
	}
	w.tracks = next
	var highest uint64 // the rendition with the most groups may have left
	for _, o := range next {
		if o.Video {
			highest = max(highest, o.number)
		}
	}
	w.newest.number = cmp.Or(highest, w.newest.number)
	if err := w.index.list(next); err != nil {
		return err
	}
	return w.publish(now)
}

// playableFirst moves audio that needs a transcoder to the end, so that other audio gets the first name and is the default.
func playableFirst(all []*Track) []*Track {
	var playable, others []*Track
	for _, t := range all {
		if transcoded.Required(t.Codec) {
			others = append(others, t)
		} else {
			playable = append(playable, t)
		}
	}
	return append(playable, others...)
}

// continued returns the track in which one of a new list goes on; nil = none.
func (w *Writer) continued(t *Track, all []*Track) *outgoing {
	found := w.find(t)
	for _, o := range w.tracks {
		if found == nil && t.continues(o.Track) && !slices.Contains(all, o.source) {
			found = o
		}
	}
	return found
}

func (w *Writer) name(t *Track) string {
	kind := t.kind()
	for {
		name := kind
		if w.names[kind] = w.names[kind]%maxNames + 1; w.names[kind] > 1 {
			name += strconv.Itoa(w.names[kind])
		}
		if !slices.ContainsFunc(w.tracks, func(o *outgoing) bool { return o.name == name }) {
			return name
		}
	}
}

// publish writes both catalogs.
func (w *Writer) publish(now time.Time) error {
	w.index.named = w.index.Decided()
	if err := w.hang.write(now, w.hangCatalog()); err != nil {
		return err
	}
	return w.msf.write(now, msfCatalog(w.tracks, false, w.run, w.MSFVersion, w.data.listed...))
}

// Restart says that the source starts anew, as an encoder does that reconnects. The broadcast's time continues after the real gap.
// Without this call, only a jump of more than a second back or ten ahead counts as a restart.
func (w *Writer) Restart() {
	w.failed = w.strays.Flush()
	w.line.broken, w.data.restartedAt = true, w.data.taken
	for _, o := range w.tracks {
		o.time.begun, o.continuous = false, false
	}
}

// Flush publishes the audio that waits for the second packet of its fragment. Call it when the source has fallen silent.
// The next call of Sample returns what has gone wrong.
func (w *Writer) Flush() {
	for _, o := range w.tracks {
		w.failed = cmp.Or(w.failed, o.flush())
	}
}

// Sample publishes a sample of a track that was listed last. It may keep the payload until the next one.
func (w *Writer) Sample(now time.Time, t *Track, s Sample) error {
	if w.find(t) == nil {
		return errors.New("media: sample of a track that was not listed")
	}
	if w.failed != nil {
		return w.failed
	}
	s.sourcePTS = s.PTS
	if w.leading().source == t {
		w.data.taken++
	}
	if w.Restamped {
		return w.place(now, t, s)
	}
	return w.strays.Sample(now, t, s)
}

func (w *Writer) find(t *Track) *outgoing {
	if i := slices.IndexFunc(w.tracks, func(o *outgoing) bool { return o.source == t }); i >= 0 {
		return w.tracks[i]
	}
	return nil
}

func (w *Writer) warn(warning Warning) {
	if w.Warn != nil {
		w.Warn(warning)
	}
}

// place publishes a sample at its time in the broadcast.
func (w *Writer) place(now time.Time, t *Track, s Sample) error {
	o := w.find(t)
	breaks := o.time.breaks
	offset := t.Units(w.line.place(now, t.Time(s.DTS), &o.time))
	changed := w.clock.observe(now, t.Time(s.PTS), t.Time(s.PTS+offset))
	s.DTS += offset
	s.PTS += offset
	if o.time.breaks != breaks {
		o.jumped, o.measured = true, 0
	}
	changed = o.measureJitter(s) || changed
	changed = o.detectCaptions(s) || changed
	// Some players restart their audio with each catalog. So the bitrate of audio waits for the next one, and that of video for the
	// next sample, with which the first group's end names the index.
	changed = changed || w.bitrateGrown
	w.bitrateGrown = o.measureBitrate(s) && t.Video
	w.index.now = now
	var err error
	if changed || w.index.Decided() && !w.index.named {
		err = w.publish(now)
	} else if now.Sub(w.msf.written) >= msfInterval {
		err = w.msf.write(now, msfCatalog(w.tracks, false, w.run, w.MSFVersion, w.data.listed...))
	}
	if err == nil {
		err = w.advanceData(now, o, s)
	}
	switch {
	case err != nil:
		return err
	case s.DTS < 0:
		o.continuous = false
		o.report(WarnTimestamp, "frames from long before the start of the other tracks are left out", adviceClock)
		return nil
	case t.Video:
		return w.video(o, s)
	}
	return w.audio(o, s)
}

// renditions counts the video tracks.
func (w *Writer) renditions() (n int) {
	for _, o := range w.tracks {
		if o.Video {
			n++
		}
	}
	return n
}

func (w *Writer) video(o *outgoing, s Sample) error {
	if !s.Key && !o.continuous {
		o.report(WarnNoKey, "pictures before the first key frame are left out", adviceKeys)
		return nil
	}
	s = o.retime(s)
	if s.Key {
		o.checkKey(s)
		next := boundary{o.number + 1, o.Time(s.PTS)}
		if o.number == 0 { // later no number is left out: subscribers would wait for it
			if next.number = w.newest.number + 1; (next.pts - w.newest.pts).Abs() <= keySkew {
				next.number = max(w.newest.number, 1)
			}
		}
		if next.number > w.newest.number {
			w.newest = next
			for _, o := range w.tracks {
				if next.number == 1 && o.number == 1 { // audio that was first is in this group already
					o.lastBoundary = next.pts
				}
				o.follow(next.pts)
			}
		}
		if err := w.begin(o, next); err != nil {
			return err
		}
	}
	return o.write(s)
}

func (w *Writer) audio(o *outgoing, s Sample) error {
	if o.number > 0 && s.DTS <= o.dts {
		o.report(WarnTimestamp, "sound that overlaps what came before is left out", adviceClock) // moving it would delay all after it
		return nil
	}
	at, end := o.Time(s.DTS), o.Time(s.DTS+int64(s.Duration))
	due := false
	for len(o.boundaries) > 0 && o.boundaries[0] < end {
		due, o.boundaries = true, o.boundaries[1:]
	}
	longest := time.Second
	if w.renditions() > 0 && (w.newest.number > 0 || at < firstTime+probeTime) { // or the video is about to start
		longest = maxAudioGroup
	}
	var err error
	switch {
	case o.number == 0: // it joins the first video group that it has seen
		number := w.newest.number - min(uint64(len(o.boundaries)), w.newest.number)
		if number == 0 && len(o.boundaries) > 0 {
			o.boundaries = o.boundaries[1:]
		}
		err = w.begin(o, boundary{max(number, 1), at})
	case due, at-o.began >= longest:
		err = w.begin(o, boundary{o.number + 1, at})
	}
	if err != nil {
		return err
	}
	return o.pair(s)
}

// begin starts a group. The first of a track ends those that it replaces.
func (w *Writer) begin(o *outgoing, at boundary) error {
	err := o.begin(at)
	w.retire()
	return err
}

// retire ends tracks that others have replaced.
func (w *Writer) retire() {
	for _, o := range w.retired {
		o.end()
	}
	w.retired = nil
}

// WithdrawDelay is how long after [Writer.Close] a broadcast should be withdrawn. Players show the rest meanwhile. Without a
// withdrawal they keep subscribing to the ended tracks, and a session that waits for them does not end.
const WithdrawDelay = 500 * time.Millisecond

// Close ends all tracks. The caller withdraws the broadcast.
func (w *Writer) Close() error {
	held := cmp.Or(w.strays.Flush(), w.closeData())
	for _, o := range w.tracks {
		o.end()
	}
	w.retire()
	if w.index != nil {
		held = cmp.Or(held, w.index.close(w))
	}
	err := w.msf.write(time.Time{}, msfCatalog(nil, true, w.run, w.MSFVersion))
	w.hang.Finish()
	w.msf.Finish()
	return cmp.Or(held, err)
}
