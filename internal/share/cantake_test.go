package share

import (
	"math/rand/v2"
	"testing"
)

func TestCanTakePredictsTake(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	pool := New[int](10)
	for key := range 1000 {
		pool.Release(key - random.IntN(8))
		name, amount := string(rune('a'+random.IntN(3))), 1+random.Int64N(4)
		used := pool.Used()
		predicted := pool.CanTake(name, amount)
		if pool.Used() != used {
			t.Fatal("CanTake has changed the pool")
		}
		if _, ok := pool.Take(name, key, amount); ok != predicted {
			t.Fatalf("CanTake(%s, %d) = %v, but Take returns %v", name, amount, predicted, ok)
		}
	}
}
