package route

import "testing"

func allObservations() (all []observation) {
	for link := range Down + 1 {
		for upstream := range troubleDown + 1 {
			for media := range mediaMayFlow + 1 {
				for flags := range 8 {
					all = append(all, observation{link, upstream, flags&1 != 0, flags&2 != 0, flags&4 != 0, media})
				}
			}
		}
	}
	return all
}

func TestHealthInvariants(t *testing.T) {
	reached, conditions := map[routeHealth]bool{{}: true}, map[condition]bool{}
	for queue := []routeHealth{{}}; len(queue) > 0; queue = queue[1:] {
		before := queue[0]
		conditions[before.condition] = true
		for _, o := range allObservations() {
			after := before.next(o)
			calm := o.link == Healthy && o.upstream < troubleSuspect && !o.slowUplink
			for i, broken := range []bool{
				calm && after.condition != trusted,
				o.needed && o.link != Healthy && after.condition == trusted,
				before.condition != trusted && o.link != Healthy && after.condition == trusted,
				o.upstream == troubleDown && after.condition == starved,
				after.next(o) != after,
			} {
				if broken {
					t.Errorf("%+v and %+v give %+v, against invariant %d", before, o, after, i+1)
				}
			}
			if troubleIn(after.surcharge()) != after.trouble() {
				t.Errorf("the surcharge of %+v tells of other trouble", after)
			}
			if !reached[after] {
				reached[after], queue = true, append(queue, after)
			}
		}
	}
	if len(conditions) != int(starved)+1 {
		t.Errorf("only the conditions %v are reached", conditions)
	}
}
