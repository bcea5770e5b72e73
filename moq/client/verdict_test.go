package client

import (
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq/session"
)

// A client does not reconnect to a server that closes each session at once for the same violation.
func TestSameViolationIsFinal(t *testing.T) {
	violation := func(reason string) error {
		return fmt.Errorf("run: %w", &session.CloseError{Code: session.CodeProtocolViolation, Reason: reason, Remote: true})
	}
	const soon = time.Second
	for name, tt := range map[string]struct {
		errs  []error
		lived time.Duration
		final bool
	}{
		"same":           {[]error{violation("a"), violation("a"), violation("a")}, soon, true},
		"twice":          {[]error{violation("a"), violation("a")}, soon, false},
		"others":         {[]error{violation("a"), violation("b"), violation("a")}, soon, false},
		"after a while":  {[]error{violation("a"), violation("a"), violation("a")}, stable, false},
		"with a restart": {[]error{violation("a"), violation("a"), &session.LostError{}, violation("a")}, soon, false},
	} {
		var v violations
		final := false
		for _, err := range tt.errs {
			final = v.final(err, tt.lived)
		}
		if final != tt.final {
			t.Errorf("%s: final %v, want %v", name, final, tt.final)
		}
	}
}
