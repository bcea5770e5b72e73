package store

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// testRoutesSince: whatever happens between two reads, applying the listed changes gives what reading all streams gives.
func testRoutesSince(t *testing.T, s *Store) {
	ctx, random, now := t.Context(), rand.New(rand.NewPCG(1, 2)), time.Now()
	scopes, names := []string{"tn_a", "tn_b"}, []string{"a", "a/b", "a-b", "a0", "B", "é"}
	for _, scope := range scopes {
		must(t, s.AddAccount(ctx, Account{Scope: scope, Created: now}))
	}
	ids := make(map[[2]string]string)
	var known Shared
	for step := range 150 {
		scope, name := scopes[random.IntN(len(scopes))], names[random.IntN(len(names))]
		id := ids[[2]string{scope, name}]
		var err error
		switch n := random.IntN(10); {
		case id == "":
			ids[[2]string{scope, name}] = fmt.Sprint("st_", step)
			err = s.AddStream(ctx, Stream{ID: fmt.Sprint("st_", step), Scope: scope, Namespace: name, Created: now})
		case n < 3:
			delete(ids, [2]string{scope, name})
			err = s.RemoveStream(ctx, now, scope, id)
		case n < 8:
			_, err = s.UpdateStream(ctx, scope, id, func(v *Stream) { v.Public, v.Record = !v.Public, n < 5 })
		case n == 8:
			_, err = s.UpdateAccount(ctx, now, scope, func(a *Account) { a.OneViewer = !a.OneViewer })
		default: // as an older program does
			_, err = s.write.ExecContext(ctx, `UPDATE streams SET region = $1 WHERE id = $2`, fmt.Sprint(step), id)
			err = errors.Join(err, bump(ctx, s.write, routesRevision, now))
		}
		must(t, err)
		if random.IntN(3) == 0 {
			continue
		}
		before := slices.Clone(known.EditedRoutes())
		next, err := s.SharedWithEdits(ctx, known)
		must(t, err)
		all, err := s.Shared(ctx)
		must(t, err)
		if diff := cmp.Diff(all.Routes, next.EditedRoutes(), cmpopts.EquateEmpty()) + cmp.Diff(before, known.EditedRoutes()); diff != "" {
			t.Fatalf("step %d (-want +got):\n%s", step, diff)
		}
		known = next
	}
}

// testOnlyChangedRoutesAreRead changes a stream behind the store's back. Only reading all streams would find that.
func testOnlyChangedRoutesAreRead(t *testing.T, s *Store) {
	ctx, now := t.Context(), time.Now()
	must(t, s.AddAccount(ctx, Account{Scope: "tn_a", Created: now}))
	must(t, s.AddStream(ctx, Stream{ID: "st_1", Scope: "tn_a", Namespace: "one", Created: now}))
	known, err := s.Shared(ctx)
	must(t, err)
	_, err = s.write.ExecContext(ctx, `UPDATE streams SET region = 'unlisted'`)
	must(t, err)
	must(t, s.AddStream(ctx, Stream{ID: "st_2", Scope: "tn_a", Namespace: "two", Created: now}))
	must(t, s.AddStream(ctx, Stream{ID: "st_3", Scope: "tn_a", Namespace: "two/below", Created: now}))
	must(t, s.RemoveStream(ctx, now, "tn_a", "st_2"))
	known, err = s.SharedSince(ctx, known)
	if must(t, err); len(known.Routes) != 2 || known.Routes[0].Region != "" || known.Routes[1].Stream != "st_3" {
		t.Errorf("routes: %+v", known.Routes)
	}
}
