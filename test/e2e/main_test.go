//go:build e2e

// Package e2e tests our built programs together, and our pages in Chromium. Its tests run in parallel, so none of them
// asserts how long something takes.
package e2e

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
