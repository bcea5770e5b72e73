package web

import (
	"cmp"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	words "github.com/moqmesh/moqmesh/internal/text"
)

var mapPage = newPage("map", "map.css")

// Stream is a broadcast that is being watched or published.
type Stream struct {
	ID        string
	Scope     string         // account
	Namespace string         // path of the broadcast below the scope
	Sessions  map[string]int // by node
	Protected bool           // relays pull it over two routes
}

// mapView is the data of the map's template.
type mapView struct {
	frame
	Name string
	fleet.Overview
	accounts
	Roots   []branch
	Planned []branch   // links of planned trees that the drawing does not show
	Idle    []branch   // other links that it does not show
	Tree    *treeView  // of Shown; nil = none is shown, or the fleet plans no trees
	Streams []Stream   // the most watched first
	Shown   *Stream    // whose way is shown; nil = none
	Asked   string     // id of a stream that has no sessions; "" = none
	Costs   *costTable // nil = the fleet file has no prices
}

func (v mapView) Tone() fleet.NodeStatus { return overviewTone(v.Overview) }

// Title names a stream for people.
func (v mapView) Title(s Stream) string {
	return words.Printable(cmp.Or(s.Namespace, s.ID)) + ", " + v.Account(s.Scope)
}

// branch is a relay on the map, with those that pull from it.
type branch struct {
	fleet.NodeFull
	Serves   bool // it is an origin that serves viewers
	Region   string
	Home     bool
	Page     template.URL // address of its own page; "" = none
	Link     *fleet.Link  // over which it pulls; nil = it pulls from nobody
	Below    []branch
	currency string

	// Carries is true if the broadcast that is shown passes the relay. Here is the number of its sessions there, and
	// Source is true if it is published there.
	Carries, Source bool
	Here            int
	OtherWay        bool // the broadcast does not come over Link
}

// showMap serves the map.
func (o *operator) showMap(w http.ResponseWriter, r *http.Request) {
	v := mapView{frame: o.frame(mapPage, "map"), Name: o.name, accounts: o.maps.Accounts(r.Context())}
	var ok bool
	if v.Overview, _, ok = o.desk.Fleet(time.Now()); !ok {
		http.Error(w, "There is no fleet to show: this control API has no fleet file (fleet_file).", http.StatusNotFound)
		return
	}
	v.Links, v.OtherLinks = severed(v.Overview, v.Links), severed(v.Overview, v.OtherLinks)
	asked := strings.TrimSpace(r.FormValue("stream"))
	v.Streams = o.maps.Streams(asked)
	for i, s := range v.Streams {
		if s.ID == asked {
			v.Shown = &v.Streams[i]
		}
	}
	if v.Shown == nil {
		v.Asked = asked
	}
	v.Roots = grow(v.Overview, v.Shown)
	if desk, ok := o.desk.(treeDesk); ok && v.Shown != nil && v.CheapestTrees != nil {
		tree, err := desk.Tree(v.Shown.ID)
		v.Tree = newTreeView(v.Overview, tree, err)
		if len(tree.Links) > 0 {
			v.Tree.mark(v.Roots, fleet.RegionsByRelay(v.Overview))
		}
	}
	used := inUse(v.Overview)
	for _, l := range slices.Concat(v.Links, v.OtherLinks) {
		switch drawn := used[l.From]; {
		case drawn != nil && drawn.To == l.To:
		case l.Tree:
			v.Planned = append(v.Planned, branch{Link: &l})
		default:
			v.Idle = append(v.Idle, branch{Link: &l})
		}
	}
	if desk, ok := o.desk.(costDesk); ok && v.Currency != "" {
		past, err := desk.Costs(r.Context(), costDays)
		v.Costs = costTableOf(v.Overview, past, err)
	}
	mapPage.serve(w, v)
}

// severed returns links with those marked as down that have a lost relay at one end, unless the other end still has a
// session with it: then only its agent is lost.
func severed(v fleet.Overview, links []fleet.Link) []fleet.Link {
	lost := make(map[string]bool)
	for _, n := range v.Relays() {
		lost[n.ID] = n.Lost()
	}
	links = slices.Clone(links)
	for i, l := range links {
		if l.Up == nil && (lost[l.From] || lost[l.To]) {
			links[i].Up = new(false)
		}
	}
	return links
}

// leastMbps is the rate up to which a link may carry nothing but announcements and acknowledgements.
const leastMbps = 0.05

// inUse returns for each relay the link that brings it most: the one to its upstream, unless figures show another.
func inUse(v fleet.Overview) map[string]*fleet.Link {
	brings := func(l *fleet.Link) float64 {
		switch {
		case l.Up != nil && !*l.Up:
			return -1
		case l.Mbps == nil || *l.Mbps <= leastMbps:
			return 0
		}
		return *l.Mbps
	}
	links := make(map[string]*fleet.Link)
	for _, l := range v.Links {
		links[l.From] = &l
	}
	for _, l := range v.OtherLinks {
		first := links[l.From]
		if (first == nil || l.Up != nil && brings(&l) > brings(first)) && !pullsThrough(links, l.To, l.From) {
			links[l.From] = &l
		}
	}
	return links
}

// pullsThrough reports whether the links lead from a relay to another. Drawing a link back would close a circle, and
// take its relays off the map.
func pullsThrough(links map[string]*fleet.Link, relay, other string) bool {
	for range len(links) {
		l := links[relay]
		if l == nil {
			return false
		}
		relay = l.To
		if relay == other {
			return true
		}
	}
	return false
}

// grow makes the tree of who pulls from whom. It keeps the order of the fleet file.
func grow(v fleet.Overview, shown *Stream) []branch {
	links, below := inUse(v), make(map[string][]branch)
	for _, r := range v.Regions {
		for _, n := range r.Nodes {
			b := branch{NodeFull: n, Region: r.Name, Home: r.ID == cmp.Or(v.StandIn, v.Home) && n.Role == fleet.Origin, Link: links[n.ID], Page: pageOf(n, shown), currency: v.Currency}
			b.Serves = n.Role == fleet.Origin && r.OriginServes()
			if shown != nil {
				b.Here = shown.Sessions[n.ID]
				b.Source = b.Here > 0 && n.Publishers[shown.Scope] > 0
			}
			up := ""
			if b.Link != nil {
				up = b.Link.To
			}
			below[up] = append(below[up], b)
		}
	}
	return attach(below, "")
}

// attach takes the relays that pull from one out of below, so that a circle cannot go on for ever.
func attach(below map[string][]branch, to string) []branch {
	all := below[to]
	delete(below, to)
	for i := range all {
		b := &all[i]
		b.Below = attach(below, b.ID)
		b.Carries = b.Here > 0
		for _, c := range b.Below {
			b.Carries = b.Carries || c.Carries
		}
	}
	return all
}

// Flow and Terms describe the link to the relay that it pulls from, as far as it is known.
func (b branch) Flow() string {
	if b.Weight() == 0 {
		return "no link"
	}
	var all []string
	if b.Link.Mbps != nil {
		all = append(all, rate(*b.Link.Mbps))
		if b.Link.Capacity > 0 {
			all[0] += " of " + rate(float64(b.Link.Capacity)/1e6)
		}
	}
	if b.Link.BackMbps >= 0.1 {
		all = append(all, short(b.Link.BackMbps)+" back")
	}
	if b.Link.RTTms > 0 {
		all = append(all, short(b.Link.RTTms)+" ms")
	}
	return strings.Join(all, ", ")
}

func (b branch) Terms() string {
	price := "price " + strconv.FormatUint(b.Link.Cost, 10)
	switch {
	case b.Link.Tree:
		price = "in a tree"
	case b.Link.Spare:
		price = "spare"
	}
	if b.Link.Loss == nil || b.Weight() == 0 {
		return price
	}
	return short(*b.Link.Loss*100) + " % lost, " + price
}

// Spending is what the link costs in money at its present rate; "" = unknown.
func (b branch) Spending() string {
	if b.Link.CostPerHour == nil {
		return ""
	}
	return b.Link.PerHour().In(b.currency + " an hour")
}

// Weight is the width of the link's line: 0 = it is down, 1 = idle or unknown, and one more for each power of ten of
// Mbit/s from 1 on, up to 5.
func (b branch) Weight() int {
	if b.Link.Up != nil && !*b.Link.Up {
		return 0
	}
	weight := 1
	if b.Link.Mbps != nil {
		for limit := 1.0; weight < 5 && *b.Link.Mbps >= limit; limit *= 10 {
			weight++
		}
	}
	return weight
}

// Figures are what the relay does now.
func (b branch) Figures() string {
	if b.LastSeen == nil || b.NodeBrief.Lost() {
		return ""
	}
	return fmt.Sprintf("%s, %s, CPU %s", counted(int64(b.Sessions), "session"), rate(b.SendMbps), percent(b.CPU))
}

// pageOf returns the address of a relay's own page of links and routes. It explains the broadcast that is shown, if there
// is one.
func pageOf(n fleet.NodeFull, shown *Stream) template.URL {
	if n.Routes == "" || shown == nil || shown.Namespace == "" {
		return template.URL(n.Routes) // the fleet file allows http, https and paths alone
	}
	separator := "?"
	if strings.Contains(n.Routes, "?") {
		separator = "&"
	}
	return template.URL(n.Routes + separator + url.Values{"why": {shown.Scope + "/" + shown.Namespace}}.Encode())
}

// accounts are the names of accounts by scope. Those without a name are missing.
type accounts map[string]string

// Account names an account for people.
func (a accounts) Account(scope string) string {
	return words.Printable(cmp.Or(a[scope], scope, "the root"))
}
