//go:build e2e

// Package stress kills clients in numbers, sends lines as fast as they go, and caps the memory of services.
package stress

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
