//go:build long

// Package overload takes relays to the limits of CPU and memory. It needs the machine for itself.
package overload

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
