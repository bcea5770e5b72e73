package route

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/scripts"
)

// TestScripts runs testdata/*.txt; script.run has the commands.
func TestScripts(t *testing.T) {
	scripts.Run(t, "testdata/*.txt", func(t *testing.T) func(string) string {
		s := &script{t: t, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), d: New(Config{Self: 100})}
		return func(question string) (said string) {
			for line := range strings.Lines(question) {
				said += s.run(strings.TrimSpace(line))
			}
			return said
		}
	})
}

// script is a table and its time.
type script struct {
	t   *testing.T
	now time.Time
	d   *Table
}

// fields has the words and the key=value pairs of a command.
type fields struct {
	t     *testing.T
	words []string
	named map[string]string
}

func (s *script) parse(line string) fields {
	f := fields{s.t, nil, make(map[string]string)}
	for _, word := range strings.Fields(line) {
		if key, value, ok := strings.Cut(word, "="); ok {
			f.named[key] = value
		} else {
			f.words = append(f.words, word)
		}
	}
	return f
}

func (f fields) number(text string) uint64 {
	f.t.Helper()
	switch text {
	case "":
		return 0
	case "max":
		return MaxCost
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		f.t.Fatal(err)
	}
	return n
}

func (f fields) peer() Peer {
	if own, ok := strings.CutPrefix(f.words[1], "own"); ok {
		return Own(f.number(own))
	}
	return Peer(f.number(f.words[1]))
}

func (f fields) has(word string) bool {
	for _, w := range f.words {
		if w == word {
			return true
		}
	}
	return false
}

func (f fields) duration(text string) time.Duration {
	d, err := time.ParseDuration(text)
	if err != nil {
		f.t.Fatal(err)
	}
	return d
}

func (f fields) price(key string) Price {
	if text, ok := f.named[key]; ok {
		return PriceOf(f.number(text))
	}
	return Price{}
}

func (f fields) hops() (hops []uint64) {
	for _, h := range strings.FieldsFunc(f.named["hops"], func(r rune) bool { return r == ',' }) {
		hops = append(hops, f.number(h))
	}
	return hops
}

func (f fields) reader() Reader {
	return Reader{ID: f.number(f.named["id"]), MaxHops: int(f.number(f.named["hops"])), Upstream: f.has("upstream")}
}

// run does one command:
//
//	table self=ID max=HOPS linger=TIME            begin anew
//	link PEER id=ID own=N declared=N stamp=ID wire=one|none capacity=N [client] [relay] [leaving] [suspect|down]
//	learn PEER NAME hops=A,B warm=N cold=N        cost=N for both; with metrics if [used] or [fallback]
//	withdraw PEER NAME; lose PEER
//	carry NAME; drop NAME                         the first viewer, the last has left
//	view NAME                                     a carried name has viewers at this relay
//	feed PEER NAME; unfeed PEER NAME
//	silent PEER NAME; answer PEER NAME            requests got no answer, or one
//	slow NAME; behind NAME; starved NAME [off]; bill NAME; rates NAME=N ...; throughput PEER N
//	protect NAME [transit] [off]; protection NAME; cause NAME
//	wait TIME                                     Advance is called when Next says
//	serving NAME; source NAME id=ID; offer NAME id=ID hops=MAX; usable NAME id=ID
//	why NAME
func (s *script) run(line string) string {
	f := s.parse(line)
	if len(f.words) == 0 || strings.HasPrefix(line, "#") {
		return ""
	}
	switch f.words[0] {
	case "table":
		s.d = New(Config{Self: f.number(f.named["self"]), MaxHops: int(f.number(f.named["max"])), Linger: s.linger(f)})
		return ""
	case "wait":
		return s.wait(f.duration(f.words[1]))
	case "link":
		return s.changes(s.d.SetLink(s.now, f.peer(), f.link()))
	case "learn":
		return s.learn(f)
	case "withdraw":
		return s.changes(s.d.Withdraw(s.now, f.peer(), f.words[2]))
	case "lose":
		return s.changes(s.d.Lose(s.now, f.peer()))
	case "carry", "drop":
		return s.changes(s.d.Carry(s.now, f.words[1], f.words[0] == "carry"))
	case "view":
		return s.changes(s.d.View(s.now, f.words[1], true))
	case "feed", "unfeed":
		return s.changes(s.d.Feed(s.now, f.words[2], f.peer(), f.words[0] == "feed"))
	case "silent":
		return s.changes(s.d.Unanswered(s.now, f.peer(), f.words[2]))
	case "slow":
		return s.changes(s.d.TooSlow(s.now, f.words[1]))
	case "behind":
		return s.changes(s.d.FallenBehind(s.now, f.words[1]))
	case "starved":
		return s.changes(s.d.Starved(s.now, f.words[1], !f.has("off")))
	case "protect":
		return s.changes(s.d.Protect(s.now, f.words[1], !f.has("off"), !f.has("transit")))
	case "rates":
		rates := make(map[string]uint64)
		for name, rate := range f.named {
			rates[name] = f.number(rate)
		}
		return s.changes(s.d.SetRates(s.now, rates))
	case "throughput":
		SetThroughput(s.d, f.peer(), f.number(f.words[2]))
		return ""
	case "answer":
		return s.changes(s.d.Answered(s.now, f.peer(), f.words[2]))
	}
	return s.ask(f)
}

func (s *script) linger(f fields) time.Duration {
	if text, ok := f.named["linger"]; ok {
		return f.duration(text)
	}
	return 0
}

func (f fields) link() Link {
	kinds := map[string]CostKind{"": CostTwo, "one": CostOne, "none": CostNone}
	health := Healthy
	for _, h := range []Health{Suspect, Down} {
		if f.has(h.String()) {
			health = h
		}
	}
	return Link{
		Health: health, Capacity: f.number(f.named["capacity"]),
		ID: f.number(f.named["id"]), Own: f.price("own"), Declared: f.price("declared"), Stamp: f.number(f.named["stamp"]),
		WireCost: kinds[f.named["wire"]], Trusted: !f.has("client"), Leaving: f.has("leaving"),
	}
}

func (s *script) learn(f fields) string {
	r := Route{Hops: f.hops(), Warm: f.number(f.named["warm"]), Cold: f.number(f.named["cold"])}
	if cost, ok := f.named["cost"]; ok {
		r.Warm, r.Cold = f.number(cost), f.number(cost)
	}
	if f.has("used") || f.has("fallback") {
		r.Metrics = &Metrics{Fallback: f.has("fallback"), Marginal: r.Warm, Height: r.Cold}
	}
	changes, err := s.d.Learn(s.now, f.peer(), f.words[2], r)
	said := s.changes(changes)
	if err != nil {
		said += "refused: " + err.Error() + "\n"
	}
	return said
}

// wait lets time pass and returns what happens.
func (s *script) wait(d time.Duration) (said string) {
	begin, end := s.now, s.now.Add(d)
	for next := s.d.Next(); !next.IsZero() && !next.After(end); next = s.d.Next() {
		s.now = next
		if news := s.changes(s.d.Advance(s.now)); news != "" {
			said += "+" + s.now.Sub(begin).String() + " " + news
		}
	}
	s.now = end
	return said
}

func (s *script) changes(changes []Change) (said string) {
	for _, c := range changes {
		if !c.Serving {
			said += c.Name + ": offers\n"
			continue
		}
		said += c.Name + ": serving " + describe(s.d.Serving(c.Name)) + "\n"
	}
	return said
}

func (s *script) ask(f fields) (said string) {
	switch f.words[0] {
	case "serving":
		return describe(s.d.Serving(f.words[1])) + "\n"
	case "source":
		return describe(s.d.Source(f.words[1], f.reader())) + "\n"
	case "offer":
		return describe(s.d.Offer(f.words[1], f.reader())) + "\n"
	case "bill":
		return fmt.Sprintln(s.d.Bill(f.words[1]))
	case "cause":
		return fmt.Sprintln(s.d.Cause(f.words[1]))
	case "protection":
		return fmt.Sprintf("%v; second: %s\n", s.d.Protection(f.words[1]), describe(s.d.Second(f.words[1])))
	case "usable":
		return fmt.Sprintln(s.d.Usable(f.words[1], f.reader()))
	case "why":
		for _, c := range s.d.Explain(f.words[1]) {
			said += fmt.Sprintf("%v: %s%s, %s: %s + %s %s = %s\n", c.Peer, c.State, map[bool]string{true: " (held)"}[c.Held], c.Rule,
				costs(c.ReceivedWarm, c.ReceivedCold), cost(c.Price), c.PriceFrom, costs(c.Warm, c.Cold))
		}
		return said
	}
	s.t.Fatalf("unknown command %q", f.words[0])
	return ""
}

func describe(c Choice, ok bool) string {
	if !ok {
		return "none"
	}
	text := fmt.Sprintf("%v %s via %s (%v)", c.Peer, costs(c.Warm, c.Cold), strings.Trim(strings.ReplaceAll(fmt.Sprint(c.Hops), " ", ","), "[]"), c.Reason)
	if c.Lingering {
		text += " lingering"
	}
	return text
}

func costs(warm, cold uint64) string {
	if warm == cold {
		return cost(warm)
	}
	return cost(warm) + "/" + cost(cold)
}

func cost(c uint64) string {
	if c == MaxCost {
		return "max"
	}
	if t := troubleIn(c); t != noTrouble {
		return [...]string{troubleFull: "full+", troubleSuspect: "suspect+", troubleDown: "down+"}[t] + cost(c-t.surcharge())
	}
	return strconv.FormatUint(c, 10)
}
