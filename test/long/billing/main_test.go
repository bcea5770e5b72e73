//go:build e2e

// Package billing compares bills with the bytes on the wire, and tests quotas and a full disk. Without the tag long,
// it runs short forms.
package billing

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
