//go:build timing

// Package placement checks in real time where the control API sends viewers and publishers. It needs an idle machine.
package placement

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
