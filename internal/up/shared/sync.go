package shared

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"strconv"
)

// Local is what a server brings to [Store.Sync].
type Local struct {
	Fleet  string // a random name that all servers of one fleet have
	Server Server
	// Secrets are the contents of its key files, by their paths in the state folder, which begin with secrets/.
	Secrets map[string]string
	Last    View // the result of the last Sync
}

// View is what a server keeps of the shared state.
type View struct {
	Servers []Server `json:"servers"`
	// Digests are the SHA-256 of the secrets. They tell a key that was changed on this machine from one that was changed on another.
	Digests map[string]string `json:"digests"`
	// Removed is set in the last view of a server that was removed.
	Removed bool `json:"removed,omitempty"`
}

// Sync publishes what has changed on a server, and returns the shared state and the secrets that the server has to
// take over. It begins a fleet in a database that has none. The error may be [ErrForeign] or [ErrRemoved].
func (s *Store) Sync(ctx context.Context, local Local) (v View, secrets map[string]string, err error) {
	entries, err := s.read(ctx, secretPrefix)
	if err != nil {
		return v, nil, err
	}
	if err := s.claim(ctx, entries, local); err != nil {
		return v, nil, err
	}
	if err := s.register(ctx, entries, local.Server); err != nil {
		return v, nil, err
	}
	v.Digests, secrets = make(map[string]string), make(map[string]string)
	maps.Copy(v.Digests, local.Last.Digests)
	for name, own := range local.Secrets {
		chosen := chooseSecret(own, entries[name], local.Last.Digests[name])
		if chosen != own {
			secrets[name] = chosen
		} else if chosen != entries[name] {
			if err := s.replace(ctx, entries, name, own); err != nil {
				return v, nil, err
			}
		}
		v.Digests[name] = digest(chosen)
	}
	v.Servers, err = entries.servers()
	return v, secrets, err
}

// ReplaceSecrets gives secrets new contents, all at one moment. The servers take them over with their next Sync.
func (s *Store) ReplaceSecrets(ctx context.Context, secrets map[string]string) error {
	var names, contents []string
	for name, content := range secrets {
		names, contents = append(names, name), append(contents, content)
	}
	_, err := s.exec(ctx, `INSERT INTO moqmesh_up (name, content)
		SELECT name, convert_to(content, 'UTF8') FROM unnest($1::text[], $2::text[]) AS secrets (name, content)
		ON CONFLICT (name) DO UPDATE SET content = excluded.content, changed = now()`, names, contents)
	return err
}

// claim makes sure that the database is that of a server's fleet. One without the table, as after a restore, gets the servers back
// that this one knew: the recordings of those that are gone can only be found through their entries.
func (s *Store) claim(ctx context.Context, entries snapshot, local Local) error {
	fleet := local.Fleet
	if entries[fleetEntry] == "" {
		for _, server := range local.Last.Servers {
			if err := s.save(ctx, entries, serverPrefix+server.ID, server); err != nil {
				return err
			}
		}
		if err := s.Put(ctx, formatEntry, []byte(strconv.Itoa(Format))); err != nil {
			return err
		}
		if err := s.replace(ctx, entries, fleetEntry, fleet); err != nil {
			return err
		}
	}
	if entries[fleetEntry] != fleet {
		return ErrForeign
	}
	return nil
}

// register saves the entry of a server. One that is starting keeps the addresses of its last run.
func (s *Store) register(ctx context.Context, entries snapshot, own Server) error {
	all, err := entries.servers()
	if err != nil {
		return err
	}
	known, found := find(all, own.ID)
	if found && (known.Removed || known.Machine != own.Machine) {
		return ErrRemoved
	}
	if found && own.Relay == "" {
		return nil
	}
	for _, other := range all {
		if other.ID != own.ID && !other.Removed && other.Region == own.Region {
			return fmt.Errorf("the server %s has the region %s already, and each server needs its own", other.ID, own.Region)
		}
	}
	return s.save(ctx, entries, serverPrefix+own.ID, own)
}

// chooseSecret returns the content that a secret has from now on. That is the shared one, unless there is none or the
// server has changed its own since they last agreed.
func chooseSecret(own, shared, agreedDigest string) string {
	changedHere := agreedDigest != "" && digest(own) != agreedDigest
	if shared == "" || changedHere {
		return own
	}
	return shared
}

func digest(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}
