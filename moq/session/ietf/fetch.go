package ietf

import (
	"context"
	"errors"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// serveFetch answers FETCH with the objects of a range.
func (s *Session) serveFetch(ctx context.Context, x exchange, m moqt.Fetch) error {
	defer s.peer.Pending.Add()()
	asked, leave := s.followRequest(ctx, x, func(m moqt.Message) error {
		update, ok := m.(moqt.RequestUpdate)
		if !ok {
			return unexpected(m)
		}
		if err := s.renew(x, update); err != nil {
			return err
		}
		_ = x.send(s.updated(update)) // there is only one stream, so priorities have no effect
		return nil
	})
	defer leave()
	asked, revoke := context.WithCancel(asked)
	defer revoke()
	s.peer.Counters().Egress.Fetches.Add(1)
	p := &fetchReply{s: s, id: x.id(), namespace: m.Track.Namespace, backward: m.Params.GroupOrder == moqt.Descending}
	drop, err := s.locate(asked, m, p)
	if err == nil {
		defer drop()
		path, _ := p.namespace.Path() // locate has checked it
		defer s.peer.Reading(path, revoke)()
		err = p.run(asked, func() error { return x.send(p.accepted(m)) })
	}
	switch {
	case err == nil, p.stream != nil: // the stream already has the result
		x.finish()
	case asked.Err() != nil:
		x.cancel()
	default:
		s.decline(x, moqt.ForFetch, err)
	}
	return nil
}

// errNoSubscription: the subscription that a fetch refers to does not exist.
var errNoSubscription = errors.New("no such subscription")

// locate finds the track and the requested range.
func (s *Session) locate(ctx context.Context, m moqt.Fetch, p *fetchReply) (drop func(), err error) {
	if len(m.Params.Ranges) > 0 {
		return nil, errUnsupported
	}
	if m.Kind != moqt.FetchStandalone {
		return func() {}, s.joined(ctx, m, p)
	}
	b, suffix, err := s.find(ctx, m.Track.Namespace)
	if err != nil {
		return nil, err
	}
	single := m.Range.Kind == moqt.FilterAbsolute && m.Range.EndGroup == moqt.Some(m.Range.Start.Group)
	if p.t, drop, err = s.hold(ctx, b, moq.TrackKey{Suffix: suffix, Name: m.Track.Name}, !single); err != nil {
		return nil, err
	}
	info, err := s.infoOf(ctx, p.t)
	if err != nil {
		drop()
		return nil, err
	}
	p.priority = 255 - info.Priority
	if p.span, err = s.spanOf(m.Range, s.placeOf(p.t)); err != nil {
		drop()
		return nil, err
	}
	return drop, nil
}

// joined finds the subscription that a fetch refers to, and the range before it.
func (s *Session) joined(ctx context.Context, m moqt.Fetch, p *fetchReply) error {
	u, ok := s.serving.find(ctx, m.Joining)
	if !ok {
		return errNoSubscription
	}
	f := moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: m.Group}}
	if m.Kind == moqt.FetchRelativeJoining {
		f = moqt.Filter{Kind: moqt.FilterRelative, Back: m.Group + 1}
	}
	p.t, p.namespace, p.priority = u.v.Track(), u.m.Track.Namespace, u.out.priority
	if p.span, ok = before(f, u.at); !ok {
		return errRange
	}
	return nil
}

// spanOf returns the range of a standalone fetch in a track that has reached at. A single group
// that is not here may be available elsewhere.
func (s *Session) spanOf(f moqt.Filter, at place) (span, error) {
	if f.Kind == moqt.FilterAbsolute && f.EndGroup.OK && (f.EndGroup.V == f.Start.Group || !at.OK) {
		r := span{f.Start, moqt.End{Group: f.EndGroup.V, Object: f.EndObject}}
		if live := at.OK && at.V.Group == r.to.Group; live && (!r.to.Object.OK || r.to.Object.V > at.V.Object) {
			r.to.Object = moqt.Some(at.V.Object)
		}
		if r.empty() {
			return r, errRange
		}
		return r, nil
	}
	r, ok := before(f, at)
	if !ok {
		return r, errRange
	}
	return r, nil
}

// accepted returns the answer to an accepted fetch.
func (p *fetchReply) accepted(m moqt.Fetch) moqt.FetchOK {
	ok := moqt.FetchOK{RequestID: p.id, End: p.span.to}
	if m.Params.IncludeProperties != moqt.Some(false) {
		ok.Properties, _ = p.s.published(p.t)
	}
	if p.s.v <= moqt.Draft19 && !ok.End.Object.OK {
		ok.End.Group++ // a range of whole groups ends at the start of the next group: the Rust client ignores any other form
	}
	if p.s.v == moqt.Draft14 {
		ok.Params.GroupOrder = moqt.Ascending
		if p.backward {
			ok.Params.GroupOrder = moqt.Descending
		}
	}
	return ok
}
