package whatif

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

// Draft is a fleet file that is being changed. Values are given as the operator wrote them, and [Draft.File] judges them
// by the rules of the file.
type Draft struct{ root object }

type object = map[string]any

// NewDraft starts from a valid fleet file.
func NewDraft(doc []byte) (*Draft, error) {
	if _, err := fleet.Parse(doc); err != nil {
		return nil, err
	}
	d, decoder := new(Draft), json.NewDecoder(bytes.NewReader(text.Decode(doc)))
	decoder.UseNumber()
	return d, decoder.Decode(&d.root)
}

// at returns the object at a path of keys, and creates what is missing.
func (d *Draft) at(path ...string) object {
	o := d.root
	for _, key := range path {
		if _, ok := o[key].(object); !ok {
			o[key] = object{}
		}
		o = o[key].(object)
	}
	return o
}

// AddRegion adds a region with the relays ID-origin, ID-edge1 and so on.
func (d *Draft) AddRegion(id string, edges int) {
	node := func(name string) object { // RFC 6761 reserves the name invalid
		return object{"id": id + "-" + name, "url": fmt.Sprintf("https://%s.invalid/%d", name, len(d.root["regions"].([]any)))}
	}
	list := make([]any, edges)
	for i := range list {
		list[i] = node(fmt.Sprintf("edge%d", i+1))
	}
	d.root["regions"] = append(d.root["regions"].([]any), object{"id": id, "origin": node("origin"), "edges": list})
}

// SetLinkCost sets the route cost between two regions.
func (d *Draft) SetLinkCost(a, b, cost string) {
	if reverse, ok := d.at("link_costs")[b].(object); ok {
		delete(reverse, a)
	}
	d.at("link_costs", a)[b] = cost
}

// SetRelayCost sets the route cost of pulling from a relay.
func (d *Draft) SetRelayCost(id, cost string) error {
	for _, r := range d.root["regions"].([]any) {
		region := r.(object)
		edges, _ := region["edges"].([]any) // an origin that serves viewers needs none
		for _, n := range append([]any{region["origin"]}, edges...) {
			if node := n.(object); text.Trim(node["id"].(string)) == id {
				node["cost"] = cost
				return nil
			}
		}
	}
	return fmt.Errorf("the fleet has no relay %q", id)
}

// SetLinkPrice sets the price in money of a gigabyte that one region sends to another, or to its own relays.
func (d *Draft) SetLinkPrice(from, to, price string) {
	if from == to {
		d.at("prices_per_gb", "from", from)["within_region"] = price
	} else {
		d.at("prices_per_gb", "from", from, "to")[to] = price
	}
}

// SetViewerPrice sets the price in money of a gigabyte that a region sends to viewers.
func (d *Draft) SetViewerPrice(region, price string) {
	d.at("prices_per_gb", "from", region)["viewers"] = price
}

// SetTrees sets cheapest_trees to a boolean or an object.
func (d *Draft) SetTrees(setting any) { d.root["cheapest_trees"] = setting }

// ReplaceRoundTrip changes the round trip between two regions if the file states one.
func (d *Draft) ReplaceRoundTrip(a, b string, ms float64) {
	stated, _ := d.root["round_trips_ms"].(object)
	for from, to := range map[string]string{a: b, b: a} {
		if row, _ := stated[from].(object); row[to] != nil {
			row[to] = ms
		}
	}
}

// File returns the changed file. Its errors have no line numbers, as nobody has seen its text.
func (d *Draft) File() (*fleet.File, error) {
	doc, err := json.Marshal(d.root)
	if err != nil {
		return nil, err
	}
	f, err := fleet.Parse(doc)
	if problems, ok := errors.AsType[fleet.Problems](err); ok {
		texts := make([]string, len(problems))
		for i, p := range problems {
			texts[i] = p.Text
		}
		return nil, errors.New(strings.Join(texts, "; "))
	}
	return f, err
}
