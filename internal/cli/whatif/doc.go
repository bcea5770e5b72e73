// Package whatif predicts what a change does to a fleet: who is cut off, what each link carries, and what that costs.
//
// [Ask] gives each relay a real [route.Table], links them as [fleet.State.Mesh] does, and passes announcements and
// subscriptions between them in simulated time until they are quiet. Then it makes the change in the running mesh,
// because relays that carry a broadcast choose differently from those that start afresh, and waits again.
//
// For the [Rules] of steering, simulated viewers are seated by the code that the control API uses.
//
// The package has no clock, goroutine or socket. The same question always gets the same answer.
package whatif
