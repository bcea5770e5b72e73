package ingress

import (
	"context"
	"errors"
	"math"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// headWait is how long the missing start of a group is fetched for.
const headWait = 2 * time.Second

// Subgroups writes the streams of objects of one subscription to its track.
type Subgroups struct {
	Track *moq.TrackWriter
	// Run starts a goroutine of the session, unless that has ended.
	Run func(func(context.Context)) bool
	// Fetch reads a group up to an object, and closes w unless it fails.
	Fetch func(ctx context.Context, w *moq.GroupWriter, last moq.Limit) error

	joined atomic.Bool // the start of a group has been fetched
}

// Begins reports whether a stream counts as the arrival of a group.
func (s *Subgroups) Begins(group, subgroup uint64) bool {
	return subgroup == 0 && !s.Track.Track().Extended() || len(s.Track.Track().Sequences(group, group)) == 0
}

// Copy writes a stream whose first object has that header; nil if it is empty. The caller ends w, unless that is nil.
func (s *Subgroups) Copy(group uint64, h moq.Subgroup, in *Reader, f ObjectFormat, first *ObjectHeader) (w *moq.GroupWriter, err error) {
	switch {
	case first == nil && (!h.EndsGroup || h.Joined || h.ID != 0): // it does not stand for an empty group
		return nil, nil
	case first == nil:
		return s.Track.Subgroup(group, h, Clock{})
	case first.ID == 0 && first.Status == moq.StatusEndOfTrack:
		return nil, s.Track.WriteEndOfTrack(group, h, Clock{})
	}
	h.First = first.ID
	if w, err = s.Track.Subgroup(group, h, Clock{}); err != nil {
		return nil, err
	}
	if (h.Joined || h.Partial) && h.First > 0 && !s.joined.Swap(true) {
		s.fetchHead(group, h.First)
	}
	return w, CopyObjects(w, in, f, *first)
}

// Omit records that a stream has ended with err before its first object. If the session has ended, another route may bring it.
func (s *Subgroups) Omit(group uint64, h moq.Subgroup, err error) {
	if !errors.Is(err, moq.ErrClosed) {
		s.Track.Omit(group, h, err)
	}
}

// fetchHead completes the group in which the subscription starts, so that readers of frames need not wait for the next.
func (s *Subgroups) fetchHead(group, below uint64) {
	w := s.Track.Head(group, below)
	if w == nil {
		return
	}
	if !s.Run(func(ctx context.Context) {
		ctx, cancel := context.WithTimeoutCause(ctx, headWait, moq.ErrTimeout)
		defer cancel()
		if err := s.Fetch(ctx, w, moq.Limit{Set: true, V: below - 1}); err != nil {
			w.Abort(moq.ErrNotFound)
		}
	}) {
		w.Abort(moq.ErrClosed)
	}
}

// restore fetches a group of objects and adds it to the track, in the subgroups that it was published in. Its datagrams
// are left out: their time has passed.
func restore(ctx context.Context, w *moq.TrackWriter, sequence uint64, priority uint8) error {
	f, err := w.Track().FetchObjects(ctx, sequence, 0, math.MaxUint64, priority)
	if err != nil {
		return err
	}
	defer f.Close()
	var (
		streams []*restored
		byID    = make(map[uint64]*restored)
		last    = new(restored)
	)
	for {
		p, state, ok, err := f.Next()
		if err == nil && !ok && state == moq.Open {
			err = f.Wait(ctx)
		}
		if err != nil {
			return err
		}
		if state == moq.Done {
			break
		}
		if p.Start && p.Object == nil {
			p.Object = &moq.Object{ID: p.ID(), Stamped: true, Priority: moq.DefaultTrackInfo.Priority}
		}
		switch o := p.Object; {
		case !p.Start:
		case o.Datagram:
			last = new(restored)
		case byID[o.Subgroup] == nil:
			last = &restored{h: moq.Subgroup{ID: o.Subgroup, First: o.ID, Priority: o.Priority}}
			byID[o.Subgroup], streams = last, append(streams, last)
		default:
			last = byID[o.Subgroup]
		}
		last.parts = append(last.parts, p)
	}
	last.h.EndsGroup = true
	for _, s := range streams {
		s.write(w, sequence)
	}
	return nil
}

// restored is a subgroup of a fetched group.
type restored struct {
	h     moq.Subgroup
	parts []moq.Part
}

// write adds it to the track, unless it has arrived in the meantime.
func (s *restored) write(track *moq.TrackWriter, sequence uint64) {
	w, err := track.Subgroup(sequence, s.h, Clock{})
	if err != nil {
		return
	}
	w.Fetched()
	for _, p := range s.parts {
		if p.Start {
			err = w.BeginObject(p.Timestamp, p.Size, *p.Object)
		}
		if err == nil {
			_, err = w.Write(p.Payload)
		}
		if err != nil {
			w.Abort(err)
			return
		}
	}
	_ = w.Close() // it aborts the subgroup if it fails
}

// GroupRequest returns a request for a new group that is to be sent now. Otherwise later fires when one may be; it is nil
// if none waits.
func GroupRequest(w *moq.TrackWriter) (next moq.Limit, later <-chan time.Time) {
	next, wait := w.TakeGroupRequest(time.Now())
	if wait > 0 {
		later = time.After(wait)
	}
	return next, later
}
