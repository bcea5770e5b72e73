package live

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
)

// This file keeps what a stream has sent in private from those who may watch it only since it was made public.

// firstSince returns the lowest segment that has begun since a time, and waits until one is complete; 0 = all that are served have.
func (x *rendition) firstSince(ctx context.Context, since time.Time) (first uint64, err error) {
	if since.IsZero() {
		return 0, nil
	}
	_, err = x.Await(ctx, func(m *playlist.Media) bool {
		first = firstSince(m, since, x.availabilityLocked())
		return first < m.Next() || m.Ended
	})
	return first, err
}

// firstSince is that for a playlist whose segments stay available for some time after they have left it. It goes by this server's
// clock and the lengths of the segments, since their dates are the publisher's.
func firstSince(m *playlist.Media, since time.Time, available time.Duration) uint64 {
	began := m.Segments[len(m.Segments)-1].Completed.Add(-m.Target) // a stream that has just begun lists it up to that late
	for _, s := range slices.Backward(m.Segments) {
		length := s.Duration
		if s.Next != nil { // a pause shows only in the dates
			length = max(length, time.Duration(s.Next.Date-s.Date)*time.Millisecond)
		}
		if s.Completed.Before(began) {
			began = s.Completed
		}
		if began = began.Add(-length); began.Before(since) {
			return s.Sequence + 1
		}
	}
	if began.Add(-2 * available).Before(since) {
		return m.Segments[0].Sequence
	}
	return 0
}

// precedes reports whether the segment of a request lies before the first that its viewer gets.
func (x *rendition) precedes(ctx context.Context, q message.Request) bool {
	if q.First == 0 {
		return false
	}
	sequence, ok := x.locate(ctx, q)
	return !ok || sequence < q.First
}

// opening is when a stream became public, by this server's clock and by the dates of its playlists. It is worked out once, so that
// no date range comes and goes.
type opening struct {
	at   time.Time
	date int64
}

// sentSinceLocked returns the date ranges of a playlist that were sent since a time; zero = all.
func (st *Stream) sentSinceLocked(all []playlist.DateRange, m *playlist.Media, since time.Time) []playlist.DateRange {
	if since.IsZero() {
		return all
	}
	if !st.opened.at.Equal(since) {
		st.opened = opening{since, dateAt(m, since)}
	}
	return slices.DeleteFunc(slices.Clone(all), func(r playlist.DateRange) bool { return r.Sent < st.opened.date })
}

// dateAt returns the date that a live playlist had reached at a time of this server's clock. It is late rather than early, and
// positive.
func dateAt(m *playlist.Media, at time.Time) int64 {
	date := int64(1)
	for _, s := range m.Segments { // the one that was delayed least decides
		date = max(date, s.Date+(s.Duration+at.Sub(s.Completed)).Milliseconds())
	}
	if followed := m.Segments[len(m.Segments)-1].Completed.Sub(m.Segments[0].Completed); followed < m.Target {
		date += m.Target.Milliseconds() // a stream that has just begun lists a segment up to that late
	}
	return date
}
