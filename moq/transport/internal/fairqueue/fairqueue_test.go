package fairqueue

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// Flows get the same number of bytes, whatever their urgencies, numbers of streams and sizes of frames.
func TestFlowsShareEqually(t *testing.T) {
	const flows, largestFrame = 5, 16_000
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		var q Queue[int]
		var entries []*Entry[int]
		var frameSize, sent [flows]int
		for f := range uint64(flows) {
			frameSize[f] = largestFrame >> random.IntN(9)
			for range 1 + random.IntN(20) {
				e := NewEntry(len(entries), f)
				entries = append(entries, e)
				q.Push(e, int8(random.IntN(urgencies)))
			}
		}
		for range 10_000 {
			q.Push(entries[random.IntN(len(entries))], int8(random.IntN(urgencies)))
			next, _ := q.Next()
			e := entries[next]
			e.Sent(frameSize[e.flowID])
			sent[e.flowID] += frameSize[e.flowID]
		}
		if slices.Max(sent[:])-slices.Min(sent[:]) > largestFrame+quantum {
			t.Errorf("seed %d: the flows sent %v bytes in frames of %v", seed, sent, frameSize)
		}
	}
}

// While streams come and go, the next one is always queued, and the most urgent of its flow.
func TestUrgencyOrdersAFlow(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	var q Queue[int]
	var entries [8]*Entry[int]
	for i := range entries {
		entries[i] = NewEntry(i, uint64(i%3))
	}
	queued := map[int]int8{}
	for step := range 20_000 {
		if i := random.IntN(len(entries)); random.IntN(2) == 0 {
			queued[i] = int8(random.IntN(urgencies))
			q.Push(entries[i], queued[i])
		} else {
			delete(queued, i)
			q.Remove(entries[i])
		}
		next, ok := q.Next()
		if !ok && len(queued) == 0 && len(q.flows) == 0 {
			continue
		}
		if _, known := queued[next]; !ok || !known {
			t.Fatalf("step %d: Next() = %d, %v with the streams %v", step, next, ok, queued)
		}
		for i, urgency := range queued {
			if i%3 == next%3 && urgency < queued[next] {
				t.Fatalf("step %d: stream %d overtakes stream %d; urgencies %v", step, next, i, queued)
			}
		}
		entries[next].Sent(1000)
	}
}

func TestEqualStreamsTakeTurns(t *testing.T) {
	var q Queue[int]
	entries := []*Entry[int]{NewEntry(0, 1), NewEntry(1, 1), NewEntry(2, 1)}
	for turn := range 9 {
		for _, e := range entries {
			q.Push(e, 3)
		}
		next, _ := q.Next()
		if next != turn%3 {
			t.Fatalf("turn %d goes to stream %d", turn, next)
		}
		entries[next].Sent(100)
	}
}
