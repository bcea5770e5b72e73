// Package faulttest runs scripts of faults, written and random, in simulated meshes. See docs/internals/simulator.md.
package faulttest

import (
	"testing"

	"go.uber.org/goleak"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func TestMain(m *testing.M) {
	testtool.TuneForSimulation()
	goleak.VerifyTestMain(m)
}
