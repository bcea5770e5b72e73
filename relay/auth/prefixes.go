package auth

import (
	"fmt"
	"slices"

	"github.com/moqmesh/moqmesh/token"
)

// PrefixesAdvice is added to a refusal that [Config.Prefixes] would have avoided.
const PrefixesAdvice = `a path without a wildcard is exact: grant "PATH/**", or set auth.prefixes to read such paths as moq-relay 0.22 does`

// AsPrefixes returns the grant as it would be with [Config.Prefixes].
func (g Grant) AsPrefixes() Grant {
	g.Publish, g.Subscribe = g.Publish.AsPrefixes(), g.Subscribe.AsPrefixes()
	return g
}

// hasExact reports whether [Config.Prefixes] would widen the patterns.
func hasExact(publish, subscribe token.Patterns) bool {
	return slices.ContainsFunc(publish, token.Pattern.IsExact) || slices.ContainsFunc(subscribe, token.Pattern.IsExact)
}

// withPrefixesAdvice returns a refusal with PrefixesAdvice.
func withPrefixesAdvice(err error) *Refusal {
	no := *refusal(err)
	no.Err = fmt.Errorf("%w; %s", no.Err, PrefixesAdvice)
	return &no
}
