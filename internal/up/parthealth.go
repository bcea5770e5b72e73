package up

import (
	"errors"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/launch"
)

// exitsInARow is how often a part has to end, without working for a while in between, before that is a condition.
const exitsInARow = 3

// partHealth makes conditions of how the parts fare. It is a [parts.Health].
type partHealth struct {
	conditions *condition.Set

	mu    sync.Mutex     // guards exits
	exits map[string]int // by part, since it last worked for a while
}

func newPartHealth(conditions *condition.Set) *partHealth {
	return &partHealth{conditions: conditions, exits: make(map[string]int)}
}

func (h *partHealth) Ended(part string, why error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if errors.Is(why, launch.ErrHung) {
		h.conditions.RaiseUntil(time.Now().Add(condition.Linger), condition.PartHung, part, why.Error())
	}
	h.exits[part]++
	if h.exits[part] >= exitsInARow {
		h.conditions.Raise(condition.PartExiting, part, why.Error())
	}
}

func (h *partHealth) Steady(part string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.exits, part)
	h.conditions.Clear(condition.PartExiting, part)
}
