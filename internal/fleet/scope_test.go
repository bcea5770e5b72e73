package fleet

import (
	"slices"
	"testing"
	"time"
)

// TestPublisherIsBack: who was told that an account is off the air is told that it is on again, also by the next process,
// and not of the next day's show.
func TestPublisherIsBack(t *testing.T) {
	var got []string
	s := newSim(t, load(t, "two.json"), func(now time.Time, a Alert) {
		if a.Scope != "" {
			got = append(got, now.Sub(begin).Truncate(time.Minute).String()+" "+describe(a))
		}
	})
	startAll(s, "east-origin", "east-edge1", "west-origin", "west-edge1")
	on := func(node string, count int) { s.agents[node].beat.Publishers = map[string]int{"tn_a": count} }
	on("east-origin", 1)
	s.run(10 * time.Minute)
	on("east-origin", 0)
	s.run(10 * time.Minute)
	on("west-origin", 2)
	s.run(10 * time.Minute)

	on("west-origin", 0) // for a moment
	s.run(3 * time.Second)
	on("west-origin", 1)
	s.run(10 * time.Minute)

	on("west-origin", 0)
	s.run(10 * time.Minute)
	s.restart()
	s.run(10 * time.Minute)
	on("west-origin", 1)
	s.run(10 * time.Minute)

	on("west-origin", 0)
	s.run(2 * time.Hour)
	on("west-origin", 1)
	s.run(10 * time.Minute)
	want := []string{
		"10m0s publisher.gone tn_a east-origin", "20m0s publisher.back tn_a west-origin #1",
		"40m0s publisher.gone tn_a west-origin #2", "1h0m0s publisher.back tn_a west-origin #3",
		"1h10m0s publisher.gone tn_a west-origin #4",
	}
	if !slices.Equal(got, want) {
		t.Errorf("alerts\n%q, want\n%q", got, want)
	}
}
