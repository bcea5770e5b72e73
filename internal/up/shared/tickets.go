package shared

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// TicketPrefix begins the ticket of a server, and tells it from that of a relay.
const TicketPrefix = "jts_"

const (
	// TicketLife is how long a ticket is valid.
	TicketLife = time.Hour
	// MaxServers bounds the servers of a fleet. Each receives every broadcast.
	MaxServers = 4
	// maxEntries bounds the servers together with those that were removed, whose recordings every archive still reads.
	maxEntries = 16
	maxTickets = 16
)

// ErrTicket means that a ticket lets nobody join.
var ErrTicket = errors.New("the ticket is wrong, used or expired: get a new one with 'moqmesh server invite'")

// ticket is the entry of a ticket. Its name has the ticket's digest.
type ticket struct {
	Expires time.Time `json:"expires"`
	ID      string    `json:"id"`
	Region  string    `json:"region"`
	Name    string    `json:"name"`
	Machine string    `json:"machine,omitempty"` // the one that has used it
}

// Invitation is a ticket, and the server that it is for.
type Invitation struct {
	Ticket   string
	Server   Server
	Replaces bool // whether a server has the name already, and ends when the ticket is used
}

// Invite creates a ticket for a server with an id, a region and a name. If a server has had that name, the new one
// takes its place, with its id and its recordings.
func (s *Store) Invite(ctx context.Context, now time.Time, wanted Server) (Invitation, error) {
	entries, err := s.read(ctx, ticketPrefix)
	if err != nil {
		return Invitation{}, err
	}
	all, err := entries.servers()
	if err != nil {
		return Invitation{}, err
	}
	server, err := place(all, wanted)
	if err != nil {
		return Invitation{}, err
	}
	if err := s.dropTickets(ctx, now, entries, server.Name); err != nil {
		return Invitation{}, err
	}
	v := Invitation{Ticket: TicketPrefix + strings.ToLower(rand.Text()), Server: server, Replaces: server.Serves()}
	entry := ticket{Expires: now.Add(TicketLife), ID: server.ID, Region: server.Region, Name: server.Name}
	return v, s.save(ctx, entries, ticketPrefix+digest(v.Ticket), entry)
}

// dropTickets deletes the tickets that have expired and those for a name, and fails if too many remain.
func (s *Store) dropTickets(ctx context.Context, now time.Time, entries snapshot, name string) error {
	remaining := 0
	for entry, content := range entries {
		if !strings.HasPrefix(entry, ticketPrefix) {
			continue
		}
		var t ticket
		if json.Unmarshal([]byte(content), &t) == nil && now.Before(t.Expires) && t.Name != name {
			remaining++
		} else if err := s.Delete(ctx, entry); err != nil {
			return err
		}
	}
	if remaining >= maxTickets {
		return fmt.Errorf("there are %d tickets for servers already: wait until they have expired", maxTickets)
	}
	return nil
}

// place returns the entry for a server that wants to join. An empty region is that of the server which it replaces, or
// else its id.
func place(all []Server, wanted Server) (Server, error) {
	server := wanted
	if i := slices.IndexFunc(all, func(s Server) bool { return s.Name == wanted.Name }); i >= 0 {
		server = all[i]
	} else if len(all) >= maxEntries {
		return Server{}, fmt.Errorf("the fleet has had %d servers with different names: use the name of one that was removed", maxEntries)
	} else {
		server.ID = unusedID(all, wanted.ID)
		server.Region = server.ID
	}
	if wanted.Region != "" {
		server.Region = wanted.Region
	}
	others := slices.DeleteFunc(slices.Clone(all), func(s Server) bool { return s.Removed || s.ID == server.ID })
	if len(others) >= MaxServers {
		return Server{}, fmt.Errorf("a fleet has at most %d servers: add relays with 'moqmesh fleet invite'", MaxServers)
	}
	if i := slices.IndexFunc(others, func(s Server) bool { return s.Region == server.Region }); i >= 0 {
		return Server{}, fmt.Errorf("the server %s has the region %s, and each server needs its own: name another with --region", others[i].ID, server.Region)
	}
	return server, nil
}

func unusedID(all []Server, wanted string) string {
	id := wanted
	for n := 2; slices.ContainsFunc(all, func(s Server) bool { return s.ID == id }); n++ {
		id = fmt.Sprintf("%s-%d", wanted, n)
	}
	return id
}

// Redeem gives a machine the place that its ticket is for. The same machine can repeat that until the ticket expires,
// in case the answer was lost. The error may be [ErrTicket].
func (s *Store) Redeem(ctx context.Context, now time.Time, secret, machine string) (Server, error) {
	name := ticketPrefix + digest(secret)
	entries, err := s.read(ctx, name)
	if err != nil {
		return Server{}, err
	}
	var t ticket
	if json.Unmarshal([]byte(entries[name]), &t) != nil || !now.Before(t.Expires) || t.Machine != "" && t.Machine != machine {
		return Server{}, ErrTicket
	}
	all, err := entries.servers()
	if err != nil {
		return Server{}, err
	}
	server, err := place(all, Server{ID: t.ID, Region: t.Region, Name: t.Name, Joined: now.UTC().Truncate(time.Second)})
	if err != nil {
		return Server{}, err
	}
	if server.Removed && server.Machine == machine && t.Machine != "" { // it was removed after it had used this ticket
		return Server{}, ErrTicket
	}
	t.Machine = machine
	if err := s.save(ctx, entries, name, t); err != nil {
		return Server{}, err
	}
	if server.Removed {
		server.Removed, server.Relay = false, ""
	}
	server.Machine = machine
	return server, s.save(ctx, entries, serverPrefix+server.ID, server)
}
