package onair

import (
	"cmp"
	"slices"
	"time"
)

const (
	// IdleAfter is how long a stream stays live without a publisher, who may be reconnecting or moving to another relay.
	IdleAfter = 15 * time.Second
	// changeAfter is how long an encoder may be away before another one that is connected counts as its successor.
	changeAfter = 5 * time.Second
	// recordAfter is how long an archive may take to begin or continue a recording.
	recordAfter = 10 * time.Second
	// maxUpdates bounds what one round saves. Other streams wait for a later one.
	maxUpdates = 1000
)

// Sight is what relays report about a stream at one moment.
type Sight struct {
	Viewers  int64
	Encoders []string // of its publishers
	Nameless bool     // it has a publisher whose token the store has no more
	Record   bool     // an archive should be recording it
	Recorded bool     // and one is
}

func (s Sight) published() bool { return s.Nameless || len(s.Encoders) > 0 }

// Board has the streams that are live or watched. It is not safe for concurrent use.
type Board struct{ streams map[string]*entry }

type entry struct {
	Status
	saved   Status
	savedAt time.Time
	sight   Sight
	gone    time.Time // since when it has no publisher
	away    time.Time // since when its encoder is not among them
	missing time.Time // since when it is published and not recorded
}

// NewBoard returns a board without streams.
func NewBoard() *Board { return &Board{make(map[string]*entry)} }

// Has reports whether a stream is on the board.
func (b *Board) Has(stream string) bool { return b.streams[stream] != nil }

// Add puts a stream on the board, as it was saved.
func (b *Board) Add(s Status) { b.streams[s.Stream] = &entry{Status: s, saved: s} }

// Round takes what relays report, by stream, and returns what is to be saved. If that fails, the board must be replaced.
// partial says that relays may be missing, as after a start of the API: then nothing ends and no figure falls.
func (b *Board) Round(now time.Time, sights map[string]*Sight, rates map[string]int64, partial bool) []Update {
	due := make(map[string][]*entry) // by account
	for id, e := range b.streams {
		rate, measured := rates[id]
		if !measured {
			rate = Unknown
		}
		e.observe(now, *cmp.Or(sights[id], &Sight{}), rate, partial)
		switch {
		case e.change(now) != None, e.Status != e.saved, !e.Open.Start.IsZero() && !e.Open.Start.Equal(minute(now)):
			due[e.Scope] = append(due[e.Scope], e)
		case !e.Live && e.Open.Start.IsZero():
			delete(b.streams, id)
		}
	}
	var updates []Update
	for _, e := range fairly(now, due) {
		updates = append(updates, e.update(now))
	}
	return updates
}

// fairly picks up to maxUpdates streams, from each account in turn: first those that have changed, then those that have
// waited longest.
func fairly(now time.Time, due map[string][]*entry) []*entry {
	urgency := func(a, b *entry) int {
		return cmp.Or(cmp.Compare(min(b.change(now), 1), min(a.change(now), 1)), a.savedAt.Compare(b.savedAt))
	}
	var turns [][]*entry
	for _, own := range due {
		slices.SortFunc(own, urgency)
		for i, e := range own[:min(len(own), maxUpdates)] {
			if i == len(turns) {
				turns = append(turns, nil)
			}
			turns[i] = append(turns[i], e)
		}
	}
	var picked []*entry
	for _, turn := range turns {
		slices.SortFunc(turn, urgency)
		picked = append(picked, turn[:min(len(turn), maxUpdates-len(picked))]...)
	}
	return picked
}

func minute(t time.Time) time.Time { return t.UTC().Truncate(time.Minute) }

// since returns when a condition began that holds now, or zero if it does not hold.
func since(began, now time.Time, holds bool) time.Time {
	if !holds {
		return time.Time{}
	}
	return cmp.Or(began, now)
}

func (e *entry) observe(now time.Time, s Sight, rate int64, partial bool) {
	e.sight = s
	e.gone = since(e.gone, now, !partial && !s.published())
	e.away = since(e.away, now, !partial && !s.Nameless && !slices.Contains(s.Encoders, e.Encoder))
	e.missing = since(e.missing, now, s.published() && s.Record && !s.Recorded)
	if s.published() && !s.Record {
		e.Unrecorded = false
	}
	if partial {
		s.Viewers = max(s.Viewers, e.Viewers)
	}
	switch {
	case !e.gone.IsZero(), !e.Live && !s.published():
		e.Bitrate = 0
	case !partial, !e.Live, rate != Unknown:
		e.Bitrate = rate
	}
	e.Viewers = s.Viewers
	e.record(now)
}

// record notes the present figures in the peak and in the open point.
func (e *entry) record(now time.Time) {
	if e.Viewers > e.Peak {
		e.Peak, e.PeakAt = e.Viewers, now
	}
	if !e.Live && e.Viewers == 0 {
		return
	}
	if e.Open.Start.IsZero() {
		e.Open = Point{Start: minute(now), Bitrate: Unknown}
	}
	if e.Open.Start.Equal(minute(now)) {
		e.Open.Viewers, e.Open.Bitrate = max(e.Open.Viewers, e.Viewers), max(e.Open.Bitrate, e.Bitrate)
	}
}

func (e *entry) change(now time.Time) Change {
	switch {
	case !e.Live && e.sight.published():
		return WentLive
	case e.Live && !e.gone.IsZero() && now.Sub(e.gone) >= IdleAfter:
		return WentIdle
	case e.Live && len(e.sight.Encoders) > 0 && !e.away.IsZero() && now.Sub(e.away) >= changeAfter:
		return EncoderChanged
	case e.Live && !e.Unrecorded && !e.missing.IsZero() && now.Sub(e.missing) >= recordAfter:
		return RecordingMissing
	case e.Unrecorded && e.sight.Recorded:
		return RecordingResumed
	}
	return None
}

// update makes the change that is due, and closes a minute that is over.
func (e *entry) update(now time.Time) Update {
	u := Update{Change: e.change(now)}
	switch u.Change {
	case WentLive:
		e.Live, e.Since, e.Encoder, e.Peak, e.PeakAt, e.away = true, now, "", 0, time.Time{}, time.Time{}
		if len(e.sight.Encoders) > 0 {
			e.Encoder = slices.Min(e.sight.Encoders)
		}
	case WentIdle:
		e.Live, e.Since, e.Unrecorded = false, e.gone, false
	case EncoderChanged:
		u.Previous, e.Encoder, e.away = e.Encoder, slices.Min(e.sight.Encoders), time.Time{}
	case RecordingMissing, RecordingResumed:
		e.Unrecorded = u.Change == RecordingMissing
	case None:
	}
	if !e.Open.Start.Equal(minute(now)) {
		u.Closed, e.Open = e.Open, Point{}
	}
	e.record(now)
	u.Status, e.saved, e.savedAt = e.Status, e.Status, now
	return u
}
