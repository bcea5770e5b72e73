package certs

import "crypto/tls"

// Shared returns the store's certificates for [Config.Managed] of another listener, which then always shows the same ones.
func (s *Store) Shared() Managed { return shared{s} }

type shared struct{ store *Store }

func (s shared) Certificates() []*tls.Certificate { return s.store.inUse.get().serving() }

func (shared) Answer(string) *tls.Certificate { return nil }
