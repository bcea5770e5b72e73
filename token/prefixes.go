package token

import "strings"

// AsPrefixes returns the set in which each pattern without a wildcard also names everything below it, as moq-relay reads
// such a pattern from 0.22 on. This widens rights.
func (ps Patterns) AsPrefixes() Patterns {
	var out Patterns
	for _, p := range ps {
		if p.IsExact() {
			p.text = join(p.text, anyDepth)
		}
		out = append(out, p)
	}
	return out
}

// AsPrefixes returns the scope with [Patterns.AsPrefixes] of both its sets.
func (s Scope) AsPrefixes() Scope {
	return Scope{Root: s.Root, Publish: s.Publish.AsPrefixes(), Subscribe: s.Subscribe.AsPrefixes()}
}

// IsExact reports whether the pattern has no wildcard, and so names one path.
func (p Pattern) IsExact() bool { return !strings.Contains(p.text, "*") }
