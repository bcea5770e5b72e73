package share

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestTake(t *testing.T) {
	p := New[string](6)
	for _, step := range []struct {
		name   string
		amount int64
		want   string
	}{
		{"a/1", 2, "[] true"}, {"a/2", 2, "[] true"}, {"a/3", 1, "[] true"}, {"a/4", 1, "[] true"}, // one account has it all
		{"a/5", 1, "[] false"},
		{"b/1", 5, "[] false"}, // a would have less than b before there is room
		{"b/1", 2, "[a/4 a/3] true"},
		{"a/3", 1, "[] false"},
		{"c", 2, "[a/2] true"},
		{"d", 2, "[] false"}, // equals do not evict each other
		{"c", -1, "[] true"}, {"b/1", 1, "[] true"}, {"d", 1, "[b/1] true"},
	} {
		if got := fmt.Sprint(p.Take(Account(step.name), step.name, step.amount)); got != step.want {
			t.Fatalf("Take(%s, %d) = %s, want %s", step.name, step.amount, got, step.want)
		}
	}
	if p.Release("a/1", "b/1", "c", "d"); p.Used() != 0 || len(p.accounts)+len(p.holders) != 0 {
		t.Errorf("after all releases the pool has %+v", p)
	}
}

func TestPutEvictsTheLeastRecentOfTheLargestAccount(t *testing.T) {
	p := New[string](4)
	var evicted []string
	for name := range strings.FieldsSeq("b/1 a/1 a/2 a/3 a/4 a/5 b/2") {
		evicted = append(evicted, p.Put(Account(name), name, 1)...)
		p.Touch("a/1")
	}
	evicted = append(evicted, p.Put("c", "c/huge", 5)...)
	if got, want := fmt.Sprint(evicted, p.SetLimit(2)), "[a/2 a/3 a/4 c/huge] [a/5 b/1]"; got != want {
		t.Errorf("evicted %s, want %s", got, want)
	}
}

// In whatever order accounts ask, a small one gets all that it wants, the others share the rest equally, and evictions end.
func TestMaxMinFairness(t *testing.T) {
	for seed := range uint64(20) {
		random, p := rand.New(rand.NewPCG(seed, 0)), New[string](21)
		for step := range 4000 {
			i := random.IntN(3)
			name := fmt.Sprintf("%d/%d", i, random.IntN([]int{3, 15, 40}[i]))
			if p.Has(name) {
				continue
			}
			if evicted, _ := p.Take(Account(name), name, 1); p.Used() > 21 || step > 2000 && evicted != nil {
				t.Fatalf("seed %d, step %d: %d used, %v evicted", seed, step, p.Used(), evicted)
			}
		}
		if got := fmt.Sprint(p.UsedBy("0"), p.UsedBy("1"), p.UsedBy("2")); got != "3 9 9" {
			t.Errorf("seed %d: shares %s, want 3 9 9", seed, got)
		}
	}
}
