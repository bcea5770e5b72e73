package store

// Evidence has the tables of what was measured about streams and their viewers. Package quality knows what the rows say.
type Evidence struct{ db *database }

// Evidence returns those tables.
func (s *Store) Evidence() Evidence { return Evidence{s.database} }
