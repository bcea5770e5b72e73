package moqlite

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// serveTrack answers TRACK with the track's info.
func (s *Session) serveTrack(ctx context.Context, q *request) error {
	m, err := s.decodeTrack(q.body)
	if err != nil {
		s.refuse(q, err)
		return violation(err)
	}
	defer s.pulling(ctx, m.Broadcast)(subscribing)
	defer s.peer.Pending.Add()()
	ctx, leave := s.untilClosed(ctx, q)
	defer leave()
	t, info, err := s.trackInfo(ctx, m, q.relay)
	if err != nil {
		q.reject(err)
	} else if s.send(q, q.class, s.appendInfo(nil, q, t, info)) == nil {
		closeAfterMessage(q)
	}
	return nil
}

// decodeTrack decodes TRACK. Before 07 it has no identity.
func (s *Session) decodeTrack(body []byte) (lite07.Track, error) {
	if s.v >= lite.V07 {
		return lite07.DecodeTrack(body)
	}
	m, err := lite.DecodeTrack(body, s.v)
	return lite07.Track{Target: lite07.Target{Broadcast: m.Broadcast}, Name: m.Name}, err
}

// appendInfo appends TRACK_INFO, and what the extensions add to it.
func (s *Session) appendInfo(b []byte, q *request, t *moq.Track, info moq.TrackInfo) []byte {
	if q.tracks {
		b = append(b, answerInfo)
	}
	if s.v < lite.V07 {
		b = lite.TrackInfo{Priority: info.Priority, MaxAge: info.MaxAge, Timescale: info.Timescale}.Append(b, s.v)
	}
	if q.objects {
		b = appendTrackProperties(b, t)
	}
	if s.v >= lite.V07 || s.carriesDetails() {
		b = info07(info).Append(b)
	}
	return b
}

// subscribing is how long a relay that asked for track info counts as pulling the track, since it
// will subscribe next.
const subscribing = time.Second

// trackInfo waits for the publisher's answer. If another publisher replaces one that did not
// answer, it asks that one.
func (s *Session) trackInfo(ctx context.Context, m lite07.Track, relay uint64) (*moq.Track, moq.TrackInfo, error) {
	var asked *moq.Broadcast
	var refused error
	for {
		found, announced, err := s.findRecent(ctx, m.Broadcast)
		if errors.Is(err, moq.ErrGoingAway) { // a refusal would end the subscription that has overtaken this request
			if found = s.lookups.get(m.Broadcast); found.b != nil {
				err = nil
			}
		}
		if err = cmp.Or(err, checkIdentity(found.b, m.Identity)); err != nil {
			return nil, moq.TrackInfo{}, err
		}
		b := found.b
		if b == asked { // closed but still announced
			return nil, moq.TrackInfo{}, refused
		}
		t, info, err := infoOf(ctx, b, s.peer.Key(m.Broadcast, b, found.suffix, s.trackName(m.Name)), relay)
		if err == nil && announced {
			s.lookups.put(m.Broadcast, found, s.peer.Limits.Requests)
		}
		if err == nil || ctx.Err() != nil || b.Err() == nil {
			return t, info, err
		}
		asked, refused = b, err
	}
}

func infoOf(ctx context.Context, b *moq.Broadcast, key moq.TrackKey, relay uint64) (*moq.Track, moq.TrackInfo, error) {
	t, drop, err := b.HoldFrom(key, relay)
	if err != nil {
		return nil, moq.TrackInfo{}, err
	}
	defer drop()
	info, err := t.InfoFrom(ctx, relay)
	return t, info, err
}
