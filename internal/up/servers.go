package up

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/shared"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// serverGroup is the place of a server among those that share its database. The zero value is a first server on its own.
type serverGroup struct {
	self state.Server
	view shared.View // as the database last had it
}

// loadServers gives a server its identity, which is new if the record has none, and reads what it last knew of the others.
func (p *layout) loadServers(record *state.Record) error {
	if record.Server == nil {
		record.Server = &state.Server{ID: shared.FirstID, Fleet: newName(), Machine: newName(), Joined: time.Now().UTC().Truncate(time.Second)}
	}
	if record.Server.ID == "" {
		return fmt.Errorf("this machine has not joined yet: run the command that 'moqmesh server invite' prints, or delete %s to start afresh", p.folder.Path(state.RecordFile))
	}
	p.servers.self = *record.Server
	p.Region = cmp.Or(record.Server.Region, p.Region)
	if !p.usesPostgres() {
		if record.Server.Region != "" {
			return errors.New("this server has joined others, so its settings need their database in control.store or control.store_file")
		}
		return nil
	}
	doc, err := p.folder.Read(state.SharedView)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal([]byte(doc), &p.servers.view)
	}
	if err != nil {
		return fmt.Errorf("%s cannot be read: delete it, and it is fetched from PostgreSQL again: %w", p.folder.Path(state.SharedView), err)
	}
	return nil
}

// newName returns a random name that is no secret.
func newName() string { return strings.ToLower(rand.Text()) }

func (p *layout) serverID() string { return cmp.Or(p.servers.self.ID, shared.FirstID) }

// serviceParts are the parts that report to the API under ids of their own.
var serviceParts = []string{plan.IngestPart, plan.ArchivePart, plan.HLSPart, plan.TranscodePart}

// serviceSuffix tells the services of a server from those of the others. The first server's have none.
func serviceSuffix(serverID string) string {
	if serverID == shared.FirstID {
		return ""
	}
	return "-" + serverID
}

// ownEntry returns what the other servers have to know of this one.
func (p *layout) ownEntry() shared.Server {
	self := p.servers.self
	return shared.Server{
		ID: p.serverID(), Region: p.Region, Joined: self.Joined, Machine: self.Machine,
		Name: p.OwnName, Relay: p.relayURL(), API: p.own().publicURL(), Archive: p.archivePrefix(), Settings: p.settingDigests(),
	}
}

// otherServers returns the servers that run beside this one.
func (p *layout) otherServers() []shared.Server {
	return slices.DeleteFunc(slices.Clone(p.servers.view.Servers), func(s shared.Server) bool { return !s.Serves() || s.ID == p.serverID() })
}

// archivePrefix returns the URL of the prefix that this server's archive writes; "" = it has no bucket. All servers have
// the same setting, and an archive ignores the folders in its own prefix that have a dot in their names.
func (p *layout) archivePrefix() string {
	root, _ := p.Archive.Get("s3.url").(string)
	if root == "" || p.serverID() == shared.FirstID {
		return root
	}
	return strings.TrimRight(strings.TrimSpace(root), "/") + "/server." + p.serverID()
}

// connectServers adds to the settings of a server's parts what makes them work with the other servers.
func (p *layout) connectServers(all map[string]plan.Layers) {
	for _, part := range serviceParts {
		if l, runs := all[part]; runs {
			l.Fixed["member.id"] = part + serviceSuffix(p.serverID())
		}
	}

	apis := []string{p.apiURL()}
	for _, other := range p.otherServers() {
		apis = append(apis, other.API)
	}
	all[plan.MeterPart].Defaults["api.url"] = apis

	var prefixes []string
	for _, s := range p.servers.view.Servers { // the recordings of a server outlast it
		if s.ID != p.serverID() && s.Archive != "" {
			prefixes = append(prefixes, s.Archive)
		}
	}
	archive := all[plan.ArchivePart].Fixed
	if prefix := p.archivePrefix(); prefix != "" && p.serverID() != shared.FirstID {
		archive["s3.url"] = prefix
	}
	// The archive keeps to its own relay. A session of its own with a lost server's relay would keep that one's claims
	// for up to 30 s, which is all that publishers can send again.
	if prefixes != nil && p.archivePrefix() != "" {
		archive["s3.twins"] = prefixes
	}
}

// fleet returns the fleet file, which is the same on all servers. Each has a region, and the oldest is home.
func (p *layout) fleet(relayURL string) plan.Layers {
	own := p.ownEntry()
	own.Relay = relayURL
	servers := append(p.otherServers(), own)
	slices.SortFunc(servers, shared.ByAge)
	var regions []plan.Region
	var apis []string
	for _, s := range servers {
		regions = append(regions, plan.Region{ID: s.Region, Origin: plan.Relay{ID: s.ID, URL: s.Relay}})
		apis = append(apis, s.API)
	}
	whole := p.shared()
	whole.Home = regions[0].ID
	l := whole.Fleet(regions...)
	l.User = p.Fleet
	if len(apis) > 1 {
		l.Defaults["api_urls"] = apis
	}
	return l
}
