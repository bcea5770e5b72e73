// Package selection chooses the edges offered to a viewer.
//
// [Regions] returns the least loaded edges of each region, for fleets whose viewers measure latency themselves.
// [Measurements] learns from viewers how fast each edge delivers to others nearby, and offers the fastest. [Health]
// tracks which edges pass their health checks. [Gather] keeps the viewers of a stream together.
//
// The package does no IO, reads no clock and starts no goroutine.
package selection
