//go:build e2e

// Package control kills, freezes and cuts off processes of the control API and their database.
package control

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
