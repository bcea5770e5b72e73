//go:build e2e

// Package fleet runs the control API with the relays of several regions, also while it upgrades them from a release.
package fleet

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
