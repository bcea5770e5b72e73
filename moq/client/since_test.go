package client_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// A message is written while nobody subscribes, so only the publisher knows whether its stream was public by then.
func TestPublisherDatesItsGroups(t *testing.T) {
	for _, maxAge := range []time.Duration{0, moq.CacheExpiry} { // with the second, its cache drops nothing
		for _, tc := range []struct {
			written, opened time.Duration // after it has connected
			want            bool
		}{{8 * time.Second, 3 * time.Second, true}, {2500 * time.Millisecond, 3 * time.Second, false}, {0, -3 * time.Second, true}} {
			t.Run(fmt.Sprint(maxAge, tc), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := simulate(t, lite.V06, 1, session.Limits{})
					r.extended = true
					_, dial := r.dialConfig(clean)
					p, err := client.Publish(t.Context(), "moqt://10.0.0.1:443/", "chat", client.Options{MaxAge: maxAge}.Over(dial))
					if err != nil {
						t.Fatal(err)
					}
					defer p.Close()
					opening, track := time.Now().Add(tc.opened), p.Track("data")
					time.Sleep(tc.written)
					if _, err := track.Write([]byte("hello")); err != nil {
						t.Fatal(err)
					}
					time.Sleep(4 * time.Second)

					b, _, err := r.origin.Find("chat", moq.Reader{})
					if err != nil {
						t.Fatal(err)
					}
					anonymous, err := b.Subscribe(moq.TrackKey{Name: "data"}, moq.SubscribeOptions{Since: opening}, nil)
					if err != nil {
						t.Fatal(err)
					}
					defer anonymous.Close()
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()
					if _, got, _ := anonymous.NextGroup(ctx); got != tc.want {
						t.Errorf("an anonymous viewer gets the message: %t", got)
					}
				})
			})
		}
	}
}
