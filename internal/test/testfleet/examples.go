package testfleet

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"

	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// NewFromExamples is [NewTwoRegions] for tests whose subject is configs/fleet. The API, the relays and their agents
// get those files of a source tree in place of the plan's settings. Only names, paths and addresses are replaced.
func NewFromExamples(t *testing.T, source string) *Fleet {
	t.Helper()
	f := NewTwoRegions(t)
	f.Write(t, "secrets/alert-webhook.url", "")
	dir := filepath.Join(source, "configs/fleet")
	f.fleetFile = readExample(t, filepath.Join(dir, "fleet.json"), f.Control.exampleReplacer())
	f.writeFleetFile(t)
	f.Control.settings = readExample(t, filepath.Join(dir, "control.toml"), f.Control.exampleReplacer())
	for _, r := range f.Relays {
		local := r.exampleReplacer(
			`node = "east-edge1"`, `node = "`+r.ID()+`"`,
			`node = "https://edge1.east.example.com/"`, `node = "`+r.PublicURL()+`"`,
			"127.0.0.1:4481", r.node.Admin,
		)
		r.settings = readExample(t, filepath.Join(dir, "relay.toml"), local)
		r.Agent.settings = readExample(t, filepath.Join(dir, "meter.toml"), local)
	}
	return f
}

func readExample(t *testing.T, path string, local *strings.Replacer) plan.Layers {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	unmarshal := toml.Unmarshal
	if filepath.Ext(path) == ".json" {
		unmarshal = json.Unmarshal
	}
	var table map[string]any
	must(t, unmarshal([]byte(local.Replace(string(text))), &table))
	return plan.Layers{User: table, Fixed: Settings{}}
}

// exampleReplacer turns the paths and addresses of a host in the examples into those of the part. The given pairs of
// old and new text take precedence.
func (p *Part) exampleReplacer(pairs ...string) *strings.Replacer {
	f := p.fleet
	pairs = append(pairs,
		"[::]:443", p.Addr,
		"127.0.0.1:4480", p.internal,
		"127.0.0.1:4490", p.internal,
		"https://api.example.com", f.API,
		"/etc/moqmesh/fleet.json", f.Folder.Path("fleet.json"),
		"/etc/moqmesh/tls/relays-ca.pem", f.CAFile(),
		"/etc/moqmesh/tls/api", f.Folder.Path(p.certificateStem(ServerCertificate)),
		"/etc/moqmesh/tls/relay", f.Folder.Path(p.certificateStem(ServerCertificate)),
		"/etc/moqmesh/tls/client", f.Folder.Path(p.certificateStem(ClientCertificate)),
		"/var/lib/moqmesh/control.db", f.Folder.Path(state.Store),
		"/var/lib/moqmesh/scope.json", p.ScopeFile(),
		"/var/lib/moqmesh/", f.Folder.Path("cache/"+p.name+"-"),
		"/var/log/moqmesh/sessions.jsonl", p.SessionLog(),
		"/run/moqmesh/relay.pid", f.Folder.Path(p.name+".pid"),
	)
	for _, unit := range []string{plan.ControlPart, plan.RelayPart, plan.MeterPart} {
		pairs = append(pairs, "/run/credentials/moqmesh-"+unit+".service", f.Folder.Path("secrets"))
	}
	for _, r := range f.Relays {
		region, role, _ := strings.Cut(r.ID(), "-")
		pairs = append(pairs, role+"."+region+".example.com", r.Addr)
	}
	return strings.NewReplacer(pairs...)
}
