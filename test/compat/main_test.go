//go:build e2e

// Package compat checks that what was written for a release still works; see docs/reference/compatibility.md.
package compat

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
