package fleet

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/control/selection"
)

// MaxFile is the maximum length of a fleet file, in bytes.
const MaxFile = 1 << 20

// Defaults of a fleet file. DownAfter is three times the heartbeat if that is more.
const (
	DefaultHeartbeat = 2 * time.Second
	DefaultDownAfter = 6 * time.Second
	DefaultPerRegion = 2
	DefaultCost      = 1
)

var idForm = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)

const idText = "want a-z, 0-9 and -, at most 63, not - first"

// Parse reads and validates a fleet file. The error is a [Problems] that lists up to MaxProblems problems.
func Parse(data []byte) (*File, error) {
	p := parser{seen: make(map[string]bool), dialled: make(map[peers.Key]string)}
	if len(data) > MaxFile {
		p.add(position{1, 1}, "file over %d MiB", MaxFile>>20)
		return nil, p.all
	}
	if root, ok := parseTree(data, &p.problems); ok {
		p.whole(root)
	}
	if len(p.all) > 0 {
		return nil, p.sorted()
	}
	p.file.Warnings = p.warnings
	return &p.file, nil
}

// parser builds a File from a tree of JSON values.
type parser struct {
	problems
	file File
	seen map[string]bool // "node x" and "region x"
	// dialled maps URLs to the first node that has them.
	dialled map[peers.Key]string
}

func (p *parser) whole(root value) {
	f, ok := p.fields(root, "the file", "home", "regions", "heartbeat_s", "down_after_s", "per_region", "selection", "metros", "link_costs", "link_capacities",
		"spare_links", "affinity", "near_origins", budgetKey, pricesKey, treesKey, roundTripsKey, "alerts", apisKey)
	if !ok {
		return
	}
	p.timing(f)
	p.file.PerRegion = int(p.integer(f, "", "per_region", DefaultPerRegion, 1, 1000))
	p.selection(f)
	p.metros(f)
	p.regions(f)
	p.home(f)
	p.links(f)
	p.prices(f)
	p.steering(f)
	p.trees(f)
	p.channels(f)
	p.apis(f)
	p.idle(f)
}

// idle adds warnings about settings that have no effect.
func (p *parser) idle(f fields) {
	placed := false
	for _, r := range p.file.Regions {
		placed = placed || slices.ContainsFunc(r.Serving(), func(n Node) bool { return n.Metro != "" })
	}
	switch {
	case p.file.Selection == Measured && !placed:
		p.warn(f.at("selection"), "selection %q: relays are chosen by region, for no edge has a metro", Measured)
	case p.file.Selection == Regions && placed:
		p.warn(f.at("metros"), "metros: no effect, for selection is %q and not %q", Regions, Measured)
	}
}

func (p *parser) timing(f fields) {
	p.file.Heartbeat = p.seconds(f, "heartbeat_s", DefaultHeartbeat)
	p.file.DownAfter = p.seconds(f, "down_after_s", max(DefaultDownAfter, 3*p.file.Heartbeat))
	if p.file.DownAfter < 3*p.file.Heartbeat {
		p.add(f.at("down_after_s"), "down_after_s %g is less than 3 times heartbeat_s %g", p.file.DownAfter.Seconds(), p.file.Heartbeat.Seconds())
	}
}

func (p *parser) selection(f fields) {
	p.file.Selection = Selection(keyword(p.text(f, "", "selection", string(Regions))))
	if s := p.file.Selection; s != Regions && s != Measured {
		p.add(f.at("selection"), "selection %q is neither %q nor %q", s, Regions, Measured)
	}
}

func (p *parser) metros(f fields) {
	p.file.Metros = make(map[string]selection.Place)
	for _, m := range p.members(f, "metros") {
		what := fmt.Sprintf("metro %.64q", m.key)
		place, ok := p.fields(m.value, what, "lat", "lon")
		if !ok {
			continue
		}
		p.file.Metros[m.key] = selection.Place{Lat: p.degrees(place, what, "lat", 90), Lon: p.degrees(place, what, "lon", 180)}
	}
}

func (p *parser) home(f fields) {
	p.file.Home = p.text(f, "", "home", "")
	switch {
	case !f.has("home"):
		p.add(f.start, "no home")
	case f.is("home", isString) && !p.seen["region "+p.file.Home]:
		p.add(f.at("home"), "home %.64q is not a region", p.file.Home)
	}
}
