// Package fastpath decides when connections leave the fast path without a reason in the protocol, and counts its work and exits.
package fastpath

import "sync/atomic"

// Event is something that is counted.
type Event uint8

// The work that the fast path has done.
const (
	Sent         Event = iota // a packet was noted in the flight
	Received                  // a packet was handled by the goroutine that read it
	Acknowledged              // a plain acknowledgement was applied to the flight

	// The reasons why work was left to quic-go.

	Gap      // an acknowledgement lacks a packet of the flight, or covers none
	Recovery // an acknowledgement arrived while quic-go had packets of its own to recover, or had just lost one
	Control  // a packet without stream data, or with other frames too, was sent while the flight had packets
	Timeout  // the loss detection timer fired
	Path     // a packet came by another path, or the connection moved to one
	Limit    // the flight or the socket was full, or the connection had used its share of the reader's time
	Busy     // another goroutine had the connection's turn, or packets were waiting for it
	Forced   // a test asked for hand-overs at random

	events
)

var names = [events]string{
	"sent", "received", "acknowledged", "gap", "recovery", "control", "timeout", "path", "limit", "busy", "forced",
}

// totals are the counts of the process.
var totals [events]atomic.Uint64

// Totals yields the name and count of each event in this process.
func Totals(yield func(name string, isExit bool, count uint64)) {
	for e, name := range names {
		yield(name, Event(e) >= Gap, totals[e].Load())
	}
}

// Count counts an event for a goroutine that does not have the connection's turn.
func Count(e Event) { totals[e].Add(1) }

// publishEvery is how many events a connection collects. Cores would otherwise contend for the totals at each packet.
const publishEvery = 64

// Tally collects the events of one connection. Its turn guards it.
type Tally struct {
	counts  [events]uint8
	pending uint8
}

// Count counts an event.
func (t *Tally) Count(e Event) {
	t.counts[e]++
	t.pending++
	if t.pending == publishEvery {
		t.Publish()
	}
}

// Publish adds the collected events to the totals.
func (t *Tally) Publish() {
	for e, n := range t.counts {
		if n > 0 {
			totals[e].Add(uint64(n))
		}
	}
	*t = Tally{}
}
