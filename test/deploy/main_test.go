// Package deploy checks what operators install against the programs and the files of configs/fleet.
package deploy

import (
	"log"
	"os"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestMain runs the tests in the folder of those files.
func TestMain(m *testing.M) {
	if err := os.Chdir(testtool.Root("deploy")); err != nil {
		log.Fatal(err)
	}
	m.Run()
}
