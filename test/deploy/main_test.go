// Package deploy checks what operators install against the programs and the files of configs/fleet.
package deploy

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// inDeploy runs the test in the folder of those files. Go's test cache would not notice a change of folder in TestMain.
func inDeploy(t *testing.T) { t.Chdir(testtool.Root("deploy")) }
