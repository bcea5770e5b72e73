package simscript

import (
	"maps"
	"slices"
)

// Shrink removes steps, and then keys, for as long as the script still fails.
func Shrink(s Script, fails func(Script) bool) Script {
	for before := len(s) + 1; len(s) < before; {
		before = len(s)
		for i := len(s) - 1; i >= 0; i = min(i, len(s)) - 1 {
			shorter := slices.Delete(slices.Clone(s), i, i+1).pruned()
			if fails(shorter) {
				s = shorter
			}
		}
	}
	for i := range s {
		for _, key := range slices.Sorted(maps.Keys(s[i].Args)) {
			if key == "for" { // a fault that never ends is another scenario, not a simpler one
				continue
			}
			simpler := slices.Clone(s)
			simpler[i].Args = maps.Clone(s[i].Args)
			delete(simpler[i].Args, key)
			if len(simpler.pruned()) == len(s) && fails(simpler) {
				s = simpler
			}
		}
	}
	return s
}

// pruned returns the script without the steps whose target it lacks, also once those are gone.
func (s Script) pruned() Script {
	rest := slices.DeleteFunc(slices.Clone(s), func(step Step) bool { return !s.resolves(step) })
	if len(rest) < len(s) {
		return rest.pruned()
	}
	return rest
}
