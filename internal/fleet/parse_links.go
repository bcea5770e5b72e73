package fleet

import (
	"fmt"

	"github.com/moqmesh/moqmesh/cluster/peers"
)

// links reads the settings of the links between regions.
func (p *parser) links(f fields) {
	p.file.linkCosts = p.pairs(f, "link_costs", func(v value, what string) (uint64, bool) { return p.count(v, what, 0, maxCost) })
	p.file.capacities = p.pairs(f, "link_capacities", p.capacity)
	p.file.NoSpareLinks = !p.boolean(f, "spare_links", true)
	if !p.file.NoSpareLinks && len(p.file.Regions) > 1 && p.file.dearestRoute() >= maxSpareCost {
		p.warn(f.at("link_costs"), "prices add up to more than %d: relays may prefer a full or suspect link to a spare one; use smaller numbers", maxSpareCost)
	}
}

// pairs reads a number for each pair of regions, given once for both directions.
func (p *parser) pairs(f fields, key string, read func(v value, what string) (uint64, bool)) map[[2]string]uint64 {
	all := make(map[[2]string]uint64)
	for _, from := range p.members(f, key) {
		p.linked(key, from)
		for _, to := range p.object(from.value, fmt.Sprintf("%s of %.64q", key, from.key)) {
			p.linked(key, to)
			n, ok := read(to.value, fmt.Sprintf("%s of %.64q and %.64q", key, from.key, to.key))
			regions := pair(from.key, to.key)
			switch _, twice := all[regions]; {
			case from.key == to.key:
				p.add(to.at, "%s: region %.64q and itself", key, to.key)
			case twice:
				p.add(to.at, "%s: regions %.64q and %.64q twice", key, from.key, to.key)
			case ok:
				all[regions] = n
			}
		}
	}
	return all
}

func (p *parser) linked(key string, m member) {
	if !p.seen["region "+m.key] {
		p.add(m.at, "%s: %.64q is not a region", key, m.key)
	}
}

func (p *parser) capacity(v value, what string) (uint64, bool) {
	n, err := peers.ParseCapacity(fmt.Sprint(v.scalar))
	if err != nil {
		p.add(v.at, "%s: %v", what, err)
	}
	return n, err == nil
}

func (p *parser) boolean(f fields, key string, absent bool) bool {
	if !f.has(key) {
		return absent
	}
	v := f.values[key].value
	on, ok := v.scalar.(bool)
	if !ok {
		p.add(v.at, "%s is %s, not true or false", key, v.kind)
	}
	return on
}
