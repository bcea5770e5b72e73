package simscript

import (
	"fmt"
	"math"
)

// SpareCost is the price of a link in a planned fleet that only trees and second routes use.
const SpareCost = "1000010"

// RandomTrees returns the script of a seed for a fleet with planned trees: 4 to 7 relays with their own prices in money,
// some of which change, an API that may die, and up to 3 faults.
func RandomTrees(seed uint64) Script {
	g := newGenerator(seed, 6)
	g.relays = append(g.relays, string(rune('a'+len(g.relays))))
	g.add("set trees=1 fps=5 gop=5 size=400 audio=2 rest=300")
	if g.chance(50) {
		g.add("set budget=" + g.oneOf("0", "10", "25", "25", "50"))
	}
	if g.chance(20) {
		g.add("set", moqTransport)
	}
	g.addFleet()
	g.addPublishers()
	g.addViewers()
	for _, r := range g.relays[1:] {
		if g.chance(40) {
			g.add(seconds(1+g.Float64()), "view", r)
		}
	}
	for range g.IntN(4) {
		g.addFault("cut", "cut", "deaf", "mute", "delay", "loss", "kill", "kill", "kill", "term", "isolate", "uplink")
	}
	for range 1 + g.IntN(2) {
		g.add(seconds(7+30*g.Float64()), "tariff", g.relay(), g.cents())
	}
	if g.chance(50) {
		g.add(seconds(g.faultTime()), "killapi", g.oneOf("", "for=5", "for=20"))
	}
	return g.script()
}

func (g *generator) cents() string {
	return "cents=" + g.oneOf("0", "1", "2", "2", "5", "9", "9", "14")
}

// addFleet spreads the relays over a map, and links them as the control API does: all dial the first three, and any other
// relay only if a tree needs that.
func (g *generator) addFleet() {
	const home, deputies = 0, 2
	var x, y []float64
	for i, r := range g.relays {
		x, y = append(x, 50*g.Float64()), append(y, 50*g.Float64())
		g.add("relay", r, g.cents())
		for k, other := range g.relays[:i] {
			kind := "ondemand=1"
			if k == home {
				kind = "cost=10"
			} else if k <= deputies {
				kind = "cost=" + SpareCost
			}
			if g.chance(15) {
				kind += " cents=1"
			}
			g.links = append(g.links, r+"-"+other)
			g.add("link", r+"-"+other, kind, fmt.Sprint("ms=", 2+g.IntN(8)+int(math.Hypot(x[i]-x[k], y[i]-y[k]))))
		}
	}
}
