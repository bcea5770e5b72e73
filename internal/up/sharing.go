package up

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/shared"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/token"
)

// syncPeriod is how soon a server learns that another has joined, left or changed a key.
const syncPeriod = 2 * time.Second

// sharedSecrets are the keys that all servers have in common.
var sharedSecrets = []string{state.OperatorKey, state.MeterKey, state.ClusterKey}

// database is the connection to what the servers share. One that is no longer used drops its connections by itself.
type database struct {
	*shared.Store
	url     string
	joining *semaphore.Weighted // the calls of servers that want to join
}

// prepareKeys creates the keys of a server that are missing, and all that follows from them.
func (p *layout) prepareKeys() error {
	return errors.Join(plan.WriteServerKeys(p.folder), p.readMeterKey())
}

// openDatabase connects a server's layout with its database, if it has one, and fetches the other servers and their keys.
// A server starts while the database is down, but a reload does not switch to one that is.
func (p *layout) openDatabase(ctx context.Context, running *layout) error {
	if !p.usesPostgres() {
		return nil
	}
	url, err := p.postgresURL()
	if err != nil {
		return err
	}
	if running != nil && running.database != nil && running.database.url == url {
		p.database, p.servers.view = running.database, running.servers.view
		return p.checkOwnName()
	}
	if err := p.saveIdentity(); err != nil {
		return err
	}
	store, err := shared.Open(url)
	if err != nil {
		return err
	}
	p.database = &database{Store: store, url: url, joining: semaphore.NewWeighted(maxJoinCalls)}
	view, err := p.sync(ctx, false)
	switch {
	case err == nil:
		p.servers.view = view
		return nil
	case running != nil || endsServer(err):
		return err
	case p.servers.view.Removed:
		return serverRemoved{}
	}
	return nil
}

// checkOwnName refuses the name of another server.
func (p *layout) checkOwnName() error {
	for _, other := range p.otherServers() {
		if other.Name == p.OwnName {
			return fmt.Errorf("own_name: %s is the name of the server %s: want one that leads to this machine alone", other.Name, other.ID)
		}
		if p.OwnName == "" {
			return fmt.Errorf("own_name is missing: beside the server %s, this one needs a name of its own", other.ID)
		}
	}
	return nil
}

// saveIdentity puts a new identity into the record before the database learns of it. Otherwise the next start would invent
// another, and take the database for that of another fleet.
func (p *layout) saveIdentity() error {
	record, err := p.folder.Load()
	if err != nil || record.Server != nil {
		return err
	}
	record.Server = &p.servers.self
	return p.folder.Save(record)
}

// serverRemoved is [ErrRemoved] in the words for a server.
type serverRemoved struct{}

func (serverRemoved) Error() string { return shared.ErrRemoved.Error() }

func (serverRemoved) Is(target error) bool { return target == ErrRemoved }

func endsServer(err error) bool {
	return errors.Is(err, ErrRemoved) || errors.Is(err, shared.ErrForeign)
}

// shareCertificates lets the servers take turns at renewing, and answer the authority for each other.
func (p *layout) shareCertificates() {
	if p.database == nil {
		p.certs.Share(nil)
	} else {
		p.certs.Share(shared.ACME{Store: p.database.Store, Server: p.serverID()})
	}
}

// sync exchanges this server's entry and keys with the database, and saves the result in the folder. Until a server serves,
// the others are not given its addresses.
func (p *layout) sync(ctx context.Context, serves bool) (shared.View, error) {
	own, _ := p.readSharedSecrets() // keepSharing reports a damaged one
	local := shared.Local{Fleet: p.servers.self.Fleet, Server: p.ownEntry(), Secrets: own, Last: p.servers.view}
	if !serves {
		local.Server.Relay = ""
	}
	view, secrets, err := p.database.Sync(ctx, local)
	if errors.Is(err, shared.ErrRemoved) {
		_ = p.saveView(shared.View{Removed: true}) // only a start without the database needs it
		return view, serverRemoved{}
	}
	if err != nil {
		return view, err
	}
	for name, content := range secrets {
		if err := p.folder.Write(name, content); err != nil {
			return view, err
		}
	}
	_ = p.saveView(view) // a full disk has a condition of its own, and must not hide the other servers
	return view, nil
}

// readSharedSecrets returns the keys that the other servers may get. It leaves out a file that is missing or empty, as while it is
// being replaced, and reports one with which they could not start.
func (p *layout) readSharedSecrets() (secrets map[string]string, damaged error) {
	secrets = make(map[string]string)
	for _, name := range sharedSecrets {
		content, err := p.folder.Read(name)
		if err != nil || content == "" {
			continue
		}
		if usableSecret(name, content) {
			secrets[name] = content
		} else {
			damaged = fmt.Errorf("%s is damaged, so the other servers keep theirs", p.folder.Path(name))
		}
	}
	return secrets, damaged
}

func usableSecret(name, content string) bool {
	switch name {
	case state.ClusterKey:
		key, err := token.ParseKey([]byte(content))
		if err == nil {
			_, err = parts.ClusterToken(key, "test", time.Time{}, 0)
		}
		return err == nil
	case state.OperatorKey:
		return strings.Contains(content, "ok_") && hasWholeKeys(content)
	}
	return hasWholeKeys(content)
}

// hasWholeKeys reports whether a file has keys, and no line that is too short for one. A line may be a comment.
func hasWholeKeys(content string) (found bool) {
	for line := range strings.Lines(content) {
		line = text.Trim(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if len(line) < text.MinKey {
			return false
		}
		found = true
	}
	return found
}

func (p *layout) saveView(view shared.View) error {
	doc, err := json.MarshalIndent(view, "", "  ")
	if err != nil {
		return err
	}
	return p.folder.Write(state.SharedView, string(doc))
}

// keepSharing follows the other servers until ctx ends. It ends the run if this server was removed.
func (m *machine) keepSharing(ctx context.Context) {
	failures := 0
	for range timing.Ticks(ctx, syncPeriod) {
		p := m.current()
		if p.database == nil {
			m.conditions.Clear(condition.ServersOutOfStep, "")
			continue
		}
		view, err := p.sync(ctx, m.started.Load())
		if endsServer(err) {
			m.fail(err)
			return
		}
		if err == nil && !reflect.DeepEqual(view, p.servers.view) {
			err = m.followServers(ctx, view)
		}
		if err == nil {
			failures = 0
			_, damaged := p.readSharedSecrets()
			m.conditions.Note(condition.ServersOutOfStep, "", cmp.Or(damaged, m.current().differingSettings()))
			continue
		}
		failures++
		if failures > 1 && !shared.Unreachable(err) && ctx.Err() == nil { // the API reports a database that is down
			m.conditions.Note(condition.ServersOutOfStep, "", err)
		}
	}
}

// followServers brings the parts to a new view of the servers and their keys.
func (m *machine) followServers(ctx context.Context, view shared.View) error {
	changes, err := m.changeLayout(ctx, func(p *layout) error {
		sameKeys := maps.Equal(view.Digests, p.servers.view.Digests)
		p.servers.view = view
		if sameKeys {
			return nil
		}
		return p.prepareKeys()
	})
	if err != nil {
		return fmt.Errorf("follow the other servers: %w", err)
	}
	if !reflect.DeepEqual(changes, Changes{}) {
		m.say("The servers or their keys have changed. %v", changes)
	}
	return nil
}
