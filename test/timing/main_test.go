//go:build timing

// Package timing holds the assertions on real time. Its tests run one after the other, and need the machine for themselves.
package timing

import (
	"os"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestMain(m *testing.M) {
	if err := os.Setenv(testproc.Probes, "true"); err != nil {
		panic(err)
	}
	testproc.Main(m)
}
