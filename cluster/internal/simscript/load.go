package simscript

import (
	"fmt"
	"slices"
	"strconv"
)

// ProbeTraffic is about what probes and their answers take of a link, in bit/s.
const ProbeTraffic = 24_000

// FrameSize scales the size of a video frame for a broadcast. Sizes are spread evenly from 1 to "spread" times the
// setting, in an order that differs from that of the names.
func (a Args) FrameSize(size, broadcast int) int {
	const levels, stride = 10, 7
	return size + size*(a.Int("spread", 1)-1)*(broadcast*stride%levels)/(levels-1)
}

// Bitrate returns about what the video of a broadcast takes on a link, in bit/s.
func (a Args) Bitrate(broadcast int) int {
	const perFrame, percent = 25, 3 // for the headers of frames and of packets
	size, gop := a.Int("size", 200), a.Int("gop", 10)
	group := a.FrameSize(a.Int("key", size)+(gop-1)*size, broadcast)
	return 8 * (group + gop*perFrame) * a.Int("fps", 10) / gop * (100 + percent) / 100
}

// Load returns the bitrates of all broadcasts together.
func (a Args) Load() (bits int) {
	for i := range a.Int("n", 1) {
		bits += a.Bitrate(i)
	}
	return bits
}

// Excess returns how much has to leave a link of some bandwidth. Only whole broadcasts can, so it is up to one more than
// the difference.
func (a Args) Excess(bandwidth int) int {
	largest := 0
	for i := range a.Int("n", 1) {
		largest = max(largest, a.Bitrate(i))
	}
	return min(a.Load(), a.Load()-bandwidth+largest)
}

// RandomLoad returns the script of a seed in which a link is too narrow for minutes: 3 to 5 relays, and up to 200
// broadcasts of different bitrates. The viewers of all broadcasts at a relay arrive together.
func RandomLoad(seed uint64) Script {
	g := newGenerator(seed, 5)
	g.add("set tracks=video fps=5 settle=10", longRest, "gop="+g.oneOf("5", "10"), "spread="+g.oneOf("1", "2", "4"))
	g.add("set", g.oneOf(
		"n=4 size=4000", "n=6 size=3000", "n=10 size=2000", "n=10 size=2000", "n=10 size=2000", "n=20 size=1000",
		"n=20 size=1000", "n=20 size=1000", "n=20 size=1000", "n=40 size=800", "n=40 size=800",
		g.oneOf("n=100 size=800", "n=200 size=800"),
	))
	g.mixed = g.chance(30)
	g.addLinks()
	edge := g.oneOf(g.relays[1:]...)
	g.add("0 pub a")
	crowd := g.chance(33) // it arrives after the link has narrowed
	if crowd {
		g.add("25 view", edge)
	} else {
		g.add("2 view", edge)
	}
	if g.chance(30) {
		g.add(g.oneOf("3", "50"), "view", g.oneOf(g.relays[1:]...))
	}
	if g.chance(20) {
		g.add(g.oneOf("8", "45"), "busy", g.relay(), "for=5 ms="+g.oneOf("100", "500", "2000"))
	}
	stated, capacity := g.addBottleneck(g.oneOf("a", edge), crowd)
	s := g.withPricesBack(g.script())
	for _, l := range s.Steps("link") {
		if l.Target == stated {
			l.Args["cap"] = strconv.Itoa(capacity)
		}
	}
	return s
}

// addBottleneck narrows the cheapest link of a relay. Its other links stay wide, get little more room than the excess
// needs, or are cut. For a crowd, the excess includes the cached groups that its viewers begin with. It returns the narrow link if the relay is to know its capacity.
func (g *generator) addBottleneck(relay string, crowd bool) (stated string, capacity int) {
	s := g.script()
	links := slices.DeleteFunc(s.Steps("link"), func(l Step) bool { return !slices.Contains(l.Names(), relay) })
	slices.SortStableFunc(links, func(a, b Step) int { return a.Int("cost", 1) - b.Int("cost", 1) })
	load := s.Settings().Load()
	capacity = load * (30 + g.IntN(61)) / 100
	lasts := "for=" + g.oneOf("70", "120", "200")
	g.add("20 narrow", links[0].Target, lasts, fmt.Sprint("rate=", capacity+ProbeTraffic))
	others := g.IntN(100)
	for _, l := range links[1:] {
		switch {
		case others < 25:
			room := max(s.Settings().Excess(capacity)*(126+g.IntN(75))/100, load*115/100-capacity)
			if crowd {
				room += load / 2
			}
			g.add("20 narrow", l.Target, lasts, fmt.Sprint("rate=", room+ProbeTraffic))
		case others < 35:
			g.add("20 cut", l.Target, lasts)
		}
	}
	if g.chance(20) {
		stated = links[0].Target
	}
	return stated, capacity
}
