package simscript

import (
	"math/rand/v2"
	"strings"
)

// RandomFleet returns the script of a seed for a fleet of 2 to 4 regions, each with an origin and an edge. Relays and links
// fail for long, and an operator cordons origins meanwhile.
func RandomFleet(seed uint64) Script {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))}
	origins := strings.Split("abcd"[:2+g.IntN(3)], "")
	g.add("set fleet=1 fps=5 gop=5 size=400 tracks=video")
	for i, origin := range origins {
		edge := origin + "1"
		g.relays = append(g.relays, origin, edge)
		for k, other := range origins {
			g.links = append(g.links, edge+"-"+other)
			if k < i {
				g.links = append(g.links, origin+"-"+other)
			}
		}
		g.add(seconds(1+g.Float64()), "view", edge)
	}
	for _, link := range g.links {
		g.add("link", link, "ms="+g.oneOf("2", "10", "20", "40"))
	}
	g.add("0 pub", g.oneOf("a", strings.Join(origins, ",")))
	for range 1 + g.IntN(2) {
		outage := g.oneOf("kill "+g.oneOf(origins...), "isolate "+g.oneOf(origins...), "cut "+g.oneOf(g.links...))
		g.add(seconds(g.faultTime()), outage, "for=25")
	}
	for range 1 + g.IntN(3) {
		g.add(seconds(5+g.faultTime()), "cordon", g.oneOf(origins...), g.oneOf("", "for=10", "for=25"))
	}
	return g.script()
}
