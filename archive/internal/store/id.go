package store

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"strings"
)

// maxID bounds the length of an archive's identity.
const maxID = 64

// ID returns the archive's random identity: at most 64 letters, digits, "_" and "-". A new folder inherits that of its bucket.
func (s *Store) ID() string { return s.id }

// loadID reads the identity once. A folder without one takes inherited, or else makes one up.
func (s *Store) loadID(inherited string) error {
	if s.id != "" {
		return nil
	}
	data, err := s.files.readLocal(idFile, 0, maxID)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if s.id = strings.TrimSpace(string(data)); validID(s.id) {
		return nil
	}
	if s.id = inherited; !validID(s.id) {
		s.id = rand.Text()
	}
	s.idUnsaved = true
	s.saveID()
	return nil
}

func validID(id string) bool { return id != "" && len(id) <= maxID && escape(id) == id }

// saveID stores a new identity. A full disk must not prevent a start, so Retain tries again.
func (s *Store) saveID() {
	if s.idUnsaved {
		s.idUnsaved = s.writeFailed(s.files.replace(idFile, []byte(s.id+"\n"))) != nil
	}
}
