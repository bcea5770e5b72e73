//go:build e2e

// Package year puts "moqmesh up" through what happens to a server in a year, in random order and under a broadcast.
//
// The events are in events_linux_test.go. Each has to end with a server that serves and has nothing raised. Meanwhile a [monitor]
// compares the server's health address and alerts with what new viewers and encoders find, and afterwards a [ledger] compares its
// keys, recordings, usage and costs with what its clients have seen.
//
// A seed determines the events and their details, so RUN=TestYear/seed_3 repeats a year of the long form. MOQMESH_SEED picks any
// other, and MOQMESH_EVENTS replaces the random choice, as in "hang,backup,loss".
package year

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
