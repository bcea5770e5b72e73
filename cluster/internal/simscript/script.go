// Package simscript is the language in which tests describe a simulated mesh and its faults. [Parse] reads a script,
// [Random] makes one from a seed, and [Shrink] shortens one that fails. Package simmesh runs them, and
// ../simmesh/README.md is the reference. It is for tests only.
package simscript

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Script is a list of steps.
type Script []Step

// Step is "[SECONDS] VERB [TARGET] [KEY=VALUE]...". Steps without a time describe the mesh.
type Step struct {
	At     time.Duration
	Verb   string
	Target string
	Args
}

// Args are the keys and values of a step. Parse has checked the values.
type Args map[string]string

// Has reports whether a key is given.
func (a Args) Has(key string) bool { return a[key] != "" }

// On reports whether a switch is set.
func (a Args) On(key string) bool { return a[key] == "1" }

// Int returns a number, or fallback if the key is absent.
func (a Args) Int(key string, fallback int) int {
	if !a.Has(key) {
		return fallback
	}
	n, _ := strconv.Atoi(a[key])
	return n
}

// Duration returns a value in seconds, or fallback if the key is absent.
func (a Args) Duration(key string, fallback time.Duration) time.Duration {
	if !a.Has(key) {
		return fallback
	}
	d, _ := parseSeconds(a[key])
	return d
}

func parseSeconds(s string) (time.Duration, error) {
	if strings.Trim(s, "0123456789.") != "" {
		return 0, errors.New("not a number of seconds")
	}
	return time.ParseDuration(s + "s")
}

// Timed reports whether the step happens while the mesh runs.
func (s Step) Timed() bool { return !verbs[s.Verb].setup }

// Names returns the parts of the target: the ends of a link, or a list of relays.
func (s Step) Names() []string {
	return strings.FieldsFunc(s.Target, func(c rune) bool { return c == '-' || c == ',' })
}

// String returns the step as Parse reads it.
func (s Step) String() string {
	var words []string
	if s.Timed() {
		words = append(words, strconv.FormatFloat(float64(s.At)/float64(time.Second), 'f', -1, 64))
	}
	words = append(words, s.Verb)
	if s.Target != "" {
		words = append(words, s.Target)
	}
	for _, key := range slices.Sorted(maps.Keys(s.Args)) {
		words = append(words, key+"="+s.Args[key])
	}
	return strings.Join(words, " ")
}

// String returns the script on one line.
func (s Script) String() string {
	var steps []string
	for _, step := range s {
		steps = append(steps, step.String())
	}
	return strings.Join(steps, "; ")
}

// Settings merges the steps "set"; later ones win.
func (s Script) Settings() Args {
	all := Args{}
	for _, step := range s.Steps("set") {
		maps.Copy(all, step.Args)
	}
	return all
}

// Steps returns the steps with a verb.
func (s Script) Steps(verb string) []Step {
	return slices.DeleteFunc(slices.Clone(s), func(step Step) bool { return step.Verb != verb })
}

// Parse reads steps that are separated by semicolons or lines. A comment runs from # to the end of its line.
func Parse(text string) (Script, error) {
	var s Script
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		for part := range strings.SplitSeq(line, ";") {
			words := strings.Fields(part)
			if len(words) == 0 {
				continue
			}
			step, err := parseStep(words)
			if err != nil {
				return nil, fmt.Errorf("%q: %w", strings.TrimSpace(part), err)
			}
			s = append(s, step)
		}
	}
	for _, step := range s {
		if !s.resolves(step) {
			return nil, fmt.Errorf("%q: unknown or malformed target", step)
		}
	}
	return s, nil
}

func parseStep(words []string) (Step, error) {
	at, err := parseSeconds(words[0])
	timed := err == nil && len(words) > 1
	if timed {
		words = words[1:]
	}
	s := Step{At: at, Verb: words[0], Args: Args{}}
	v, known := verbs[s.Verb]
	switch {
	case !known:
		return s, errors.New("unknown verb")
	case timed == v.setup:
		return s, errors.New("all steps but set, link and relay begin with a time")
	}
	for i, word := range words[1:] {
		key, value, isArg := strings.Cut(word, "=")
		if !isArg && i == 0 {
			s.Target = word
			continue
		}
		if err := v.check(key, value); err != nil {
			return s, fmt.Errorf("%s: %w", key, err)
		}
		s.Args[key] = value
	}
	return s, nil
}
