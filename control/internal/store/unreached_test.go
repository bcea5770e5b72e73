package store

import (
	"path/filepath"
	"testing"
	"time"
)

// A member of an earlier release must not wait to be reached, or the upgrade would take it from viewers.
func TestOnlyNewMembersAreUnreached(t *testing.T) {
	ctx := t.Context()
	s, err := Open(filepath.Join(t.TempDir(), "store.db"))
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	p, err := s.provider()
	must(t, err)
	_, err = p.UpTo(ctx, 33)
	must(t, err)
	_, err = s.write.ExecContext(ctx, `INSERT INTO members (secret_hash, id, region, url, public_key, certificate, joined_ms)
		VALUES ('a', 'old', 'west', 'https://old.example/', '', '', 1)`)
	must(t, err)
	must(t, s.Migrate(ctx))
	must(t, s.Members().Invite(ctx, noon, "ticket", "west", noon.Add(time.Hour)))
	joining := Member{SecretHash: "b", URL: "https://new.example/", Joined: noon}
	_, err = s.Members().Join(ctx, "ticket", joining, func(string, []Member) (string, error) { return "new", nil })
	must(t, err)
	expect := func(unreached bool) {
		t.Helper()
		all, err := members(ctx, s.read)
		if err != nil || len(all) != 2 || all[0].Unreached || all[1].Unreached != unreached {
			t.Errorf("%+v, %v; want the new member unreached: %v", all, err, unreached)
		}
	}
	expect(true)
	must(t, s.Members().MarkReached(ctx, noon, "new", "https://elsewhere.example/"))
	expect(true)
	must(t, s.Members().MarkReached(ctx, noon, "new", joining.URL))
	expect(false)
}
