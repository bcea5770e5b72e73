//go:build e2e

// Package up runs "moqmesh up", kills it and its parts, and joins further machines to it.
package up

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
