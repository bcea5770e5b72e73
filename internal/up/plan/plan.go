// Package plan configures programs that run together from one state folder: those of "moqmesh up", of the demo, and of
// the fleets of tests. Its callers choose the parts and their addresses; a [Plan] returns the settings that connect them.
package plan

import (
	"path/filepath"

	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Plan is what all parts in a folder share.
type Plan struct {
	Folder      state.Folder // the folder of keys and data
	RunDir      string       // the folder of configuration files and process ids
	API         string       // the URL at which parts reach the control API, with a final slash; "" = there is no API
	Home        string       // the home region, in which the services run
	Origins     []string     // the URLs at which services reach relays, the best first
	Fingerprint string       // the SHA-256 by which parts trust the relays' certificate; "" = they use authorities
}

const loopback = "127.0.0.1"

// Control describes the control API.
type Control struct {
	Listen, Internal string
	PublicURL        string
	RelayFingerprint string // the SHA-256 by which clients trust the relays' certificate; "" = they use authorities
	Postgres         bool   // whether the user's settings name the store; otherwise it is a file in the folder
}

// Control returns the settings of the control API.
func (p Plan) Control(c Control) Layers {
	fixed := Values{
		"listen": c.Listen, "public_url": c.PublicURL, "trusted_proxies": []string{loopback}, "tls": nil,
		"fleet_file":     filepath.Join(p.RunDir, "fleet.json"),
		"meter_key_file": p.Folder.Path(state.MeterKey), "operator_key_file": p.Folder.Path(state.OperatorKey),
	}
	if !c.Postgres {
		fixed["store"], fixed["store_file"] = p.Folder.Path(state.Store), nil
	} else {
		fixed["store_import"] = p.Folder.Path(state.Store)
	}
	if c.RelayFingerprint != "" {
		fixed["relay_cert_sha256"] = []string{c.RelayFingerprint}
	}
	l := newLayers(c.Internal, fixed)
	if len(p.Origins) > 0 { // the public address may not lead back to this machine
		l.Defaults["event_relays"] = p.Origins
	}
	return l
}

// Region describes a region of the fleet file. Without edges, its origin serves the viewers.
type Region struct {
	ID      string
	Origin  Relay
	Edges   []Relay
	Transit bool // it has no edges and no viewers, and only passes streams on
}

// Fleet returns the fleet file.
func (p Plan) Fleet(regions ...Region) Layers {
	var entries []Values
	for _, r := range regions {
		entries = append(entries, r.fleetEntry())
	}
	return Layers{Fixed: Values{"home": p.Home, "regions": entries}, Defaults: Values{"affinity": true}}
}

func (r Region) fleetEntry() Values {
	origin := r.Origin.fleetEntry()
	if r.Transit {
		return Values{"id": r.ID, "origin": origin, "transit": true}
	}
	if len(r.Edges) == 0 {
		origin["viewers"] = true
		return Values{"id": r.ID, "origin": origin}
	}
	var edges []Values
	for _, edge := range r.Edges {
		edges = append(edges, edge.fleetEntry())
	}
	return Values{"id": r.ID, "origin": origin, "edges": edges}
}

// UsageLog returns the path of a part's session log.
func (p Plan) UsageLog(part string) string { return p.Folder.Path("usage/" + part + ".jsonl") }

// newLayers returns the settings of a program with an internal listener, which users may move.
func newLayers(internal string, fixed Values) Layers {
	return Layers{Fixed: fixed, Defaults: Values{"internal.listen": internal}}
}

// addMetering adds the files through which a part learns of the API's accounts and reports their usage.
func (p Plan) addMetering(l Layers, part string) {
	if p.API != "" {
		l.Fixed["auth.scope_file"] = p.Folder.Path(state.ScopeFile(part))
		l.Fixed["session_log.file"] = p.UsageLog(part)
	}
}

// addTrust lets a part dial relays whose certificate is self-signed.
func (p Plan) addTrust(l Layers) {
	if p.Fingerprint != "" {
		l.Fixed["connect.tls.fingerprint"] = p.Fingerprint
	}
}
