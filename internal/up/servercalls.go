package up

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/pgurl"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/shared"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// maxServerID leaves room for the names of services in an id of the fleet.
const maxServerID = 40

// Servers manages the servers of a fleet from the state folder of one of them.
type Servers struct {
	own   *layout
	store *shared.Store
}

// OpenServers connects to the database of the server in a folder.
func OpenServers(folder state.Folder) (*Servers, error) {
	record, p, err := load(Options{Folder: folder})
	switch {
	case err != nil:
		return nil, err
	case record.Stream.ID == "":
		return nil, fmt.Errorf("%s holds no server: run this on a machine on which 'moqmesh up' does", folder)
	case !p.usesPostgres():
		return nil, errors.New("servers share their data in PostgreSQL and a bucket: put this one's there first, with 'moqmesh move'")
	}
	url, err := p.postgresURL()
	if err != nil {
		return nil, err
	}
	store, err := shared.Open(url)
	return &Servers{own: p, store: store}, err
}

// Close closes the connections.
func (s *Servers) Close() error { return s.store.Close() }

// List returns the servers that have not been removed, the oldest first.
func (s *Servers) List(ctx context.Context) ([]shared.Server, error) {
	all, err := s.store.Servers(ctx)
	return slices.DeleteFunc(all, func(s shared.Server) bool { return s.Removed }), err
}

// Invite creates a ticket for the machine with a name, and returns it with the URL at which to present it. An empty
// region is the server's id.
func (s *Servers) Invite(ctx context.Context, name, region string) (v shared.Invitation, at string, err error) {
	if err := s.own.checkReadyForTwin(); err != nil {
		return v, "", err
	}
	name, valid := certs.Identifier(name)
	if !valid || slices.Contains(s.own.names(), name) {
		return v, "", errors.New("want a host name that leads to the new machine alone, such as b.example.com")
	}
	if err := fleet.CheckID(region); region != "" && err != nil {
		return v, "", fmt.Errorf("region: %w", err)
	}
	id, err := s.newID(ctx, name)
	if err != nil {
		return v, "", err
	}
	at = s.own.own().publicURL()
	if err := s.awaitOwnAddress(ctx, at); err != nil {
		return v, "", err
	}
	v, err = s.store.Invite(ctx, time.Now(), shared.Server{ID: id, Region: region, Name: name})
	return v, at, err
}

// ownNameTimeout is how long an invitation waits for the certificate of an own name that has just been set.
const ownNameTimeout = 30 * time.Second

// awaitOwnAddress waits until the running server has published the URL with its own name.
func (s *Servers) awaitOwnAddress(ctx context.Context, url string) error {
	deadline := time.Now().Add(ownNameTimeout)
	for {
		all, err := s.store.Servers(ctx)
		if err != nil || slices.ContainsFunc(all, func(v shared.Server) bool { return v.ID == s.own.serverID() && v.API == url }) {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("the server does not use the name %s yet: reload it, or see in its log why that name has no certificate", s.own.OwnName)
		}
		if err := timing.Sleep(ctx, sharePeriod); err != nil {
			return err
		}
	}
}

// checkReadyForTwin reports what keeps another machine from sharing this server's work.
func (p *layout) checkReadyForTwin() error {
	url, err := p.postgresURL()
	switch {
	case err != nil:
		return err
	case p.local() || certs.IsAddress(p.Name):
		return errors.New("servers share a DNS name, and this one has none: give it one with 'moqmesh up --reload NAME'")
	case p.archivePrefix() == "":
		return errors.New("servers share their recordings in a bucket: put this one's there first, with 'moqmesh move'")
	case pgurl.OnThisMachine(url):
		return errors.New("the settings reach PostgreSQL on this machine, where another server cannot, and it would be lost with this one: name a host that both reach")
	case p.OwnName == "":
		return fmt.Errorf("each server needs a name of its own besides %s: add one to DNS, and run 'moqmesh up --reload --own-name NAME'", p.Name)
	}
	return nil
}

// newID returns the first label of a name as the id of a server, unless a joined relay has that id.
func (s *Servers) newID(ctx context.Context, name string) (string, error) {
	api, err := s.own.folder.API()
	if err != nil {
		return "", err
	}
	relays, err := api.Members(ctx)
	if err != nil {
		return "", err
	}
	id, _, _ := strings.Cut(name, ".")
	if certs.IsAddress(name) || len(id) > maxServerID {
		id = "server"
	}
	for _, relay := range relays {
		if relay.ID == id {
			id += "-server"
		}
	}
	return id, nil
}

// Remove takes the server with an id or name out of the fleet, replaces the keys that it had, and returns it. It stops, if it is still
// running. Repeating the call replaces the keys again.
func (s *Servers) Remove(ctx context.Context, name string) (shared.Server, error) {
	all, err := s.store.Servers(ctx)
	if err != nil {
		return shared.Server{}, err
	}
	i := slices.IndexFunc(all, func(s shared.Server) bool { return s.ID == name || s.Name != "" && strings.EqualFold(s.Name, name) })
	if i < 0 {
		return shared.Server{}, fmt.Errorf("there is no server %q: 'moqmesh server list' shows them", name)
	}
	if all[i].ID == s.own.serverID() {
		return all[i], errors.New("that is this machine: run the command on a server that stays")
	}
	if _, err := s.own.folder.API(); err != nil {
		return all[i], err
	}
	if err := s.store.Remove(ctx, all[i].ID); err != nil { // first, or it would take over the new keys
		return all[i], err
	}
	api, err := s.replaceKeys(ctx)
	if err != nil {
		return all[i], fmt.Errorf("the server is removed, but keys that it had may still work, so run the command again: %w", err)
	}
	return all[i], forgetServices(ctx, api, serviceSuffix(all[i].ID))
}

// A removed server's services count as gone once they have not reported for goneAfter. They get stopTimeout to stop.
const (
	goneAfter   = 3 * syncPeriod
	stopTimeout = time.Minute
)

// forgetServices has the API forget the services of a removed server, until they no longer come back.
func forgetServices(ctx context.Context, api *controlapi.Client, suffix string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, stopTimeout, errors.New("its services are still reporting: stop the machine, and run the command again"))
	defer cancel()
	lastSeen := time.Now()
	for now := range timing.Ticks(ctx, time.Second) {
		for _, part := range serviceParts {
			switch err := api.ForgetService(ctx, part+suffix, false); {
			case err == nil:
				lastSeen = now
			case statusOf(err) != http.StatusNotFound:
				return fmt.Errorf("the server is removed, but the API still expects its services: %w", err)
			}
		}
		if now.Sub(lastSeen) >= goneAfter {
			return nil
		}
	}
	return context.Cause(ctx)
}
