package control

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/live"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/source"
)

// maxStandalone is the most agents accepted without a fleet file.
const maxStandalone = 64

// boardPeriod is the interval at which missing heartbeats are noticed.
const boardPeriod = 250 * time.Millisecond

// frozenAfter is how late a tick must be for this process to count as having been frozen. Agents got no answer during
// that time and are not blamed for it.
const frozenAfter = 2 * time.Second

// clockSpan is the window for the fastest heartbeat, whose time is compared with ours.
const clockSpan = 5 * time.Second

// board holds the state of the relays and of the sessions on them.
type board struct {
	file        *source.Source[*fleet.File] // nil = no fleet file
	changed     <-chan struct{}             // closed when the file has changed; used only by run
	alert       func([]fleet.Alert)
	webhook     func() *fleet.Webhook
	keysRefused func() string
	logWarnings func(*fleet.File) // called with each fleet file that is put in use
	standalone  selection.Offer   // what is offered without a fleet file

	mu         sync.Mutex   // guards the following fields
	fleet      *fleet.State // nil = no fleet file
	urls       map[string]string
	live       *live.Sessions
	cordoned   []string
	clocks     map[string]*fleet.Drift // of agents, without a fleet file
	noEdgeAt   time.Time               // last time at which no edge took viewers, or this instance was cut off; zero = never
	lastTick   time.Time               // last tick of run; zero = not running
	graceUntil time.Time               // until then agents may not have reported what happened while this instance was frozen or cut off
	lastBeat   time.Time               // last heartbeat of any agent, or the start
	store      fleet.StoreWatch
	trouble    *fleet.StoreTrouble // why the store takes no changes; nil = it does
	foreign    time.Time           // last time an agent had accounts while the store had none; zero = never
	isolated   bool                // this instance is cut off and must not judge relays
}

// errUnknownNode is returned for a node that does not exist.
var errUnknownNode = errors.New("unknown node")

// openFleet reads the fleet file, if one is configured.
func (s *Server) openFleet(ctx context.Context) error {
	b := &board{live: live.New(), urls: make(map[string]string), clocks: make(map[string]*fleet.Drift), alert: func(all []fleet.Alert) { s.alerts.take(all) }, webhook: func() *fleet.Webhook { return s.alerts.webhook() }}
	b.keysRefused = func() string { return s.operators.refused() }
	s.board = b
	for _, relay := range s.cfg.Relays {
		if r := (selection.Relay{URL: strings.TrimRight(relay, "/") + "/"}); !slices.Contains(b.standalone.Relays, r) {
			b.standalone.Relays = append(b.standalone.Relays, r)
		}
	}
	if s.cfg.FleetFile == "" {
		return nil
	}
	file, err := source.New(source.Config[*fleet.File]{
		Locations: []string{s.cfg.FleetFile}, Parse: source.One(fleet.Parse), Log: s.log,
		Lines: source.Lines{Reloaded: "fleet file reloaded", Unreadable: "fleet file unreadable; keeping the last good one", Refused: "fleet file refused; keeping the last good one"},
	})
	if err != nil {
		return err
	}
	if _, err := os.Stat(s.cfg.FleetFile); err != nil {
		return fmt.Errorf("fleet: %w", err)
	}
	if err := file.Load(ctx); err != nil {
		if problems, ok := errors.AsType[fleet.Problems](err); ok {
			return problems.In(s.cfg.FleetFile)
		}
		return fmt.Errorf("fleet: %w", err)
	}
	b.file, b.changed = file, file.Changed() // before Get, so that no change is missed
	b.lastBeat = time.Now()
	b.fleet = fleet.NewState(b.lastBeat, file.Get())
	b.name(file.Get())
	b.logWarnings = func(f *fleet.File) {
		s.logWarnings(f)
		if err := s.useChannels(f.Channels); err != nil {
			s.log.Error("the channels for alerts in the fleet file cannot be used; keeping the last good ones", "err", err)
		}
	}
	s.logWarnings(file.Get())
	return nil
}

// logWarnings logs what in a fleet file has no effect.
func (s *Server) logWarnings(f *fleet.File) {
	for _, w := range f.Warnings.In(s.cfg.FleetFile) {
		s.log.Warn("the fleet file may contain a mistake", "reason", w.String())
	}
	if f.Selection == fleet.Measured && s.cfg.GeoCity == "" {
		s.log.Warn("offering relays by region, not by measurements: viewers cannot be located", "reason", "geo_city_mmdb is not set")
	}
}

// name indexes the nodes' URLs by id.
func (b *board) name(f *fleet.File) {
	clear(b.urls)
	for _, r := range f.Regions {
		for _, n := range append([]fleet.Node{r.Origin}, r.Edges...) {
			b.urls[n.ID] = n.URL
		}
	}
}

// run advances the fleet's timers and follows its file.
func (b *board) run(ctx context.Context) error {
	if b.file != nil {
		done := make(chan struct{})
		go func() {
			defer close(done)
			b.file.Run(ctx)
		}()
		defer func() { <-done }()
	}
	tick := time.NewTicker(boardPeriod)
	defer tick.Stop()
	b.advance(time.Now())
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-b.changed:
			b.changed = b.file.Changed()
			b.replace(b.file.Get())
		case <-tick.C:
			b.advance(time.Now())
		}
	}
}

func (b *board) advance(now time.Time) {
	b.mu.Lock()
	var all []fleet.Alert
	b.noticeFreezeLocked(now)
	b.lastTick = now
	if b.fleet != nil && !b.isolated {
		if at := b.fleet.Next(); !at.IsZero() && !now.Before(at) {
			all = b.fleet.Advance(now)
		}
	}
	b.mu.Unlock()
	b.alert(all)
}

// noticeFreezeLocked detects that this process was frozen. Whoever runs first after that calls it.
func (b *board) noticeFreezeLocked(now time.Time) {
	if b.lastTick.IsZero() || now.Sub(b.lastTick) < frozenAfter {
		return
	}
	b.lastTick = now
	b.graceLocked(now)
}

// graceLocked gives agents time to report again after they could not reach this instance.
func (b *board) graceLocked(now time.Time) {
	b.graceUntil = now.Add(fleet.Forgiven)
	if b.fleet != nil {
		b.fleet.Slept(now)
	}
}

// wasFrozen reports whether agents may not have reported yet what happened while this process was frozen.
func (b *board) wasFrozen(now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.noticeFreezeLocked(now)
	return now.Before(b.graceUntil)
}

func (b *board) replace(f *fleet.File) {
	now := time.Now()
	b.mu.Lock()
	all := b.fleet.Replace(now, f)
	b.name(f)
	b.live.Forget(now, func(node string) bool { return b.urls[node] != "" })
	for _, node := range b.cordoned { // the node may be new in the file
		b.fleet.Cordon(now, node, true)
	}
	b.mu.Unlock()
	b.logWarnings(f)
	b.alert(all)
}

// reload reads the fleet file now; for SIGHUP.
func (b *board) reload(ctx context.Context) error {
	if b.file == nil {
		return nil
	}
	return b.file.Load(ctx)
}

// beat processes a heartbeat. It returns the part of the reply that is about sessions, and the URL of the relay's
// upstream. issued is the newest scope file revision for this agent.
func (b *board) beat(now time.Time, beat heartbeat.Beat, issued uint64) (reply heartbeat.Reply, upstream string, err error) {
	var all []fleet.Alert
	defer func() { b.alert(all) }() // after the lock is released
	b.mu.Lock()
	defer b.mu.Unlock()
	b.noticeFreezeLocked(now)
	if b.isolated {
		b.isolated = false
		b.graceLocked(now)
	}
	b.lastBeat = now
	reply.NextS = 2
	if b.fleet == nil {
		if b.urls[beat.Node] == "" && len(b.urls) >= maxStandalone {
			return reply, "", fmt.Errorf("%w: %d agents report already, and there is no fleet file", errUnknownNode, maxStandalone)
		}
		b.urls[beat.Node] = beat.Node
	} else {
		b.fleet.Issued(issued)
		if all, err = b.fleet.Beat(now, beat); err != nil {
			return reply, "", err
		}
		if peers, ok := b.fleet.Peers(b.urls[beat.Node]); ok && len(peers) > 0 {
			upstream = peers[0].URL
		}
		reply.Warning = b.fleet.Warning(now, beat.Node)
		reply.NextS = b.file.Get().Heartbeat.Seconds()
	}
	reply.Ack, reply.Resync, reply.Close = b.live.Beat(now, beat)
	return reply, upstream, nil
}

// behind returns how far an agent's clock is behind ours. Heartbeats that were delayed do not count.
func (b *board) behind(now time.Time, beat heartbeat.Beat) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fleet != nil {
		return b.fleet.Behind(beat.Node)
	}
	clock := b.clocks[beat.Node]
	if clock == nil {
		clock = &fleet.Drift{}
		b.clocks[beat.Node] = clock
	}
	clock.Take(now, beat.At, clockSpan)
	return clock.Behind()
}

// markDelivered records alerts that the operator has received.
func (b *board) markDelivered(all []fleet.Alert) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.store.MarkDelivered(all)
	if b.fleet != nil {
		b.fleet.MarkDelivered(time.Now(), all)
	}
}

// close and cordon apply what the store says.
func (b *board) close(ids []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.live.Close(ids)
}

func (b *board) cordon(nodes []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fleet == nil {
		return
	}
	now := time.Now()
	for _, node := range nodes {
		if !slices.Contains(b.cordoned, node) {
			b.fleet.Cordon(now, node, true) // an unknown node has left the file
		}
	}
	for _, node := range b.cordoned {
		if !slices.Contains(nodes, node) {
			b.fleet.Cordon(now, node, false)
		}
	}
	b.cordoned = nodes
}
