package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/synthetic"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/client"
)

// The stream and the mesh of a failover.
const (
	frameRate, groupFrames, frameBytes = 30, 45, 4000
	streamRate                         = frameRate * frameBytes // bytes a second
	linkDelay                          = 20 * time.Millisecond
	dearer                             = 10 // price of the second way; the first costs 1
	standbyCost                        = 10_000_000
	// patience is how long a mesh may take to deliver: at first, and after a fault.
	patience = 40 * time.Second
)

// trial is one run of one fault in one mesh: a publisher, an origin, the middles a and b, an edge and a viewer.
type trial struct {
	*network
	cfg       FailoverConfig
	mesh      Mesh
	fault     fault
	seed      uint64
	wires     map[string]*wire // by "dialler-dialled"
	between   []*wire          // those between relays
	publisher *os.Process

	mu     sync.Mutex // guards what follows
	frames []received
	exit   string // why the viewer has; "" = it runs
}

// measure builds the mesh, waits for the given time once the stream flows, strikes, and watches.
func (t *trial) measure(phase time.Duration) (o Outcome, err error) {
	if err := t.build(); err != nil {
		return o, err
	}
	if err := t.awaitRoute("a"); err != nil {
		return o, err
	}
	bytes, frames := t.carried(t.between...), len(t.received())
	if err := timing.Sleep(t.ctx, time.Second+phase); err != nil {
		return o, err
	}
	traffic := float64(t.carried(t.between...)-bytes) / float64(frameBytes*max(1, len(t.received())-frames))
	if t.fault.before != nil {
		if err := t.fault.before(t); err != nil {
			return o, err
		}
	}
	frames, struck := len(t.received()), time.Now()
	if err := t.fault.strike(t); err != nil {
		return o, err
	}
	moved, err := t.watch(struck)
	o = judgeFrames(t.received()[frames-1:], time.Now())
	o.Traffic, o.Moved, o.Exit = traffic, moved, t.viewerExit()
	return o, err
}

// build starts everything, upstream first.
func (t *trial) build() error {
	origins, edges := t.twinned("origin"), t.twinned("edge")
	for _, layer := range []struct{ names, upstream []string }{{origins, nil}, {[]string{"a", "b"}, origins}, {edges, []string{"a", "b"}}} {
		for _, name := range layer.names {
			if err := t.startRelay(name, layer.upstream, slices.Contains(edges, name)); err != nil {
				return err
			}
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
	if t.publisher, err = t.publish("publisher", 0, origins...); err != nil {
		return err
	}
	if err := timing.Sleep(t.ctx, time.Second); err != nil { // both routes are announced by then, or awaitRoute waits
		return err
	}
	urls, err := t.connect("viewer", "127.0.0.1", edges)
	if err == nil {
		t.run(func(ctx context.Context) error { return t.view(ctx, urls) })
	}
	return err
}

func (t *trial) twinned(name string) []string {
	if slices.Contains(t.fault.twins, name) {
		return []string{name, name + "2"}
	}
	return []string{name}
}

func (t *trial) startRelay(name string, upstream []string, edge bool) error {
	program := t.mesh.Relay
	if slices.Contains(strings.Fields(t.fault.below), name) && t.mesh.Below.Program != "" {
		program = t.mesh.Below
	}
	m, err := t.add(name, program)
	if err != nil {
		return err
	}
	m.protected, m.listed = edge && t.mesh.Protected, edge && t.fault.listed
	urls, err := t.connect(name, peerSource, upstream)
	if err != nil {
		return err
	}
	for i, url := range urls {
		m.peers = append(m.peers, priced(url, max(1, i*dearer)))
		t.between = append(t.between, t.wires[name+"-"+upstream[i]])
	}
	return t.start(m)
}

// connect lays a wire to each of the relays, and returns their URLs.
func (t *trial) connect(dialler, source string, relays []string) (urls []string, err error) {
	for _, name := range relays {
		w, err := newWire(source, t.member(name).addr, linkDelay, t.seed)
		if err != nil {
			return nil, err
		}
		t.run(w.run)
		t.wires[dialler+"-"+name], urls = w, append(urls, w.url())
	}
	return urls, nil
}

func (t *trial) publish(name string, cost int, relays ...string) (*os.Process, error) {
	urls, err := t.connect(name, "127.0.0.1", relays)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(t.ctx, t.cfg.Tool, slices.Concat([]string{"publish"}, urls, []string{
		"--name", "live", "--synthetic", "--tls-insecure", "--cost", strconv.Itoa(cost),
		"--rate", strconv.Itoa(frameRate), "--group-size", strconv.Itoa(groupFrames), "--frame-size", strconv.Itoa(frameBytes),
	})...)
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the %s: %w", name, err)
	}
	t.work.Go(func() { _ = cmd.Wait() }) // it ends by a signal; if it fails, no frames come
	return cmd.Process, nil
}

// view reads the stream in order, as "moqmesh subscribe" does.
func (t *trial) view(ctx context.Context, urls []string) error {
	opts := &client.Options{TLS: &tls.Config{InsecureSkipVerify: true}, Relays: urls[1:]}
	why := "the track has ended"
	for f, err := range client.Subscribe(ctx, urls[0], "live", synthetic.Track, opts) {
		if err != nil {
			why = err.Error() // which is an outcome
			break
		}
		now := time.Now()
		sent, _ := synthetic.Sent(f.Payload, now)
		epoch := sent.Add(-time.Duration(f.Timestamp) * time.Microsecond)
		t.mu.Lock()
		t.frames = append(t.frames, received{at: now, sent: sent, epoch: epoch, number: int(f.Group)*groupFrames + f.Index})
		t.mu.Unlock()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.exit = why
	return nil
}

func (t *trial) received() []received {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.frames
}

func (t *trial) viewerExit() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.exit
}

// live reports whether the viewer has a frame that was sent after since, and less than a second ago.
func (t *trial) live(since time.Time) bool {
	frames := t.received()
	return len(frames) > 0 && frames[len(frames)-1].sent.After(since) && time.Since(frames[len(frames)-1].sent) < time.Second
}

// carried is the bytes that wires have delivered, in both directions.
func (t *trial) carried(wires ...*wire) (bytes int64) {
	for _, w := range wires {
		bytes += w.down.bytes.Load() + w.up.bytes.Load()
	}
	return bytes
}

// look is the time over which a link is judged to carry the stream.
const look = 250 * time.Millisecond

// flows waits for a look, and reports for both middles whether the edge got at least half of the stream from them.
func (t *trial) flows() (from map[string]bool, err error) {
	a, b := &t.wires["edge-a"].down.bytes, &t.wires["edge-b"].down.bytes
	fromA, fromB, began := a.Load(), b.Load(), time.Now()
	err = timing.Sleep(t.ctx, look)
	half := int64(streamRate * time.Since(began).Seconds() / 2)
	return map[string]bool{"a": a.Load()-fromA > half, "b": b.Load()-fromB > half}, err
}

// awaitRoute waits until the viewer is live, and the stream comes through one middle alone or, if it is protected,
// through all that live.
func (t *trial) awaitRoute(middle string) error {
	for began, calm := time.Now(), 0; time.Since(began) < patience && t.viewerExit() == ""; {
		from, err := t.flows()
		if err != nil {
			return err
		}
		both := t.mesh.Protected && middle == "a"
		if calm++; !t.live(began) || !from[middle] || (from["a"] && from["b"]) != both {
			calm = 0
		}
		if calm == 2 {
			return nil
		}
	}
	return errors.New("the stream does not settle on its route through " + middle)
}

// watch returns when the time to watch is over and the viewer is live again, or will not be. moved is when the stream
// was first seen where the fault should move it; 0 = never.
func (t *trial) watch(struck time.Time) (moved time.Duration, err error) {
	over := time.Now()
	for t.viewerExit() == "" && time.Since(over) < max(patience, t.cfg.Watch) && (time.Since(struck) < t.cfg.Watch || !t.live(over.Add(time.Second))) {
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
