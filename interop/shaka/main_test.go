//go:build interop

// Package shaka tests that Shaka Player plays and rewinds our broadcasts over MoQ Transport.
package shaka

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
