//go:build timing

// Package timing holds the assertions on real time. Its tests run one after the other, and need the machine for
// themselves. Relays run with admission control and link probes, as they are shipped.
package timing

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) { testproc.Main(m) }
