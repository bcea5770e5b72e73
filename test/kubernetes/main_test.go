//go:build e2e && linux

// Package kubernetes tests the Helm chart: it is installed into a real API server, and its pods run as processes.
package kubernetes

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
