//go:build e2e && linux

// Package diagnosis puts one fault at a random place and time into a real fleet, and compares the API's answers with the truth.
//
// A seed determines a case: the route, the encoder's protocol, the networks and the fault. Each case has a fleet of its own.
// RUN=TestFaults/seed_7 repeats a case of a run, and MOQMESH_SEEDS=FIRST-LAST picks others.
package diagnosis

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
