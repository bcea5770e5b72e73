//go:build e2e

// Package noisy runs "moqmesh up" under a memory cap of 1 GiB: with the load that the manual promises for that size, and with
// accounts that use too much of something beside one that must lose nothing.
package noisy

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
