package cluster_test

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestMeasuredCostLeavesAFullLink: d pulls 1 Mbit/s from b at a measured cost. It goes the dearer way over c only if
// the link cannot carry that, although the link loses nothing in the direction that d can count.
func TestMeasuredCostLeavesAFullLink(t *testing.T) {
	testtool.Slow(t)
	for _, tc := range []struct {
		name string
		rate int
		want string
	}{
		{"wide", 20_000_000, "b"},
		{"two thirds in use", 1_600_000, "b"},
		{"a little too narrow", 950_000, "c"},
		{"far too narrow", 300_000, "c"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				m := simmesh.New(t, latency, "b-a", "d-b:auto", "c-a", "d-c:30")
				m.PublishAs("a", cam, simmesh.Publishing{Rate: 1_000_000})
				got := m.Subscribe("d", cam)
				time.Sleep(10 * time.Second)
				via(t, got, "b")
				m.Link("d-b").Narrow(tc.rate)
				time.Sleep(50 * time.Second)
				via(t, got, tc.want)
			})
		})
	}
}

// A link that is far too narrow becomes suspect before its tryout is over, and healthy again as soon as it is idle.
func TestNarrowLinkIsTriedOnceInAMinute(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		m := simmesh.New(t, latency, "b-a", "d-b", "c-a", "d-c:30")
		m.PublishAs("a", cam, simmesh.Publishing{Rate: 500_000})
		got := m.Subscribe("d", cam)
		time.Sleep(3 * time.Second)
		m.Link("d-b").Narrow(150_000)
		tries, last := 0, got.Via()
		for range 120 {
			time.Sleep(time.Second / 2)
			if last != "b" && got.Via() == "b" {
				tries++
			}
			last = got.Via()
		}
		if tries != 1 {
			t.Errorf("the narrow link was tried %d times, want once", tries)
		}
	})
}
