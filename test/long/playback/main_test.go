//go:build long

// Package playback plays in a browser for minutes, and over lossy paths. It needs the machine for itself.
package playback

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
