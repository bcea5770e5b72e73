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

// loadID reads the identity, or makes one up.
func (s *Store) loadID() error {
	s.idFile = manifest{key: idFile, saving: newLock()}
	data, err := s.files.readLocal(idFile, 0, maxID)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if s.id = strings.TrimSpace(string(data)); s.id == "" || escape(s.id) != s.id {
		s.id = rand.Text()
		s.idFile.dirty.Store(true)
		s.saveID()
	}
	return nil
}

// saveID stores a new identity. A full disk must not prevent a start, so Retain tries again.
func (s *Store) saveID() {
	_ = s.idFile.save(s, func() ([]byte, error) { return []byte(s.id + "\n"), nil })
}
