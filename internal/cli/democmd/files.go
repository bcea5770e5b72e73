package democmd

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/token"
)

// demoRelay is one relay of the demo.
type demoRelay struct {
	name, region            string
	edge                    bool         // viewers use it
	public, internal, admin string       // addresses
	agentPort               net.Listener // leads its agent to admin
	kill                    chan struct{}
}

// demoRelays are two regions, an origin and an edge each.
func demoRelays() []*demoRelay {
	all := []*demoRelay{
		{name: "eu-origin", region: "eu"},
		{name: "eu-edge", region: "eu", edge: true},
		{name: "us-origin", region: "us"},
		{name: "us-edge", region: "us", edge: true},
	}
	for _, r := range all {
		r.kill = make(chan struct{})
	}
	return all
}

// demoOcean is the price between the two regions.
const demoOcean = 9

// demoRelayMB is the memory that each relay may use, in MiB: the status page shows how much of it that is.
const demoRelayMB = 512

// The configuration files. DIR stands for the folder that they are in.
const (
	demoRelayConfig = `drain_timeout = "1s"  # when all of the demo ends, nobody has a relay to go to

[listen]
bind = %[1]q
tls.cert = "DIR/relays.pem"
tls.key = "DIR/relays.key"

[web.http]
listen = %[1]q

[internal]
listen = %[2]q

[admin]  # for its agent
listen = %[3]q
key_file = "DIR/admin.key"

[auth]
key = "DIR/relays.jwk"              # of the token that relays show each other
scope_file = "DIR/%[4]s.scope.json" # accounts, from its agent

[admission]
enabled = false  # all share this machine, with whatever else keeps it busy

[log]
level = "info"
`
	demoLinkConfig = `
[connect]
tls.fingerprint = [%q]

[cluster]  # in a real fleet, connect_api gets these links from the control API
connect = [
%s]
token = "DIR/relays.jwt"
`
	demoAgentConfig = `node = %[1]q
api.url = ["http://%[2]s/"]
api.key_file = "DIR/meter.key"
admin.url = "http://%[3]s"
admin.key_file = "DIR/admin.key"
auth.scope_file = "DIR/%[1]s.scope.json"
relay_pid_file = "DIR/%[1]s.pid"
mem_limit_mb = %[4]d
log.level = "warn"
`
	demoControlConfig = `listen = %q
internal.listen = %q
status_name = "moqmesh demo"
fleet_file = "DIR/fleet.json"
relay_cert_sha256 = [%q]
store = "DIR/control.db"
trusted_proxies = ["127.0.0.1"]  # the demo's page
meter_key_file = "DIR/meter.key"
operator_key_file = "DIR/operator.key"
log.level = "warn"
`
	demoPublisherConfig = `url = %q
also = [%q]
broadcast = %q
token_file = "DIR/publisher.jwt"
tls_fingerprints = [%q]
`
)

func (d *demoRun) file(name string) string { return filepath.Join(d.dir, name) }

// keep writes a file that is for the owner's eyes.
func (d *demoRun) keep(name, content string) error {
	return os.WriteFile(d.file(name), []byte(content), 0o600)
}

// write writes a configuration file, and shows it to those who want to see everything.
func (d *demoRun) write(name, format string, args ...any) error {
	text := strings.ReplaceAll(fmt.Sprintf(format, args...), "DIR/", d.dir+"/")
	if d.verbose {
		d.say("# %s\n%s\n", d.file(name), text)
	}
	return d.keep(name, text)
}

// layOut finds addresses and writes all files but the publisher's.
func (d *demoRun) layOut() error {
	if err := d.findAddrs(); err != nil {
		return err
	}
	certificate, err := d.writeSecrets()
	if err != nil {
		return err
	}
	file, err := fleet.Parse([]byte(d.fleet()))
	if err != nil {
		return err
	}
	d.mesh.CutFor, d.certificate = demoAgain, certificate
	for _, r := range d.relays {
		links, err := d.link(r, fleet.NewState(time.Now(), file))
		if err != nil {
			return err
		}
		format := demoRelayConfig + fmt.Sprintf(demoLinkConfig, certificate, links)
		if err := d.write(r.name+".toml", format, r.public, r.internal, r.admin, r.name); err != nil {
			return err
		}
		if err := d.write(r.name+"-agent.toml", demoAgentConfig, r.name, d.api, r.agentPort.Addr(), demoRelayMB); err != nil {
			return err
		}
	}
	if err := d.write("fleet.json", "%s", d.fleet()); err != nil {
		return err
	}
	return d.write("control.toml", demoControlConfig, d.api, d.metrics, certificate)
}

func (d *demoRun) relay(name string) *demoRelay {
	for _, r := range d.relays {
		if r.name == name {
			return r
		}
	}
	panic("the demo has no relay " + name)
}

func (d *demoRun) findAddrs() error {
	public, err := ports.Free(d.host, len(d.relays))
	if err != nil {
		return err
	}
	private, err := ports.Free("127.0.0.1", 5+2*len(d.relays))
	if err != nil {
		return err
	}
	d.api, d.metrics, d.services, private = private[0], private[1], demoServices{private[2], private[3], private[4]}, private[5:]
	for i, r := range d.relays {
		r.public, r.internal, r.admin = public[i], private[2*i], private[2*i+1]
	}
	return nil
}

// fleet is the fleet file.
func (d *demoRun) fleet() string {
	node := func(r *demoRelay) string {
		return fmt.Sprintf(`{ "id": %q, "url": "https://%s/", "routes": "%srelays/%s/routes" }`, r.name, r.public, d.address(true), r.name)
	}
	var regions []string
	for i := 0; i < len(d.relays); i += 2 {
		origin, edge := d.relays[i], d.relays[i+1]
		regions = append(regions, fmt.Sprintf("    { \"id\": %q,\n      \"origin\": %s,\n      \"edges\": [ %s ] }", origin.region, node(origin), node(edge)))
	}
	home, far := d.relays[0], d.relays[2]
	return fmt.Sprintf("{ \"home\": %q,\n  \"regions\": [\n%s ],\n  \"link_costs\": { %q: { %q: %d } } }\n",
		home.region, strings.Join(regions, ",\n"), home.region, far.region, demoOcean)
}

// writeSecrets makes keys, the relays' token, and their certificate, whose hash it returns.
func (d *demoRun) writeSecrets() (certificate string, err error) {
	cert, key, err := certs.SelfSigned([]string{"localhost", "127.0.0.1", d.host}, time.Now())
	if err != nil {
		return "", err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return "", err
	}
	jwk, jwt, err := relayToken()
	if err != nil {
		return "", err
	}
	for name, content := range map[string]string{
		"relays.pem": string(cert), "relays.key": string(key), "relays.jwk": jwk, "relays.jwt": jwt,
		"admin.key": parts.NewKey(""), "meter.key": parts.NewKey(""), "operator.key": parts.NewKey("ok_"),
	} {
		if err := d.keep(name, content+"\n"); err != nil {
			return "", err
		}
	}
	return certs.Fingerprint(pair.Leaf.Raw), nil
}

// relayToken makes the token by which the relays know each other, and its key.
func relayToken() (jwk, jwt string, err error) {
	key, err := token.GenerateKey("ES256", "relays", nil)
	if err != nil {
		return "", "", err
	}
	jwt, err = parts.ClusterToken(key, "", time.Time{}, 0)
	return string(key.JSON()), jwt, err
}
