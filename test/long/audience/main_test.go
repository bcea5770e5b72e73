//go:build long

// Package audience loads the control API with large audiences and fleets. It needs the machine for itself.
package audience

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
