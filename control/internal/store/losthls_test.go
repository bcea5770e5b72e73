package store

import (
	"fmt"
	"slices"
	"testing"
)

func TestSafeDefaultsAreMigrated(t *testing.T) {
	for name, store := range map[string]func(*testing.T) string{"sqlite": newFile, "postgres": newDatabase} {
		t.Run(name, func(t *testing.T) {
			s, err := Open(store(t))
			must(t, err)
			defer s.Close()
			must(t, s.prepareRestore(t.Context(), 35))
			_, err = s.write.Exec(`
				INSERT INTO accounts (scope, name, secret_hash, created_ms, one_viewer, max_transcoded_streams) VALUES
					('busy', '', 'a', 0, 0, NULL), ('idle', '', 'b', 0, 1, NULL), ('limited', '', 'c', 0, 0, 7), ('permitted', '', 'd', 0, 0, NULL);
				INSERT INTO changes VALUES ('1', 0, 'anna', 1, 'add-account', 'accounts/permitted', '', '{"max_transcoded_streams":null,"name":"x"}');
				INSERT INTO streams (id, scope, namespace, created_ms, public, seats, transcoded, hls_access) VALUES
					('open', 'busy', 'a', 0, 0, NULL, 1, ''), ('seats', 'busy', 'b', 0, 1, 5, 1, NULL), ('chosen', 'busy', 'c', 0, 0, 5, 0, 'always'),
					('one viewer', 'idle', 'a', 0, 0, NULL, NULL, ''), ('public', 'idle', 'b', 0, 1, NULL, 0, '')`)
			must(t, err)
			must(t, s.Migrate(t.Context()))

			for query, want := range map[string]string{
				`SELECT scope || ' ' || COALESCE(max_transcoded_streams, -1) FROM accounts ORDER BY 1`: "[busy 2 idle 0 limited 7 permitted -1]",
				`SELECT id FROM streams WHERE COALESCE(hls_access, '') <> 'unless_limited'`:            "[chosen]",
			} {
				if got, err := list(t.Context(), s.read, text, query); err != nil || fmt.Sprint(got) != want {
					t.Errorf("%s: %v, %v, want %s", query, got, err, want)
				}
			}
			for _, want := range [][]string{{"one viewer", "seats"}, nil} {
				if got, err := s.TakeLostHLS(t.Context()); err != nil || !slices.Equal(slices.Sorted(slices.Values(got)), want) {
					t.Errorf("streams that lost HLS: %q, %v, want %q", got, err, want)
				}
			}
		})
	}
}
