package certs

import "github.com/moqmesh/moqmesh/internal/source"

// Failure returns why the last attempt to obtain or renew a [Managed] certificate has failed; nil = none has.
func (s *Store) Failure() error {
	if managed, ok := s.inUse.get().managed.(interface{ Failure() error }); ok {
		return managed.Failure()
	}
	return nil
}

// Files returns the outcome of reading the files of certificates and keys. After an error, earlier content is in use.
func (s *Store) Files() source.Status { return statusOf(s.inUse.get().pairs) }

// Files is [Store.Files] for the client certificate.
func (c *Client) Files() source.Status { return statusOf(c.trust.get().pair) }

func statusOf[T any](files *source.Source[T]) source.Status {
	if files == nil {
		return source.Status{}
	}
	return files.Status()
}
