// Package repo checks the layout of the source: imports, pure packages, comments.
package repo

import (
	"log"
	"os"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestMain runs the tests in the repository's root.
func TestMain(m *testing.M) {
	if err := os.Chdir(testtool.Root()); err != nil {
		log.Fatal(err)
	}
	m.Run()
}
