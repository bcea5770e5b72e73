package config

import (
	"errors"
	"maps"
	"strings"
)

// Table is a [Value] for the settings of another program, which validates them. It can only be set in a file.
type Table map[string]any

// SetConfig implements [Value].
func (t *Table) SetConfig(v any) error {
	table, ok := v.(map[string]any)
	if !ok {
		return errors.New("want a table")
	}
	*t = table
	return nil
}

// Form implements [Value].
func (Table) Form() string { return "a table" }

// String implements [Value]. It shows nothing, since only the other program knows which values are secret.
func (Table) String() string { return "" }

// Get returns the value of a dotted key; nil = none.
func (t Table) Get(key string) any {
	name, rest, nested := strings.Cut(key, ".")
	if below, ok := t[name].(map[string]any); ok && nested {
		return Table(below).Get(rest)
	}
	return t[name] // if nested, a value that is in the way
}

// With returns a copy in which a dotted key has a value.
func (t Table) With(key string, value any) Table {
	name, rest, nested := strings.Cut(key, ".")
	if nested {
		below, _ := t[name].(map[string]any)
		value = map[string]any(Table(below).With(rest, value))
	}
	out := make(Table, len(t)+1)
	maps.Copy(out, t)
	out[name] = value
	return out
}
