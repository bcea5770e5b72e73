// Package treeplan finds the cheapest trees that carry streams from one region to others within a delay budget.
//
// Start from [Planner.Next]. It takes a [Network], the live [Stream]s and the plan in force, and returns the [Plan] to
// use, which is usually the same one. [Plan.Branches] tells one relay its place in each tree.
//
// # Trees
//
// Every source has a default tree, in which each region is on its cheapest path. That does not depend on audiences, and
// never costs more than direct links, so it suits streams that are new or light. A stream gets a tree of its own if
// sharing links saves enough. Every tree reaches all regions within the budget, so the promise also holds for a viewer who
// appears where the stream had none.
//
// The cheapest tree is a directed Steiner tree with bounded delays, which is NP-hard. search.go therefore improves the
// default tree step by step. The work in one call is bounded, and the heaviest streams come first. Results are
// remembered, so later calls get to the rest.
//
// # Stability
//
// A tree changes at once if it no longer works: it passes a relay that is lost or cordoned, or it breaks the budget.
// Any other change has to save 2 % of the stream's cost, and all of them together 1 % of the bill. A stream then keeps
// its tree for a hold-down, which doubles while changes follow each other closely. Other prices, another budget or a
// failure end all hold-downs. Measurements pass through the filters in steady.go first.
//
// The package does no IO, reads no clock and starts no goroutine.
package treeplan
