package condition

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"
)

// Linger is how long a condition that is an event, such as a program that was replaced, usually stays raised.
const Linger = 5 * time.Minute

// New returns a condition whose texts are within the limits. They must hold no secrets.
func New(code Code, key, detail string) Condition {
	return Condition{Code: code, Key: cut(key, MaxKey), Detail: cut(detail, MaxDetail)}
}

// cut shortens a text to valid UTF-8 of at most limit bytes.
func cut(text string, limit int) string {
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}

// Set holds the conditions that a part has raised. The zero value is empty, and a nil Set stays empty. It is safe for
// concurrent use.
type Set struct {
	mu     sync.Mutex // guards raised
	raised []raised   // at most MaxConditions, in the order of Kinds
}

type raised struct {
	Condition
	until time.Time // when it ends by itself; zero = never
}

// Raise adds a condition, or replaces the detail of the one with that code and key. It lasts until [Set.Clear].
func (s *Set) Raise(code Code, key, detail string) { s.RaiseUntil(time.Time{}, code, key, detail) }

// RaiseUntil is [Set.Raise] for a condition that ends by itself. In a full set the last one in the order of [Kinds] gives way.
func (s *Set) RaiseUntil(until time.Time, code Code, key, detail string) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	entry := raised{New(code, key, detail), until}
	i, found := slices.BinarySearchFunc(s.raised, entry, func(a, b raised) int { return Compare(a.Condition, b.Condition) })
	if found {
		s.raised[i] = entry
		return
	}
	s.raised = slices.Insert(s.raised, i, entry)
	s.raised = s.raised[:min(len(s.raised), MaxConditions)]
}

// Clear ends a condition, if it is raised.
func (s *Set) Clear(code Code, key string) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	key = cut(key, MaxKey)
	s.raised = slices.DeleteFunc(s.raised, func(r raised) bool { return r.Code == code && r.Key == key })
}

// Note raises a condition with an error as its detail, or clears it if the error is nil.
func (s *Set) Note(code Code, key string, err error) {
	if err == nil {
		s.Clear(code, key)
	} else {
		s.Raise(code, key, err.Error())
	}
}

// Report returns the conditions that are raised now, the worst first.
func (s *Set) Report(now time.Time) (r Report) {
	if s == nil {
		return r
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.raised = slices.DeleteFunc(s.raised, func(r raised) bool { return !r.until.IsZero() && !now.Before(r.until) })
	for _, entry := range s.raised {
		r.Conditions = append(r.Conditions, entry.Condition)
	}
	return r
}

// Compare orders conditions like [Kinds], and then by key. Unknown codes come last.
func Compare(a, b Condition) int {
	return cmp.Or(cmp.Compare(a.Code.rank(), b.Code.rank()), cmp.Compare(a.Code, b.Code), cmp.Compare(a.Key, b.Key))
}

func (c Code) rank() int {
	if i := slices.IndexFunc(Kinds, func(k Kind) bool { return k.Code == c }); i >= 0 {
		return i
	}
	return len(Kinds)
}
