package bench

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// The mesh of a failover.
const (
	broadcastName = "live"
	linkDelay     = 20 * time.Millisecond
	dearer        = 10 // price of the second way; the first costs 1
	standbyCost   = 10_000_000
	// patience is how long a mesh may take to deliver: at first, and after a fault.
	patience = 40 * time.Second
)

// trial is one run of one fault in one mesh.
type trial struct {
	*network
	topology
	cfg       FailoverConfig
	mesh      Mesh
	fault     fault
	seed      uint64
	wires     map[string]*udpproxy.Proxy // by "dialler-dialled"
	between   []*udpproxy.Proxy          // those between relays
	publisher *os.Process
	players   []*player
}

// measure builds the mesh, waits for the given time once the stream flows, strikes, and watches.
func (t *trial) measure(phase time.Duration) (o Outcome, err error) {
	if err := t.build(); err != nil {
		return o, err
	}
	if err := t.awaitRoute(t.initialRoute); err != nil {
		return o, err
	}
	bytes, payload := t.carried(t.between...), t.players[0].payload()
	if err := timing.Sleep(t.ctx, time.Second+phase); err != nil {
		return o, err
	}
	o.Traffic = float64(t.carried(t.between...)-bytes) / float64(max(1, t.players[0].payload()-payload))
	if t.fault.before != nil {
		if err := t.fault.before(t); err != nil {
			return o, err
		}
	}
	struck := time.Now()
	if err := t.fault.strike(t); err != nil {
		return o, err
	}
	o.Moved, err = t.watch(struck)
	for _, p := range t.players {
		o = o.worst(p.outcome(struck, time.Now()))
	}
	return o, err
}

// build starts everything, upstream first.
func (t *trial) build() error {
	t.topology, t.wires = t.fault.topology(), make(map[string]*udpproxy.Proxy)
	for _, s := range t.sites {
		if err := t.startRelay(s); err != nil {
			return err
		}
	}
	var err error
	if t.fault.standby {
		if _, err = t.publish("standby", standbyCost, "b"); err != nil {
			return err
		}
		if err = timing.Sleep(t.ctx, 2*time.Second); err != nil { // so that its group numbers are others
			return err
		}
	}
	if t.publisher, err = t.publish("publisher", 0, t.origins...); err != nil {
		return err
	}
	if err := timing.Sleep(t.ctx, time.Second); err != nil { // both routes are announced by then, or awaitRoute waits
		return err
	}
	for _, relays := range t.viewers {
		urls, err := t.connect("viewer", "127.0.0.1", relays)
		if err != nil {
			return err
		}
		p := &player{urls: urls}
		t.players = append(t.players, p)
		t.run(p.run)
	}
	return nil
}

func (t *trial) startRelay(s site) error {
	program := t.mesh.Relay
	if t.fault.isBelow(s.name) && t.mesh.Below.Program != "" {
		program = t.mesh.Below
	}
	m, err := t.add(s.name, program)
	if err != nil {
		return err
	}
	watched := slices.Contains(slices.Concat(t.viewers...), s.name)
	m.protected, m.listed = watched && t.mesh.Protected, watched && t.fault.listed
	for _, peer := range s.dials {
		urls, err := t.connect(s.name, peerSource, []string{peer.name})
		if err != nil {
			return err
		}
		m.peers = append(m.peers, priced(urls[0], peer.price))
		t.between = append(t.between, t.wires[s.name+"-"+peer.name])
	}
	return t.start(m)
}

// connect lays a wire to each of the relays, and returns their URLs.
func (t *trial) connect(dialler, source string, relays []string) (urls []string, err error) {
	shape := netpath.Shape{Delay: linkDelay}
	for _, name := range relays {
		w, err := udpproxy.Listen(udpproxy.Config{
			Server: t.member(name).addr, Source: source, Up: shape, Down: shape, Seed: t.seed,
		})
		if err != nil {
			return nil, err
		}
		t.run(w.Run)
		t.wires[dialler+"-"+name], urls = w, append(urls, urlOf("moqt", w.Addr()))
	}
	return urls, nil
}

func (t *trial) publish(name string, cost int, relays ...string) (*os.Process, error) {
	urls, err := t.connect(name, "127.0.0.1", relays)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(t.ctx, t.cfg.Tool, slices.Concat([]string{"publish"}, urls, []string{
		"--name", broadcastName, "--media", "--tls-insecure", "--cost", strconv.Itoa(cost),
	})...)
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	p, err := launch.Start("the "+name, cmd)
	if err != nil {
		return nil, err
	}
	t.work.Go(func() { <-p.Exited }) // it ends by a signal; if it fails, no frames come
	t.run(func(ctx context.Context) error {
		err := encode(ctx, input)
		if errors.Is(err, syscall.EPIPE) || errors.Is(err, os.ErrClosed) { // some faults end the publisher
			return nil
		}
		return err
	})
	return cmd.Process, nil
}

// viewerExit says why a viewer has exited; "" = none has.
func (t *trial) viewerExit() (why string) {
	for _, p := range t.players {
		why = cmp.Or(why, p.exitReason())
	}
	return why
}

// live reports whether all viewers get recent media that was sent after since.
func (t *trial) live(since time.Time) bool {
	return !slices.ContainsFunc(t.players, func(p *player) bool { return !p.live(since) })
}

// carried is the bytes that wires have delivered, in both directions.
func (t *trial) carried(wires ...*udpproxy.Proxy) (bytes int64) {
	for _, w := range wires {
		bytes += w.Bytes()
	}
	return bytes
}

// look is the time over which a link is judged to carry the stream.
const look = 250 * time.Millisecond

// flows waits for a look, and reports for a and b whether at least half of the stream came over that route.
func (t *trial) flows() (from map[string]bool, err error) {
	a, b := &t.wires[t.routes["a"]].DownBytes, &t.wires[t.routes["b"]].DownBytes
	fromA, fromB, began := a.Load(), b.Load(), time.Now()
	err = timing.Sleep(t.ctx, look)
	half := int64(streamRate * time.Since(began).Seconds() / 2)
	return map[string]bool{"a": a.Load()-fromA > half, "b": b.Load()-fromB > half}, err
}

// initialRoute reports whether the stream flows through a and b as it should before a fault.
func (t *trial) initialRoute(a, b bool) bool {
	switch {
	case !t.fault.siblings:
		return a && b == t.mesh.Protected
	case t.member("a").ours() && !t.mesh.Protected: // they share one copy
		return a != b
	}
	return a || b
}

// awaitRoute waits until the viewers are live, and the stream flows through a and b as wanted.
func (t *trial) awaitRoute(wanted func(a, b bool) bool) error {
	for began, calm := time.Now(), 0; time.Since(began) < patience; {
		if why := t.viewerExit(); why != "" {
			return errors.New("a viewer exits before the fault: " + why)
		}
		from, err := t.flows()
		if err != nil {
			return err
		}
		calm++
		if !t.live(began) || !wanted(from["a"], from["b"]) {
			calm = 0
		}
		if calm == 2 {
			return nil
		}
	}
	return errors.New("the stream does not settle on its route")
}

// watch returns when the time to watch is over and the viewers are live again, or will not be. moved is when the stream
// was first seen where the fault should move it; 0 = never.
func (t *trial) watch(struck time.Time) (moved time.Duration, err error) {
	over := time.Now()
	for t.viewerExit() == "" && time.Since(over) < max(patience, t.cfg.Watch) {
		if time.Since(struck) >= t.cfg.Watch && t.live(over.Add(time.Second)) {
			break
		}
		from, err := t.flows()
		if err != nil {
			return 0, err
		}
		if moved == 0 && from[t.fault.moves] {
			moved = time.Since(struck)
		}
	}
	return moved, nil
}
