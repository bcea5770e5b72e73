//go:build e2e

package control

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// addStream creates a stream with a key, under an Idempotency-Key. It returns the answer; "" = none.
func (c *child) addStream(key, name string) string {
	body := strings.NewReader(`{"namespace":"` + name + `","with_key":true}`)
	r, err := http.NewRequest("POST", c.url+"/v1/streams", body)
	if err != nil {
		c.t.Error(err)
		return ""
	}
	r.Header.Set("Authorization", "Bearer "+key)
	r.Header.Set("Idempotency-Key", name)
	res, err := c.client.Do(r)
	if err != nil {
		return ""
	}
	defer func() { _ = res.Body.Close() }() // it was only read
	answer, err := io.ReadAll(res.Body)
	if err != nil {
		return ""
	}
	if res.StatusCode != http.StatusCreated {
		c.t.Errorf("stream %s: %d %s", name, res.StatusCode, answer)
	}
	return string(answer)
}

// TestRetriesAfterCrashes kills the API amid calls, and retries them all at the next one. Each gets a stream key that
// works, and the same one if it had got an answer before.
func TestRetriesAfterCrashes(t *testing.T) {
	t.Run("SQLite", func(t *testing.T) { retryAfterCrashes(t) })
	t.Run("PostgreSQL", func(t *testing.T) { retryAfterCrashes(t, "STORE="+testpostgres.Start(t).Database()) })
}

func retryAfterCrashes(t *testing.T, settings ...string) {
	const calls = 12
	f, settings := newFleet(t, ""), append(settings, "RELAYS=https://relay.example")
	c := spawn(t, f, settings...)
	_, key, _ := c.stream(`{"namespace":"first"}`)
	rounds, unanswered := testtool.Rounds(4, 4, 50), 0
	for round := range rounds {
		name := func(i int) string { return fmt.Sprintf("%d-%d", round, i) }
		answers, ended := make([]string, calls), make(chan struct{}, calls)
		var calling sync.WaitGroup
		for i := range answers {
			calling.Go(func() {
				answers[i] = c.addStream(key, name(i))
				ended <- struct{}{}
			})
		}
		for range 1 + round%4 {
			<-ended
		}
		c.kill()
		calling.Wait()

		c = spawn(t, f, settings...)
		for i, first := range answers {
			again := c.addStream(key, name(i))
			if first == "" {
				unanswered++
			} else if again != first {
				t.Errorf("the answer was %s, and is %s", first, again)
			}
			var stream struct{ Key string }
			if err := json.Unmarshal([]byte(again), &stream); err != nil {
				t.Fatal(err)
			}
			c.must("POST", "/v1/tokens/ingest", stream.Key, "")
		}
	}
	t.Logf("%d of %d calls were cut off", unanswered, rounds*calls)
}
