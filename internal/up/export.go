package up

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Without the front each program needs a TCP port. The API keeps the main one, since members and embedded players have
// its address, and learn all others from it.
const (
	ownRelayPort   = 4444
	ownHLSPort     = 8888
	ownArchivePort = 8891
)

// Export writes configuration files with which the programs of a server run on their own, into a folder that is new or
// empty. They use the data and keys in the state folder.
func Export(ctx context.Context, o Options, dir string) error {
	record, p, err := load(o)
	switch {
	case err != nil:
		return err
	case record.Stream.ID == "":
		return fmt.Errorf("%s holds no server: run 'moqmesh up' once first", o.Folder)
	case p.behindProxy() || p.dialled().web != p.Port:
		return errors.New("exported programs have public ports of their own, which no proxy or mapping leads to: remove http_listen and public_url from the settings first")
	case len(p.otherServers()) > 0:
		return errors.New("the other servers follow this one through 'moqmesh up': remove them first, with 'moqmesh server remove'")
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	if found, _ := os.ReadDir(dir); len(found) > 0 {
		return errors.New(dir + " is not empty")
	}
	if p.inner, err = p.freePorts(); err != nil {
		return err
	}
	if p.asksForPeers() {
		if err := p.readMeterKey(); err != nil {
			return err
		}
	}
	if p.local() { // with any pin, the API adds the one that the agent reports
		pair, err := tls.LoadX509KeyPair(p.folder.Path(state.Certificate), p.folder.Path(state.Certificate))
		if err != nil {
			return err
		}
		p.pin = certs.Fingerprint(pair.Leaf.Raw)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	p.findFFmpeg(ctx)
	return plan.WriteFiles(state.Folder(dir), p.standalone(dir))
}

// standalone returns the settings of parts that have public ports and certificates of their own.
func (p *layout) standalone(dir string) map[string]plan.Layers {
	all, api, relayURL := p.layers(), p.webURL(p.Port), p.url("https", ownRelayPort)+"/"
	relayWeb, hlsListen := "web.https.listen", "tls.listen"
	if p.local() {
		relayWeb, hlsListen = "web.http.listen", "listen"
	}
	set := func(part string, changes ...plan.Values) {
		for _, v := range changes {
			maps.Copy(all[part].Fixed, v)
		}
	}
	set(plan.RelayPart, plan.Values{"web.http.listen": nil, "web.trusted_proxies": nil}, p.ownTLS("listen.tls."),
		plan.Values{"listen.bind": p.listen(ownRelayPort), relayWeb: p.listen(ownRelayPort), "cluster.node": relayURL})
	if p.asksForPeers() {
		set(plan.RelayPart, plan.Values{"cluster.connect_api": p.serverPeersURL(api, relayURL)})
	}
	if p.local() {
		set(plan.RelayPart, plan.Values{"listen.tls.generate": p.tls().Generate})
		set(plan.IngestPart, plan.Values{"rtmps": nil})
	} else if p.Cert != "" {
		set(plan.RelayPart, p.ownTLS("web.https."))
	}
	set(plan.MeterPart, plan.Values{"api.url": []string{api}, "relay_pid_file": nil})
	set(plan.ControlPart, p.ownTLS("tls."), plan.Values{"listen": p.listen(p.Port), "trusted_proxies": nil, "fleet_file": filepath.Join(dir, "fleet.json")})
	set(plan.IngestPart, p.ownTLS("tls."), plan.Values{"api.url": api, "whip": p.listen(p.WHIPPort), "connect.inner": []string{relayURL + "=tcp://" + p.inner.relayTCP + "/"}})
	set(plan.ArchivePart, p.ownTLS("tls."), plan.Values{"api.url": api, "listen": p.listen(ownArchivePort)})
	set(plan.HLSPart, p.ownTLS("tls."), plan.Values{"listen": nil}, plan.Values{"api.url": api, hlsListen: p.listen(ownHLSPort), "archive.url": p.webURL(ownArchivePort)})
	if p.noTranscoder == "" {
		set(plan.TranscodePart, plan.Values{"api.url": api})
	}
	all[plan.IngestPart].Defaults["member.urls"] = p.ingestURLs(p.webURL(p.WHIPPort))
	all[plan.ArchivePart].Defaults["member.urls"] = []string{p.webURL(ownArchivePort)}
	all[plan.HLSPart].Defaults["member.urls"] = []string{p.webURL(ownHLSPort)}
	all[plan.FleetPart] = p.fleet(relayURL)
	return all
}

// ownTLS returns the settings with which a program gets the certificate itself. prefix names their table.
func (p *layout) ownTLS(prefix string) plan.Values {
	v := plan.Values{prefix + "cert": nil, prefix + "key": nil}
	if t := p.tls(); t.Cert != nil {
		v[prefix+"cert"], v[prefix+"key"] = t.Cert, t.Key
	} else if a := t.Authority; t.ACME != nil {
		maps.Copy(v, plan.Values{
			prefix + "acme": t.ACME, "acme.directory": a.Directory, "acme.root": a.Root, "acme.email": a.Email,
			"acme.folder": a.Folder, "acme.profile": a.Profile, "acme.eab_key_id": a.KeyID, "acme.eab_key_file": a.KeyFile,
		})
	}
	return v
}
