// Package planning runs the planner of cheapest trees for the control API.
//
// The instance that holds the watch plans, in a goroutine of its own, and saves each plan in the store. Every instance
// hands out the saved plan, so all give relays the same trees, and a restart moves no stream.
package planning
