package moqlite

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// serveTrack answers TRACK with the track's info.
func (s *Session) serveTrack(ctx context.Context, q *request) {
	m, err := lite.DecodeTrack(q.body, s.v)
	if err != nil {
		s.refuse(q, err)
		return
	}
	defer s.pulling(ctx, m.Broadcast)(subscribing)
	defer s.peer.Pending.Add()()
	ctx, leave := s.untilClosed(ctx, q)
	defer leave()
	t, info, err := s.trackInfo(ctx, m, q.relay)
	if err != nil {
		q.reject(err)
		return
	}
	var answer []byte
	if q.tracks {
		answer = append(answer, answerInfo)
	}
	answer = lite.TrackInfo{Priority: info.Priority, MaxAge: info.MaxAge, Timescale: info.Timescale}.Append(answer, s.v)
	if q.objects {
		answer = appendTrackProperties(answer, t)
	}
	if s.send(q, q.class, answer) != nil {
		return
	}
	q.Close()
}

// subscribing is how long a relay that asked for track info counts as pulling the track, since it
// will subscribe next.
const subscribing = time.Second

// trackInfo waits for the publisher's answer. If another publisher replaces one that did not
// answer, it asks that one.
func (s *Session) trackInfo(ctx context.Context, m lite.Track, relay uint64) (*moq.Track, moq.TrackInfo, error) {
	var asked *moq.Broadcast
	var refused error
	for {
		found, announced, err := s.findRecent(ctx, m.Broadcast)
		if errors.Is(err, moq.ErrGoingAway) { // a refusal would end the subscription that has overtaken this request
			if found = s.lookups.get(m.Broadcast); found.b != nil {
				err = nil
			}
		}
		if err != nil {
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
