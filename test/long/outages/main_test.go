//go:build e2e && long

// Package outages waits through minutes of full relays, and of an object store that cannot be reached.
package outages

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
