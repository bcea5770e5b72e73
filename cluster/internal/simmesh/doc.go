// Package simmesh runs meshes of relays in a synctest bubble. Each relay has a real cluster, a real
// origin and real QUIC sessions; only the network and the time are simulated. Tests build a mesh,
// break it, and check what viewers received and what relays announced. It is for tests only.
//
// Start from [New]. [Mesh.Publish] and [Mesh.Subscribe] add clients, [Mesh.Cut], [Relay.Crash] and
// others cause failures, and [Mesh.Until] measures how long they last.
//
// [Judge] instead builds a mesh from a script, plays its faults and checks invariants; see
// docs/internals/simulator.md.
package simmesh
