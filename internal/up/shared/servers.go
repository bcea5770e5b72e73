package shared

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Format is the newest format of the entries.
const Format = 1

// The names of entries, or their beginnings.
const (
	formatEntry  = "format"
	fleetEntry   = "fleet"
	serverPrefix = "servers/"
	ticketPrefix = "tickets/"
	secretPrefix = "secrets/"
)

// FirstID is the id of the server that began a fleet.
const FirstID = "origin"

// Server is what the servers know of each other.
type Server struct {
	ID     string    `json:"id"` // also that of its relay
	Region string    `json:"region"`
	Joined time.Time `json:"joined"`
	// Machine is a random name of its state folder. It changes when another machine replaces the server.
	Machine string `json:"machine"`
	Removed bool   `json:"removed,omitempty"`

	Name    string `json:"name,omitempty"`    // its own host name; "" = it has only the common one
	Relay   string `json:"relay,omitempty"`   // the URL of its relay; "" = it has not started yet
	API     string `json:"api,omitempty"`     // the URL of its API
	Archive string `json:"archive,omitempty"` // the URL of the prefix in the bucket that its archive writes
	// Settings has a digest of each setting on which the servers must agree, by its key.
	Settings map[string]string `json:"settings,omitempty"`
}

// Serves reports whether the server has started, and has not been removed.
func (s Server) Serves() bool { return s.Relay != "" && !s.Removed }

// ByAge orders servers by when they joined. The first server comes first whatever the clocks said.
func ByAge(a, b Server) int {
	rank := func(s Server) int {
		if s.ID == FirstID {
			return 0
		}
		return 1
	}
	return cmp.Or(rank(a)-rank(b), a.Joined.Compare(b.Joined), strings.Compare(a.ID, b.ID))
}

// Errors that end a server for good.
var (
	ErrRemoved = errors.New("this server was removed from its fleet, or replaced by another machine; to add it again, get a ticket with 'moqmesh server invite'")
	ErrForeign = errors.New("the PostgreSQL database belongs to other servers: join them with 'moqmesh server invite', restore a backup of one of them, or name an empty database")
)

// snapshot is the entries at one moment, by their names.
type snapshot map[string]string

// read returns the servers, and the entries with further prefixes.
func (s *Store) read(ctx context.Context, prefixes ...string) (snapshot, error) {
	entries, err := s.list(ctx, append(prefixes, formatEntry, fleetEntry, serverPrefix)...)
	if err != nil {
		return nil, err
	}
	if format, _ := strconv.Atoi(entries[formatEntry]); format > Format {
		return nil, fmt.Errorf("the table moqmesh_up has format %d and this program knows %d: use a newer program", format, Format)
	}
	return entries, nil
}

// servers returns the servers in the order in which they joined, including those that were removed.
func (e snapshot) servers() (all []Server, err error) {
	for name, content := range e {
		if !strings.HasPrefix(name, serverPrefix) {
			continue
		}
		var s Server
		if err := json.Unmarshal([]byte(content), &s); err != nil {
			return nil, fmt.Errorf("the entry %s in the table moqmesh_up is damaged: %w", name, err)
		}
		all = append(all, s)
	}
	slices.SortFunc(all, ByAge)
	return all, nil
}

// save writes an entry as JSON, unless it has that content. It fails if the entry has changed since the snapshot.
func (s *Store) save(ctx context.Context, e snapshot, name string, value any) error {
	doc, err := json.Marshal(value)
	if err != nil || e[name] == string(doc) {
		return err
	}
	return s.replace(ctx, e, name, string(doc))
}

// replace writes an entry into the table and the snapshot. It fails if the entry has changed since the snapshot.
func (s *Store) replace(ctx context.Context, e snapshot, name, content string) error {
	if err := s.swap(ctx, name, e[name], content); err != nil {
		return err
	}
	e[name] = content
	return nil
}

// Servers returns the servers in the order in which they joined, including those that were removed.
func (s *Store) Servers(ctx context.Context) ([]Server, error) {
	entries, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	return entries.servers()
}

// Remove takes a server out of the fleet. Its entry stays, since the others still read its recordings.
func (s *Store) Remove(ctx context.Context, id string) error {
	entries, err := s.read(ctx)
	if err != nil {
		return err
	}
	all, err := entries.servers()
	if err != nil {
		return err
	}
	server, found := find(all, id)
	if !found {
		return fmt.Errorf("there is no server %q", id)
	}
	server.Removed = true
	return s.save(ctx, entries, serverPrefix+id, server)
}

func find(all []Server, id string) (Server, bool) {
	i := slices.IndexFunc(all, func(s Server) bool { return s.ID == id })
	if i < 0 {
		return Server{}, false
	}
	return all[i], true
}
