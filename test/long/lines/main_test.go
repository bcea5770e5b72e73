//go:build long

// Package lines watches in browsers behind slow lines. It needs the machine for itself.
package lines

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
