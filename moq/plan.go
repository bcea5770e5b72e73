package moq

import "github.com/moqmesh/moqmesh/internal/route"

// SetPlan sets the trees along which broadcasts are pulled; nil = none. Protected broadcasts ignore them, because they
// need two routes. The plan takes effect with the next Advance, and is called with locks held.
func (o *Origin) SetPlan(plan route.Plan) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.plan, o.replan = plan, true
	o.signalLocked()
}

// reportPlanLocked hands the plan to the table, if it or the protected paths have changed.
func (o *Origin) reportPlanLocked() []route.Change {
	if !o.replan {
		return nil
	}
	o.replan = false
	return o.table.SetPlan(o.now, planWithout(o.plan, o.protects))
}

// planWithout returns a plan that has no tree for the paths that match. Either can be nil.
func planWithout(plan route.Plan, match func(path string) bool) route.Plan {
	if plan == nil || match == nil {
		return plan
	}
	return func(path string, source uint64) (route.Branch, bool) {
		if b, ok := plan(path, source); ok && !match(path) {
			return b, true
		}
		return route.Branch{}, false
	}
}
