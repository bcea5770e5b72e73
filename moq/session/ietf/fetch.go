package ietf

import (
	"cmp"
	"context"
	"errors"

	"github.com/moqmesh/moqmesh/moq/session/internal/fetchrange"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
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
	p := s.newFetchReply(asked, x.id(), m.Params)
	p.ready = func(a fetchrange.Answer) error { return x.send(s.fetchOK(x.id(), m, a, p.fetch.Frames)) }
	var err error
	switch {
	case len(m.Params.Ranges) > 0:
		err = errUnsupported
	case m.Kind == moqt.FetchStandalone:
		err = s.fetchStandalone(asked, m, p, revoke)
	default:
		err = s.fetchJoining(asked, m, p, revoke)
	}
	p.end(err)
	switch {
	case err == nil, p.stream != nil: // the stream already has the result
		x.finish()
	case asked.Err() != nil:
		x.cancel()
	default:
		s.decline(x, moqt.ForFetch, s.explainWithheld(m.Track, withFetchError(err)))
	}
	return nil
}

// errNoSubscription: the subscription that a fetch refers to does not exist.
var errNoSubscription = errors.New("no such subscription")

// fetchStandalone sends a range of the track that the request names. revoke is called if the peer loses the right to
// it.
func (s *Session) fetchStandalone(ctx context.Context, m moqt.Fetch, p *fetchReply, revoke func()) error {
	b, suffix, err := s.find(ctx, m.Track.Namespace)
	if err != nil {
		return err
	}
	path, _ := m.Track.Namespace.Path() // find has checked it
	defer s.peer.Reading(path, revoke)()
	key, part := s.keyOf(m.Track, b, suffix), spanOf(m.Range)
	single := part.from.Group == part.to.Group
	if !relative(m.Range) && (single || !b.IsReplay()) {
		p.reads(b)
		p.fetch.From, p.fetch.To = part.locations()
		p.fetch.Relay = s.relayOf(m.Params)
		return p.fetch.Serve(ctx, b, key)
	}
	t, drop, err := s.hold(ctx, b, key, true)
	if err != nil {
		return err
	}
	defer drop()
	if _, err := s.infoOf(ctx, t); err != nil {
		return err
	}
	end := s.placeOf(t)
	if !relative(m.Range) { // of a replay, whose newest group may be recorded whole and still be on its way here
		end.V.Object = fetchrange.Last
	}
	part, ok := before(m.Range, end)
	if !ok {
		return errRange
	}
	return p.sendSpan(ctx, t, part)
}

// fetchJoining sends the range before the subscription that the request refers to.
func (s *Session) fetchJoining(ctx context.Context, m moqt.Fetch, p *fetchReply, revoke func()) error {
	u, ok := s.serving.find(ctx, m.Joining)
	if !ok {
		return errNoSubscription
	}
	path, _ := u.m.Track.Namespace.Path() // the subscription has checked it
	defer s.peer.Reading(path, revoke)()
	f := moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: m.Group}}
	if m.Kind == moqt.FetchRelativeJoining {
		f = moqt.Filter{Kind: moqt.FilterRelative, Back: m.Group + 1}
	}
	part, ok := before(f, u.joiningLocation(ctx))
	if !ok {
		return errRange
	}
	return p.sendSpan(ctx, u.v.Track(), part)
}

// fetchOK returns the answer to an accepted fetch. frames: the peer gets those in place of objects.
func (s *Session) fetchOK(id uint64, m moqt.Fetch, a fetchrange.Answer, frames bool) moqt.FetchOK {
	ok := moqt.FetchOK{RequestID: id, End: endAt(a.End), EndOfTrack: a.EndOfTrack}
	if m.Params.IncludeProperties != moqt.Some(false) && !frames {
		ok.Properties = properties.Decode([]byte(a.Properties.Encoded), s.v)
	}
	if s.v <= moqt.Draft19 && !ok.End.Object.OK && s.quirks().contiguous {
		ok.End.Group++ // a range of whole groups ends at the start of the next group: the Rust client ignores any other form
	}
	if s.v == moqt.Draft14 {
		ok.Params.GroupOrder = cmp.Or(m.Params.GroupOrder, moqt.Ascending)
	}
	return ok
}

// fetchErrors has the errors of package fetchrange that a request code stands for.
var fetchErrors = [][2]error{
	{fetchrange.ErrInvalid, errRange},
	{fetchrange.ErrUnsupported, errUnsupported},
	{fetchrange.ErrMandatory, errMandatory},
}

// withFetchError makes an error that is one of such a pair also the other.
func withFetchError(err error) error {
	for _, pair := range fetchErrors {
		if errors.Is(err, pair[0]) || errors.Is(err, pair[1]) {
			return errors.Join(err, pair[0], pair[1])
		}
	}
	return err
}
