//go:build timing

// Package benchmarks runs the commands of "moqmesh bench" with small loads. It needs an idle machine.
package benchmarks

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
