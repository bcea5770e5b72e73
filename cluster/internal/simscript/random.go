package simscript

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// Random returns the script of a seed: 3 to 7 relays that each have at least two links, publishers, viewers, and
// 2 to 6 faults. Faults may overlap, and all of them end.
func Random(seed uint64) Script {
	g := newGenerator(seed, 7)
	g.addSettings()
	g.addLinks()
	g.addPublishers()
	g.addViewers()
	for range 2 + g.IntN(5) {
		g.addFault("cut", "cut", "deaf", "mute", "delay", "loss", "narrow", "mtu", "unlist", "price", "renew",
			"kill", "kill", "term", "isolate", "uplink")
	}
	if g.chance(25) {
		g.add("set layout=" + g.oneOf(ByLayer, ByObject))
	}
	if g.chance(15) {
		g.add(seconds(g.faultTime()), "busy", g.relay(), "for=5 ms="+g.oneOf("100", "500", "2000"))
	}
	if g.chance(10) {
		g.add("set", longRest)
	}
	if g.chance(30) {
		return g.withPricesBack(g.script())
	}
	return g.script()
}

// withPricesBack gives half of the links another price for the relay that was dialled.
func (g *generator) withPricesBack(s Script) Script {
	for _, l := range s.Steps("link") {
		if g.chance(50) {
			l.Args["back"] = g.oneOf("0", "1", "3", "20")
		}
	}
	return s
}

func newGenerator(seed uint64, maxRelays int) *generator {
	const minRelays = 3
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))}
	for i := range minRelays + g.IntN(maxRelays-minRelays+1) {
		g.relays = append(g.relays, string(rune('a'+i)))
	}
	return g
}

func (g *generator) script() Script {
	s, err := Parse(strings.Join(g.steps, ";"))
	if err != nil {
		panic(fmt.Sprint("simscript: ", err))
	}
	return s
}

type generator struct {
	*rand.Rand
	steps, relays, links []string

	mixed   bool // each link has its own protocol
	limited bool // some links have a capacity
}

const (
	moqTransport = "proto=moq-transport-22"
	longRest     = "still=65 rest=365" // longer than the longest dwell, and five minutes to get there
	standbyCost  = "cost=10000000"
)

func (g *generator) add(words ...string)         { g.steps = append(g.steps, strings.Join(words, " ")) }
func (g *generator) chance(percent int) bool     { return g.IntN(100) < percent }
func (g *generator) oneOf(list ...string) string { return list[g.IntN(len(list))] }
func (g *generator) relay() string               { return g.oneOf(g.relays...) }
func (g *generator) cost() string                { return "cost=" + g.oneOf("0", "1", "1", "1", "2", "5", "10", "50") }

// faultTime returns a time in seconds by which the first viewers have settled.
func (g *generator) faultTime() float64 { return 7 + 15*g.Float64() }

func seconds(s float64) string { return fmt.Sprintf("%.2f", s) }

func (g *generator) addSettings() {
	g.add("set fps=5 gop=5 size=400 audio=2") // the default bit rate in fewer packets, which saves CPU time
	if g.chance(25) {
		g.add("set protect=1")
	}
	if len(g.relays) <= 5 && g.chance(25) {
		g.add("set gossip=1")
	}
	if g.chance(12) {
		g.add("set api=1")
	}
	g.mixed, g.limited = g.chance(25), g.chance(10)
	if !g.mixed && g.chance(20) {
		g.add("set", moqTransport)
	}
	if g.limited {
		g.add("set n=3")
	}
}

// addLinks makes a ring, and links a quarter of the other pairs.
func (g *generator) addLinks() {
	n := len(g.relays)
	for i := range n {
		for k := i + 1; k < n; k++ {
			if k-i == 1 || k-i == n-1 || g.chance(25) {
				g.addLink(g.relays[i], g.relays[k])
			}
		}
	}
}

func (g *generator) addLink(a, b string) {
	name := g.oneOf(a+"-"+b, b+"-"+a)
	words := []string{"link", name, g.cost(), "ms=" + g.oneOf("2", "10", "20", "20", "40")}
	if g.mixed && g.chance(50) {
		words = append(words, moqTransport)
	}
	if g.limited && g.chance(50) {
		words = append(words, "cap=45000") // two of the three broadcasts fit
	}
	g.links = append(g.links, name)
	g.add(words...)
}

func (g *generator) addPublishers() {
	first := "0 pub a"
	if g.chance(25) {
		first += "," + g.oneOf(g.relays[1:]...)
	}
	end := g.faultTime()
	leaves := "for=" + seconds(end) + g.oneOf("", " crash=1")
	switch n := g.IntN(100); {
	case n < 14: // a standby
		g.add(first)
		g.add("0.5 pub", g.relay(), standbyCost)
	case n < 18: // two standbys compete for the viewers
		g.add(first, leaves)
		g.add("0.5 pub", g.relay(), standbyCost)
		g.add("0.7 pub", g.relay(), standbyCost)
	case n < 28: // a restart
		g.add(first, leaves)
		g.add(seconds(end+1), "pub", g.relay())
	default:
		g.add(first)
	}
}

func (g *generator) addViewers() {
	for range 1 + g.IntN(3) {
		g.add(seconds(1+g.Float64()), "view", g.oneOf(g.relays[1:]...))
	}
	for range g.IntN(3) {
		g.add(seconds(g.faultTime()), "view", g.relay(), g.oneOf("", "for=3", "for=10", "for=5 crash=1"))
	}
}

// addFault adds a step with one of the verbs.
func (g *generator) addFault(verbs ...string) {
	at, link := seconds(g.faultTime()), g.oneOf(g.links...)
	lasts := "for=" + g.oneOf("0.5", "1", "3", "6", "15")
	verb := g.oneOf(verbs...)
	switch verb {
	case "price":
		g.add(at, verb, link, g.cost())
	case "renew":
		g.add(at, verb, link)
	case "kill":
		g.add(at, verb, g.relay(), lasts, g.oneOf("", "sameid=1"))
	case "term":
		g.add(at, verb, g.relay(), "for=1")
	case "isolate":
		g.add(at, verb, g.relay(), lasts)
	case "uplink":
		g.add(at, verb, lasts, g.oneOf("", "rate=16000"))
	default:
		g.add(at, verb, link, lasts)
	}
	const fullPackets = "set key=1600 size=100"
	if verb == "mtu" && !slices.Contains(g.steps, fullPackets) {
		g.add(fullPackets)
	}
}
