package peering

// Sources has one source for each namespace of a peer, which the namespace's publications share. So a feed from it
// continues whichever of them ends. The zero value is ready; it is not safe for concurrent use.
type Sources[S any] struct {
	byNamespace map[string]*usedSource[S]
}

type usedSource[S any] struct {
	source S
	users  int
}

// Take returns the source of a namespace, and creates it for the first user. Each user has to call Release.
func (s *Sources[S]) Take(namespace string, create func(namespace string) S) S {
	used := s.byNamespace[namespace]
	if used == nil {
		if s.byNamespace == nil {
			s.byNamespace = make(map[string]*usedSource[S])
		}
		used = &usedSource[S]{source: create(namespace)}
		s.byNamespace[namespace] = used
	}
	used.users++
	return used.source
}

// Release forgets the source of a namespace after its last user.
func (s *Sources[S]) Release(namespace string) {
	used := s.byNamespace[namespace]
	used.users--
	if used.users == 0 {
		delete(s.byNamespace, namespace)
	}
}
