package conf

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/config"
)

// Peers is the list of relays to dial. Bare texts in it are a peer with only a URL.
type Peers []peers.Object

// SetConfig takes URLs, and from a file also tables.
func (ps *Peers) SetConfig(v any) error {
	*ps = Peers{}
	elems, ok := v.([]any)
	if !ok {
		elems = []any{v}
	}
	for i, e := range elems {
		if e == "" {
			continue
		}
		p, err := newPeer(e)
		if err != nil {
			return fmt.Errorf("entry %d: %w", i+1, err)
		}
		*ps = append(*ps, p)
	}
	return nil
}

// Form says what an entry may be.
func (ps *Peers) Form() string {
	return "a list, each a URL or {url, cost, egress, token, id, upstream, capacity}"
}

// String gives the list as TOML, tokens left out.
func (ps *Peers) String() string {
	parts := make([]string, len(*ps))
	for i, p := range *ps {
		parts[i] = fmt.Sprintf("%q", config.RedactURL(p.URL))
	}
	return "[" + strings.Join(parts, ", ") + "]"
}

// newPeer reads an entry as it would stand in a list at cluster.connect_api.
func newPeer(v any) (p peers.Object, err error) {
	text, err := json.Marshal(v)
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	return p, err
}

// Entries are the relays to dial, each once, and the names of those that are given as
// a bare host. There is one error for each entry that is wrong.
func (c Cluster) Entries() (list []peers.Entry, bare []string, errs []error) {
	for i, p := range c.Connect {
		e, isBare, err := p.Entry()
		if err != nil {
			errs = append(errs, fmt.Errorf("entry %d: %w", i+1, err))
			continue
		}
		if isBare {
			bare = append(bare, e.String())
		}
		list = append(list, e)
	}
	if len(errs) > 0 {
		return nil, nil, errs
	}
	var own peers.Key
	if node, err := peers.ParseNode(c.NodeURL()); err == nil {
		own = node.Key
	}
	list, err := peers.Unique(list, own)
	if err != nil {
		return nil, nil, []error{err}
	}
	return list, bare, nil
}

// NodeURL is this relay's own URL, whichever way it is given; "" where it is not.
func (c Cluster) NodeURL() string { return cmp.Or(c.Node, c.Mesh.Node) }
