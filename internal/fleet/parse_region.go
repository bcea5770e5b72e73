package fleet

import (
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/text"
)

// maxCost limits every cost in the file, so that sums stay far below what the wire can carry.
const maxCost = 1 << 40

func (p *parser) regions(f fields) {
	list, ok := p.list(f, "", "regions")
	if ok && len(list) == 0 {
		p.add(f.at("regions"), "no regions")
	}
	p.file.regionOf = make(map[string]string)
	for _, v := range list {
		if r, ok := p.region(v); ok {
			p.file.Regions = append(p.file.Regions, r)
			for _, n := range r.nodes() {
				p.file.regionOf[n.ID] = r.ID
			}
		}
	}
	if len(p.file.Regions) > 0 && !slices.ContainsFunc(p.file.Regions, func(r Region) bool { return !r.Transit }) {
		p.add(f.at("regions"), "all regions are transit regions, so none serves viewers")
	}
}

func (p *parser) region(v value) (r Region, ok bool) {
	f, ok := p.fields(v, "a region", "id", "name", "origin", "edges", "transit", "prepaid", "capacity")
	if !ok {
		return r, false
	}
	r.ID = p.id(f, "region")
	what := "region " + r.ID
	r.Name = p.text(f, what, "name", r.ID)
	r.Prepaid, r.Capacity = p.rate(f, what, "prepaid"), p.rate(f, what, "capacity")
	if r.Capacity > 0 && r.Prepaid > r.Capacity {
		p.warn(f.at("prepaid"), "%s: prepaid is above capacity, so viewers are sent elsewhere before it is used up", what)
	}
	if f.has("origin") {
		r.Origin, r.OriginServes = p.origin(f.values["origin"].value)
	} else {
		p.add(f.start, "%s: no origin", what)
	}
	r.Transit = p.boolean(f, "transit", false)
	if r.Transit {
		p.checkTransit(f, r)
		return r, true
	}
	edges, listed := p.list(f, what, "edges")
	if listed && len(edges) == 0 && !r.OriginServes {
		p.add(f.start, "%s: no edges", what)
	}
	for _, e := range edges {
		r.Edges = append(r.Edges, p.edge(e))
	}
	return r, true
}

// checkTransit reports the keys of a transit region that are about viewers.
func (p *parser) checkTransit(f fields, r Region) {
	if edges, _ := p.list(f, "region "+r.ID, "edges"); len(edges) > 0 {
		p.add(f.at("edges"), "region %s: a transit region has no edges", r.ID)
	}
	if r.OriginServes {
		p.add(f.at("transit"), "region %s: a transit region serves no viewers, but its origin has viewers set", r.ID)
	}
	for _, key := range []string{"prepaid", "capacity"} {
		if f.has(key) {
			p.warn(f.at(key), "region %s: %s has no effect, because a transit region serves no viewers", r.ID, key)
		}
	}
}

var nodeKeys = []string{"id", "url", "metro", "asn", "cost", "routes", "viewers"}

func (p *parser) origin(v value) (n Node, serves bool) {
	f, ok := p.fields(v, "a node", nodeKeys...)
	if !ok {
		return n, false
	}
	return p.node(f), p.boolean(f, "viewers", false)
}

func (p *parser) edge(v value) (n Node) {
	f, ok := p.fields(v, "a node", nodeKeys...)
	if !ok {
		return n
	}
	if n = p.node(f); f.has("viewers") {
		p.add(f.at("viewers"), "node %s: viewers is for origins; an edge always serves viewers", n.ID)
	}
	return n
}

func (p *parser) node(f fields) (n Node) {
	n.ID = p.id(f, "node")
	what := "node " + n.ID
	n.ASN = uint32(p.integer(f, what, "asn", 0, 1, 1<<32-1))
	n.Cost = p.integer(f, what, "cost", DefaultCost, 0, maxCost)
	n.Metro = p.text(f, what, "metro", "")
	if _, known := p.file.Metros[n.Metro]; f.is("metro", isString) && !known {
		p.add(f.at("metro"), "%s: metro %.64q is not in metros", what, n.Metro)
	}
	n.Routes = p.text(f, what, "routes", "")
	if n.Routes != "" && !isPage(n.Routes) {
		p.add(f.at("routes"), "%s: routes is not the address of a page, such as http://10.0.0.5:4480/routes", what)
		n.Routes = ""
	}
	address := p.text(f, what, "url", "")
	if f.has("url") && !f.is("url", isString) {
		return n
	}
	var err error
	if n.URL, err = parseURL(address); err != nil {
		p.add(f.at("url"), "%s: %v", what, err)
		return n
	}
	e, _, _ := peers.Parse(n.URL)
	if other, twice := p.dialled[e.Key]; twice {
		p.warn(f.at("url"), "%s: url is that of node %s, and nobody who dials it can tell which one answers", what, other)
	} else {
		p.dialled[e.Key] = n.ID
	}
	return n
}

// id reads the id of a "node" or "region"; "?" = invalid.
func (p *parser) id(f fields, of string) string {
	id := p.text(f, "a "+of, "id", "")
	switch {
	case !f.has("id"):
		p.add(f.start, "%s without id", of)
	case !f.is("id", isString):
	case !idForm.MatchString(id):
		p.add(f.at("id"), "%s id %.64q: %s", of, id, idText)
	case p.seen[of+" "+id]:
		p.add(f.at("id"), "%s id %s twice", of, id)
		return id
	default:
		p.seen[of+" "+id] = true
		return id
	}
	return "?"
}

// isPage reports whether a browser can open an address without a password in it. A path is relative to the server of
// the page with the link, which may be a proxy.
func isPage(s string) bool {
	u, err := url.Parse(s)
	if err != nil || u.User != nil {
		return false
	}
	if u.Scheme == "" {
		return u.Host == "" && strings.HasPrefix(u.Path, "/")
	}
	return (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != ""
}

// parseURL returns errors that do not contain s, which may hold a secret.
func parseURL(s string) (string, error) {
	if s = text.Trim(s); s == "" {
		return "", errors.New("no url")
	}
	u, err := url.Parse(s)
	if err != nil {
		return "", errors.New("url is malformed")
	}
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	switch {
	case u.Scheme != "https":
		return "", errors.New("https:// only")
	case u.Hostname() == "" || u.Opaque != "":
		return "", errors.New("url without host")
	case u.Port() != "" && (err != nil || port == 0):
		return "", errors.New("port of url is not from 1 to 65535")
	case u.User != nil:
		return "", errors.New("user info in url")
	case u.RawQuery != "" || u.ForceQuery:
		return "", errors.New("query in url")
	case u.Fragment != "" || strings.Contains(s, "#"):
		return "", errors.New("fragment in url")
	}
	full := strings.TrimRight(u.String(), "/") + "/"
	_, _, err = peers.Parse(full) // it must be a valid peer URL
	return full, err
}
