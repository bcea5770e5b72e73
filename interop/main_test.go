//go:build interop

// Package interop tests our programs with those of other people. README.md says how to get them, and what each test shows.
package interop

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
