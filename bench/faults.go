package bench

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// fault is a row of the table of failovers.
type fault struct {
	name, title string
	// below names the relays that have to act, and are ours in a mixed mesh; "" = a client has to.
	below string
	// moves names the middle that the stream should move to, where it may as well stay.
	moves string
	// twins are the relays that have a second one, which the clients know.
	twins []string
	// standby: a second publisher is at b. listed: the edge's peers can be changed.
	standby, listed bool
	// siblings: the mesh is [siblings], not a [diamond].
	siblings bool
	// before, if set, runs before the measurement begins.
	before func(*trial) error
	strike func(*trial) error
}

// CostScenario is the name of the scenario that measures what a mesh pays. It has no fault.
const CostScenario = "cost"

// Flapping is so many times dead and well, each for flapTime.
const flaps, flapTime = 5, 3 * time.Second

var faults = []fault{
	{name: "term", title: "a: SIGTERM", below: "edge", strike: sendSignal("a", syscall.SIGTERM)},
	{name: "kill", title: "a: kill -9", below: "edge", strike: kill("a")},
	{name: "freeze", title: "a: SIGSTOP", below: "edge", strike: sendSignal("a", launch.Freeze)},
	{name: "cut", title: "a–edge drops everything", below: "edge", strike: cut("edge-a", udpproxy.Forever)},
	{name: "cut-above", title: "origin–a drops everything", below: "a", strike: cut("a-origin", udpproxy.Forever)},
	{name: "cut-down", title: "only what goes to the edge", below: "edge",
		strike: onLink(func(w *udpproxy.Proxy) { w.Down.Cut(udpproxy.Forever) })},
	{name: "cut-up", title: "only what comes from the edge", below: "edge",
		strike: onLink(func(w *udpproxy.Proxy) { w.Up.Cut(udpproxy.Forever) })},
	{name: "siblings", title: "siblings: their link to the origin drops everything", below: "a b", siblings: true,
		strike: cutSharedLink},
	{name: "mtu", title: "a–edge drops packets above 1,300 bytes", below: "edge", strike: onLink(lowerMTU)},
	{name: "loss", title: "20 % loss", below: "edge", moves: "b", strike: reshape(netpath.Shape{Delay: linkDelay, Loss: 0.2})},
	{name: "narrow", title: "a–edge carries 60 % of the stream", below: "edge", moves: "b",
		strike: reshape(netpath.Shape{Delay: linkDelay, Rate: 0.6 * streamRate, Queue: 16 << 10})},
	{name: "delay", title: "400 ms more each way", below: "edge", moves: "b", strike: reshape(netpath.Shape{Delay: linkDelay + 400*time.Millisecond})},
	{name: "flap", title: "3 s down, 3 s up, for 30 s", below: "edge", strike: flap},
	{name: "back", title: "the link is back", below: "edge", moves: "a", before: leaveLink, strike: cut("edge-a", 0)},
	{name: "price", title: "a price changes", below: "edge", moves: "b", listed: true, strike: raisePrice},
	{name: "publisher-kill", title: "publisher: kill -9, standby at b", below: "origin", standby: true,
		strike: func(t *trial) error { return t.publisher.Kill() }},
	{name: "publisher-term", title: "publisher: SIGTERM, standby at b", below: "origin", standby: true,
		strike: func(t *trial) error { return t.publisher.Signal(syscall.SIGTERM) }},
	{name: "origin-kill", title: "origin: kill -9, the publisher has another", below: "a b", twins: []string{"origin"}, strike: kill("origin")},
	{name: "edge-kill", title: "edge: kill -9, the viewer knows another", twins: []string{"edge"}, strike: kill("edge")},
	{name: "edge-restart", title: "the only edge: SIGTERM, start", strike: restart("edge")},
	{name: "origin-restart", title: "the only origin: SIGTERM, start", below: "a b", strike: restart("origin")},
	{name: "rolling", title: "all relays are restarted in turn", twins: []string{"origin", "edge"},
		strike: restart("origin", "origin2", "a", "b", "edge", "edge2")},
}

// Scenarios lists the names that [FailoverConfig] takes.
func Scenarios() (names []string) {
	for _, f := range faults {
		names = append(names, f.name)
	}
	return append(names, CostScenario)
}

func checkScenarios(names []string) error {
	for _, name := range names {
		if !slices.Contains(Scenarios(), name) {
			return fmt.Errorf("unknown scenario %q, want one of %s", name, strings.Join(Scenarios(), ", "))
		}
	}
	return nil
}

func kill(relay string) func(*trial) error { return sendSignal(relay, os.Kill) }

func sendSignal(relay string, s os.Signal) func(*trial) error {
	return func(t *trial) error { return t.member(relay).process.Cmd.Process.Signal(s) }
}

func cut(link string, d time.Duration) func(*trial) error {
	return func(t *trial) error {
		t.wires[link].Cut(d)
		return nil
	}
}

// onLink changes the link between a and the edge.
func onLink(change func(*udpproxy.Proxy)) func(*trial) error {
	return func(t *trial) error {
		change(t.wires["edge-a"])
		return nil
	}
}

func reshape(s netpath.Shape) func(*trial) error {
	return onLink(func(w *udpproxy.Proxy) { w.Reshape(s) })
}

func flap(t *trial) error {
	for range flaps {
		t.wires["edge-a"].Cut(flapTime)
		if err := timing.Sleep(t.ctx, 2*flapTime); err != nil {
			return err
		}
	}
	return nil
}

// leaveLink cuts the link in use, and waits until the stream flows over the other.
func leaveLink(t *trial) error {
	t.wires["edge-a"].Cut(udpproxy.Forever)
	if err := timing.Sleep(t.ctx, time.Second); err != nil {
		return err
	}
	return t.awaitRoute(func(a, b bool) bool { return b && !a })
}

// cutSharedLink cuts the link over which the siblings pull from the origin; that of a if both are in use.
func cutSharedLink(t *trial) error {
	from, err := t.flows()
	if err != nil {
		return err
	}
	for _, sibling := range []string{"a", "b"} {
		if from[sibling] {
			t.wires[t.routes[sibling]].Cut(udpproxy.Forever)
			return nil
		}
	}
	return errors.New("neither sibling pulls from the origin")
}

// tunnelMTU is the largest UDP payload on a path that has moved into a tunnel.
const tunnelMTU = 1300

func lowerMTU(w *udpproxy.Proxy) {
	w.Down.SetMTU(tunnelMTU)
	w.Up.SetMTU(tunnelMTU)
}

func raisePrice(t *trial) error {
	edge := t.member("edge")
	edge.peers[0] = priced(urlOf("moqt", t.wires["edge-a"].Addr()), 10*dearer)
	return t.configure(edge)
}

// restartPause is how long an operator waits between two relays.
const restartPause = 3 * time.Second

func restart(relays ...string) func(*trial) error {
	return func(t *trial) error {
		for i, name := range relays {
			if err := timing.Sleep(t.ctx, time.Duration(min(i, 1))*restartPause); err != nil {
				return err
			}
			if err := t.restart(t.member(name)); err != nil {
				return err
			}
		}
		return nil
	}
}
