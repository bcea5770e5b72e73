package control

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/control/internal/planning"
	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	// watchPeriod is how often the status of streams is worked out, and the watch renewed.
	watchPeriod = 2 * time.Second
	// Tokens of publishers that older programs have issued are read every unmarkedPeriod, up to maxUnmarked.
	unmarkedPeriod = time.Minute
	maxUnmarked    = 100_000
)

// streamWatcher keeps the status of streams up to date while this instance holds the watch.
type streamWatcher struct {
	store     *store.Store
	docs      *agentdocs.Cache
	tracker   *tracker.Tracker
	watch     *store.Watch
	agents    *onair.Agents
	rates     *onair.Rates
	services  *services.Registry
	enforcers *agentdocs.Enforcers
	planning  *planning.Service
	warn      warnFunc

	board *onair.Board // nil = it has to be read from the store

	publishers map[string]store.Token // that have a session, by id; zero = the store has none
	unmarked   map[string]store.Token
	unmarkedAt time.Time
	routes     map[string]store.Route // by stream
	routesRev  uint64
}

// run watches until ctx ends.
func (s *streamWatcher) run(ctx context.Context) error {
	for range timing.Ticks(ctx, watchPeriod) {
		now := time.Now()
		if err := s.round(ctx, now); err != nil && ctx.Err() == nil {
			s.board = nil
			s.warn(now, "stream status", "", "status of streams not saved", "err", err)
		}
	}
	return context.Cause(ctx)
}

func (s *streamWatcher) round(ctx context.Context, now time.Time) error {
	var heartbeat time.Duration
	if file := s.tracker.File(); file != nil {
		heartbeat = file.Get().Heartbeat
	}
	view, rates := s.agents.View(now, heartbeat), s.rates.ByToken(now)
	if !s.docs.Up() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	kept, err := s.watch.Claim(ctx, view.Deaf)
	if err != nil {
		return err
	}
	if !kept {
		s.board = nil
	}
	if !s.watch.Held() {
		if len(rates) == 0 {
			return nil
		}
		return s.watch.OfferRates(ctx, rates)
	}
	if err := s.watch.TakeRates(ctx, rates); err != nil {
		return err
	}
	var places streamPlaces
	if s.planning.Enabled() && !view.Partial && !view.Deaf && !s.tracker.WasFrozen(now) {
		places = make(streamPlaces)
	}
	sights, bitrates, err := s.look(ctx, now, view, rates, places)
	if err != nil {
		return err
	}
	if places != nil {
		s.offerPlaces(places, rates, bitrates)
	}
	if err := s.load(ctx, sights); err != nil {
		return err
	}
	updates := s.board.Round(now, sights, bitrates, view.Partial)
	if len(updates) == 0 {
		return nil
	}
	var events []webhook.Event
	for _, u := range updates {
		if u.Change != onair.None {
			events = append(events, webhook.NewEvent(apitypes.Event{
				Type: eventTypes[u.Change], At: now, Scope: u.Scope,
				Status: new(showStatus(u.Status)), PreviousEncoder: u.Previous,
			}))
		}
	}
	return s.watch.Save(ctx, updates, events...)
}

var eventTypes = map[onair.Change]string{
	onair.WentLive: apitypes.StreamLive, onair.WentIdle: apitypes.StreamIdle, onair.EncoderChanged: apitypes.EncoderChanged,
	onair.RecordingMissing: apitypes.RecordingMissing, onair.RecordingResumed: apitypes.RecordingResumed,
}

// look returns what relays report, and the bitrates, by stream. rates has them by token. It adds the
// viewers to places, unless that is nil.
func (s *streamWatcher) look(ctx context.Context, now time.Time, view onair.View, rates map[string]int64, places streamPlaces) (map[string]*onair.Sight, map[string]int64, error) {
	if err := s.readUnmarked(ctx, now); err != nil {
		return nil, nil, err
	}
	sights := make(map[string]*onair.Sight)
	of := func(stream string) *onair.Sight {
		if sights[stream] == nil {
			sights[stream] = new(onair.Sight)
		}
		return sights[stream]
	}
	counts := func(node string) bool { _, recent := view.Nodes[node]; return recent }
	var publishing []string
	s.tracker.EachSession(func(id string, nodes []string) {
		if !slices.ContainsFunc(nodes, counts) {
			return
		}
		if _, old := s.unmarked[id]; old || tokenid.IsPublisher(id) {
			publishing = append(publishing, id)
		} else if stream := store.StreamOfToken(id); stream != "" {
			of(stream).Viewers++
			places.addViewer(stream, nodes)
		}
	})
	if err := s.readPublishers(ctx, publishing); err != nil {
		return nil, nil, err
	}
	bitrates := make(map[string]int64)
	for id, t := range s.publishers {
		if t.ID == "" {
			t.Stream = store.StreamOfToken(id)
			of(t.Stream).Nameless = true
		} else {
			of(t.Stream).Encoders = append(of(t.Stream).Encoders, encoderOf(t))
		}
		if rate, measured := rates[id]; measured {
			bitrates[t.Stream] = max(bitrates[t.Stream], rate)
		}
	}
	return sights, bitrates, s.askServices(ctx, now, sights, bitrates)
}

// askServices adds what relays do not know: the viewers of HLS servers, the bitrates at ingests, and what archives record.
func (s *streamWatcher) askServices(ctx context.Context, now time.Time, sights map[string]*onair.Sight, bitrates map[string]int64) error {
	states := s.services.States(now)
	overHLS, _ := states.Viewers()
	for id, n := range overHLS {
		sights[id] = cmp.Or(sights[id], new(onair.Sight))
		sights[id].Viewers += n
	}
	var wanted []string
	ingested := states.Bitrates()
	for id := range sights {
		r := s.route(id)
		if rate, measured := ingested[r.Scope+"/"+r.Namespace]; measured {
			bitrates[id] = rate
		}
		if r.Record && recordable(r.Namespace) {
			wanted = append(wanted, id)
		}
	}
	if len(wanted) == 0 || s.enforcers.State(now).OldArchive { // which does not say what it records
		return nil
	}
	recorded, err := s.store.Inventory().Recorded(ctx, now, states.Stopped(), wanted...)
	for _, id := range wanted {
		sights[id].Record, sights[id].Recorded = true, recorded[id]
	}
	return err
}

func (s *streamWatcher) readUnmarked(ctx context.Context, now time.Time) error {
	if now.Sub(s.unmarkedAt) < unmarkedPeriod {
		return nil
	}
	all, err := s.store.OnAir().UnmarkedPublishers(ctx, maxUnmarked)
	if err != nil {
		return err
	}
	s.unmarked, s.unmarkedAt = make(map[string]store.Token, len(all)), now
	for _, t := range all {
		s.unmarked[t.ID] = t
	}
	return nil
}

// readPublishers makes s.publishers those with these ids. Each is read once.
func (s *streamWatcher) readPublishers(ctx context.Context, ids []string) error {
	all := make(map[string]store.Token, len(ids))
	var unread []string
	for _, id := range ids {
		t, known := s.publishers[id]
		if all[id] = t; !known {
			unread = append(unread, id)
		}
	}
	if len(unread) > 0 {
		found, err := s.store.OnAir().Publishers(ctx, unread)
		if err != nil {
			return err
		}
		for _, t := range found {
			all[t.ID] = t
		}
	}
	s.publishers = all
	return nil
}

// load puts on the board the streams that the store has as active, and those that have been seen.
func (s *streamWatcher) load(ctx context.Context, sights map[string]*onair.Sight) error {
	if s.board == nil {
		active, err := s.store.OnAir().Active(ctx)
		if err != nil {
			return err
		}
		s.board = onair.NewBoard()
		for _, status := range active {
			s.board.Add(status)
		}
	}
	var missing []string
	for id := range sights {
		if !s.board.Has(id) && s.route(id).Stream != "" {
			missing = append(missing, id)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	saved, err := s.store.OnAir().Statuses(ctx, missing...)
	if err != nil {
		return err
	}
	for _, id := range missing {
		status, r := saved[id], s.route(id)
		status.Stream, status.Scope, status.Namespace = id, r.Scope, r.Namespace
		s.board.Add(status)
	}
	return nil
}

// route returns a stream by its id; zero = there is none.
func (s *streamWatcher) route(id string) store.Route {
	if known := s.docs.Snapshot(); s.routes == nil || s.routesRev != known.Revisions.Routes {
		s.routes, s.routesRev = make(map[string]store.Route, len(known.Routes())), known.Revisions.Routes
		for _, r := range known.Routes() {
			s.routes[r.Stream] = r
		}
	}
	return s.routes[id]
}
