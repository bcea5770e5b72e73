package certs

// Failure returns why the last attempt to obtain or renew a [Managed] certificate has failed; nil = none has.
func (s *Store) Failure() error {
	if managed, ok := s.inUse.get().managed.(interface{ Failure() error }); ok {
		return managed.Failure()
	}
	return nil
}
