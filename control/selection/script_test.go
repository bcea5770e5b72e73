package selection

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/scripts"
)

// TestSelection runs scripts; the commands are those of script.run.
func TestSelection(t *testing.T) {
	scripts.Run(t, "testdata/*.txt", func(t *testing.T) func(string) string {
		s := &script{t: t, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), metros: make(map[string]Place)}
		s.m = NewMeasurements(s.metros)
		return func(question string) string {
			s.out.Reset()
			for line := range strings.Lines(question) {
				if words := strings.Fields(line); len(words) > 0 && words[0] != "#" {
					s.run(words[0], words[1:])
				}
			}
			return s.out.String()
		}
	})
}

type script struct {
	t       *testing.T
	now     time.Time
	metros  map[string]Place
	regions []Region
	m       *Measurements
	tokens  int
	out     strings.Builder
}

// args are the key=value pairs of a command.
type args map[string]string

func (a args) number(key string) float64 {
	v, _ := strconv.ParseFloat(a[key], 64)
	return v
}

func (s *script) say(format string, args ...any) {
	fmt.Fprintln(&s.out, strings.TrimSpace(fmt.Sprintf(format, args...)))
}

func (s *script) run(command string, words []string) {
	a := make(args)
	for _, word := range words {
		key, value, _ := strings.Cut(word, "=")
		a[key] = value
	}
	v := Viewer{Metro: a["metro"], ASN: uint32(a.number("asn"))}
	switch command {
	case "metro": // id lat= lon=
		s.metros[words[0]] = Place{a.number("lat"), a.number("lon")}
	case "region": // id origin=down
		s.regions = append(s.regions, Region{ID: words[0], OriginDown: a["origin"] == "down"})
	case "edge": // id of the last region, or known already
		s.edge(words[0], a)
	case "regions": // the rule of regions
		s.offer(Regions(s.regions, int(cmp.Or(a.number("most"), 2))))
	case "offer", "renew": // to new viewers, times=, or to one who watches, by the measured rule
		var o Offer
		for range int(cmp.Or(a.number("times"), 1)) {
			if o = s.m.Offer(s.now, v, s.regions, 2); command == "offer" {
				s.m.Tried(s.now, o.Trial)
			}
		}
		s.offer(o)
	case "deliver": // edge ms= times=
		for range int(cmp.Or(a.number("times"), 1)) {
			s.tokens++
			token := strconv.Itoa(s.tokens)
			s.m.Report(s.now, v, words[0], token, time.Duration(a.number("ms")*float64(time.Millisecond)))
			s.m.Seen(s.now, words[0], []string{token})
		}
	case "report": // edge token ms=
		s.m.Report(s.now, v, words[0], words[1], time.Duration(a.number("ms")*float64(time.Millisecond)))
	case "seen": // edge tokens...
		s.m.Seen(s.now, words[0], words[1:])
	case "figure": // edge
		f, ok := s.m.figure(s.now, v, words[0])
		s.say("%s %v %v", words[0], f, ok)
	case "wait":
		d, err := time.ParseDuration(words[0])
		if err != nil {
			s.t.Fatal(err)
		}
		s.now = s.now.Add(d)
	case "checks": // and which of them fail
		var ids []string
		for _, c := range s.m.Checks(s.now, s.regions) {
			ids = append(ids, c.ID)
			s.m.Checked(c.ID, !slices.Contains(words, c.ID))
		}
		s.say("checks %s", strings.Join(ids, " "))
	default:
		s.t.Fatalf("no command %s", command)
	}
}

var statuses = map[string]Status{"": Up, "up": Up, "saturated": Saturated, "unknown": Unknown, "down": Down, "cordoned": Cordoned}

func (s *script) edge(id string, a args) {
	e := Edge{
		ID: id, URL: "https://" + id + "/", Status: statuses[a["status"]], Load: a.number("load"),
		Seated: int(a.number("seated")), Metro: a["metro"], ASN: uint32(a.number("asn")),
	}
	for i := range s.regions {
		for j := range s.regions[i].Edges {
			if old := &s.regions[i].Edges[j]; old.ID == id {
				e.Metro, e.ASN = cmp.Or(e.Metro, old.Metro), cmp.Or(e.ASN, old.ASN)
				*old = e
				return
			}
		}
	}
	r := &s.regions[len(s.regions)-1]
	r.Edges = append(r.Edges, e)
}

func (s *script) offer(o Offer) {
	ids := []string{"offer"}
	for i, r := range o.Relays {
		if i > 0 && i == o.Ahead {
			ids = append(ids, "|") // the others when these fail
		}
		ids = append(ids, r.ID)
	}
	if o.Degraded {
		ids = append(ids, "(degraded)")
	}
	s.say("%s", strings.Join(ids, " "))
}
