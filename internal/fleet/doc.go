// Package fleet tracks the relays of a deployment.
//
// [Parse] reads the fleet file: the regions, each with an origin and edges, and the costs of their links. [State] is a
// state machine driven by that file, the heartbeats of the agents beside the relays, and the time. It decides which
// nodes are up, saturated, cordoned or down, which alerts to send, which relay pulls from which, and what the status
// and fleet documents contain.
//
// The package does no IO, reads no clock and starts no goroutine.
package fleet
