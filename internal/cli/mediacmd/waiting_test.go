package mediacmd

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestWaitsAreExplained: a command says what it has waited for too long, without the token, and nothing of a short wait.
func TestWaitsAreExplained(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		l, err := (&Connection{URL: "moqt://127.0.0.1:1/room?jwt=secret"}).link(t.Context(), lite.RoleSubscriber, false, &log)
		if err != nil {
			t.Fatal(err)
		}
		l.cfg.Origin.Publish("film.hang", moq.NewBroadcast(l.cfg.Origin.Cache(), nil))
		l.explainWait("found")()
		defer l.explainWait("film")()
		l.relays = new(client.Relays) // never connects
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := l.firstSession(ctx); err == nil {
			t.Fatal("a session without dialling")
		}
		l.con.clear() // orders the log's writes before our read
		for _, want := range []string{`"waiting for the relay" peer=moqt://127.0.0.1:1/room `, `"waiting for the broadcast" broadcast=film live=[film.hang]`} {
			if got := log.String(); !strings.Contains(got, want) || strings.Count(got, "\n") != 2 {
				t.Errorf("logged %q, want two lines, one with %q", got, want)
			}
		}
	})
}
