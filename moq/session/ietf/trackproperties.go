package ietf

import (
	"cmp"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// longestAge is longer than any cache keeps a group.
const longestAge = 24 * time.Hour

func millis(n uint64) time.Duration {
	return time.Duration(min(n, uint64(longestAge.Milliseconds()))) * time.Millisecond
}

// take reads the track's info and properties from the answer.
func (p *pull) take(ok moqt.SubscribeOK) error {
	ps := ok.Properties
	if !p.s.answerDialect().Version.HasTrackProperties() {
		ps = fromParams(ok.Params)
	}
	if id, found := properties.Mandatory(ps, p.s.v); found {
		return fmt.Errorf("the track needs property %#x: %w", id, errMandatory)
	}
	stored, err := properties.OfTrack(ps)
	if err != nil {
		p.s.peer.Counters().Limited.Over(core.LimitOther)
		return fmt.Errorf("%w: %w", errTooMuch, err)
	}
	number := func(id uint64) (uint64, bool) { return properties.Number(ps, id, p.s.requestDialect().Version) }
	info := moq.DefaultTrackInfo
	timescale, _ := number(moqt.PropertyTimescale)
	ofIDs, _ := number(moqt.PropertyIDTimescale)
	if n := cmp.Or(timescale, ofIDs); n > 0 {
		info.Timescale = min(n, wire.MaxVarint)
		p.stamps.trackClock = trackClock{timescale: info.Timescale, byID: timescale == 0}
		p.u.clocks.Store(p.w.Key(), p.stamps.trackClock)
	}
	if n, found := number(moqt.PropertyMaxCacheDuration); found {
		info.MaxAge = millis(n)
	}
	if n, found := number(moqt.PropertyPriority); found {
		info.Priority = 255 - uint8(n)
	}
	dynamic, _ := number(moqt.PropertyDynamicGroups)
	p.priority, p.dynamic, p.largest = info.Priority, dynamic == 1, ok.Params.Largest
	if p.dynamic {
		info.Refresh = moq.RefreshOnRequest
	}
	if !p.w.Track().IsReplay() {
		p.w.SetProperties(stored)
		p.w.SetLargest(p.largest.V.Group, p.largest.V.Object, p.largest.OK)
	}
	relayed := p.s.peer.Access.Peer || p.s.peerSetup.Hop().OK
	p.w.Subscribed(moq.CopyRules{Relayed: relayed, Immutable: properties.Immutable})
	return p.w.SetInfo(info)
}

// fromParams returns the properties that drafts 14 and 15 send as parameters.
func fromParams(p moqt.Params) (ps moqt.Properties) {
	add := func(id, n uint64, present bool) {
		if present {
			ps = append(ps, moqt.Property{ID: id, Number: n})
		}
	}
	add(moqt.PropertyDeliveryTimeout, uint64(p.DeliveryTimeout.V.Milliseconds()), p.DeliveryTimeout.V > 0)
	add(moqt.PropertyMaxCacheDuration, uint64(p.MaxCacheDuration.V.Milliseconds()), p.MaxCacheDuration.OK)
	add(moqt.PropertyPriority, uint64(p.PublisherPriority.V), p.PublisherPriority.OK)
	add(moqt.PropertyGroupOrder, uint64(p.GroupOrder), p.GroupOrder == moqt.Descending)
	add(moqt.PropertyDynamicGroups, p.DynamicGroups.V, p.DynamicGroups.OK)
	return ps
}

// toParams is the reverse. It returns false if there are others.
func toParams(ps moqt.Properties, p *moqt.Params) (all bool) {
	all, p.GroupOrder = true, moqt.Ascending
	for _, one := range ps {
		switch one.ID {
		case moqt.PropertyDeliveryTimeout:
			p.DeliveryTimeout = moqt.Optional[time.Duration]{V: millis(one.Number), OK: one.Number > 0}
		case moqt.PropertyMaxCacheDuration:
			p.MaxCacheDuration = moqt.Some(millis(one.Number))
		case moqt.PropertyPriority:
			p.PublisherPriority = moqt.Some(uint8(one.Number))
		case moqt.PropertyGroupOrder:
			p.GroupOrder = cmp.Or(moqt.GroupOrder(one.Number), moqt.Ascending)
		case moqt.PropertyDynamicGroups:
			p.DynamicGroups = moqt.Some(one.Number)
		default:
			all = false
		}
	}
	return all
}

// published returns the properties of a track that the peer gets as they were published.
func (s *Session) published(t *moq.Track) (ps moqt.Properties, ok bool) {
	stored, ok := t.Properties()
	if !ok || !s.takesObjects(t) {
		return nil, false
	}
	return properties.Decode([]byte(stored.Encoded), s.v), true
}

// describe returns the properties for the answer to a request with these parameters.
func (s *Session) describe(t *moq.Track, info moq.TrackInfo, asked moqt.Params) moqt.Properties {
	if asked.IncludeProperties == moqt.Some(false) {
		return nil
	}
	ps, ok := s.published(t)
	if ok || s.requestDialect().Version < moqt.Draft17 {
		return ps
	}
	if info.MaxAge != moq.DefaultTrackInfo.MaxAge {
		ps = append(ps, moqt.Property{ID: moqt.PropertyMaxCacheDuration, Number: uint64(info.MaxAge.Milliseconds())})
	}
	if info.Refresh.Offered() {
		ps = append(ps, moqt.Property{ID: moqt.PropertyDynamicGroups, Number: 1})
	}
	return append(ps, moqt.Properties{
		{ID: moqt.PropertyTimescale, Number: info.Timescale},
		{ID: moqt.PropertyPriority, Number: uint64(255 - info.Priority)},
		{ID: moqt.PropertyGroupOrder, Number: uint64(moqt.Descending)},
	}...)
}

// describeInParams is describe for drafts 14 and 15. It returns false if they cannot express all properties.
func (s *Session) describeInParams(t *moq.Track, p *moqt.Params) (all bool) {
	if s.answerDialect().Version.HasTrackProperties() {
		return true
	}
	p.GroupOrder = moqt.Descending
	ps, ok := s.published(t)
	return !ok || toParams(ps, p)
}
